package io.quorate.amqp10.protocol;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.WireWriter;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes the fields of a described list, one after the other. Null fields at its end are left out.
 */
final class FieldWriter {

  private final WireWriter out;
  private final int start;
  private int count;
  private int nulls;

  FieldWriter(WireWriter out, int descriptor) {
    this.out = out;
    out.putByte(ValueReader.DESCRIBED);
    out.putByte(0x53);
    out.putByte(descriptor);
    out.putByte(0xd0);
    this.start = out.position();
    out.putLong(0);
  }

  /** Completes the list. */
  void end() {
    out.setInt(start, out.position() - start - Integer.BYTES);
    out.setInt(start + Integer.BYTES, count);
  }

  /** A null field. */
  void none() {
    nulls++;
  }

  private void begin() {
    count += nulls + 1;
    for (; nulls > 0; nulls--) {
      out.putByte(ValueReader.NULL);
    }
  }

  /** Begins a field that is a described list itself. */
  FieldWriter described(int descriptor) {
    begin();
    return new FieldWriter(out, descriptor);
  }

  void value(@Nullable Object value) {
    if (value == null) {
      none();
    } else {
      begin();
      ValueWriter.value(out, value);
    }
  }

  /**
   * @param value null if it is {@link FieldReader#NONE}
   */
  void uint(long value) {
    if (value == FieldReader.NONE) {
      none();
    } else {
      begin();
      if (value == 0) {
        out.putByte(0x43);
      } else if (value < 256) {
        out.putByte(0x52);
        out.putByte((int) value);
      } else {
        out.putByte(0x70);
        out.putInt((int) value);
      }
    }
  }

  void octet(int value) {
    begin();
    out.putByte(0x50);
    out.putByte(value);
  }

  void ushort(int value) {
    value(value == FieldReader.NONE ? null : new Unsigned(16, value));
  }

  void ulong(long value) {
    value(value == FieldReader.NONE ? null : Unsigned.ofLong(value));
  }

  void flag(boolean value) {
    begin();
    out.putByte(value ? 0x41 : 0x42);
  }

  /** A boolean whose default is false. */
  void flagIfSet(boolean value) {
    if (value) {
      flag(true);
    } else {
      none();
    }
  }

  void string(@Nullable String value) {
    value(value);
  }

  void symbol(@Nullable String value) {
    value(value == null ? null : new Symbol(value));
  }

  void binary(@Nullable ByteString value) {
    value(value);
  }

  void map(Map<?, ? extends @Nullable Object> value) {
    value(value.isEmpty() ? null : value);
  }

  void symbols(@Nullable List<String> value) {
    value(value == null || value.isEmpty() ? null : ArrayValue.ofSymbols(value));
  }
}
