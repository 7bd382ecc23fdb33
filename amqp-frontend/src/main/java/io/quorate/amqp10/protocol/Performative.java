package io.quorate.amqp10.protocol;

import io.quorate.frontend.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/**
 * What a frame asks for (specification 2.7). Numbers that a peer left out are {@link #NONE}. Fields
 * that the broker neither reads nor sends are not in the records.
 */
public sealed interface Performative
    permits Open, Begin, Attach, Flow, Transfer, Disposition, Detach, End, Close {

  /** A number that is null. */
  long NONE = FieldReader.NONE;

  int descriptor();

  void writeFields(FieldWriter out);

  /** Reads the performative of a frame; what follows it is the payload. */
  static Performative read(ValueReader in) {
    if (in.octet() != ValueReader.DESCRIBED) {
      throw ValueReader.malformed("a frame without a performative");
    }
    int descriptor = Descriptors.read(in);
    FieldReader fields = new FieldReader(in);
    Performative performative =
        switch (descriptor) {
          case Open.DESCRIPTOR -> Open.read(fields);
          case Begin.DESCRIPTOR -> Begin.read(fields);
          case Attach.DESCRIPTOR -> Attach.read(fields);
          case Flow.DESCRIPTOR -> Flow.read(fields);
          case Transfer.DESCRIPTOR -> Transfer.read(fields);
          case Disposition.DESCRIPTOR -> Disposition.read(fields);
          case Detach.DESCRIPTOR -> Detach.read(fields);
          case End.DESCRIPTOR -> new End(readError(fields));
          case Close.DESCRIPTOR -> new Close(readError(fields));
          default -> throw ValueReader.malformed("descriptor 0x%02x in a frame", descriptor);
        };
    fields.end();
    return performative;
  }

  default void write(WireWriter out) {
    FieldWriter fields = new FieldWriter(out, descriptor());
    writeFields(fields);
    fields.end();
  }

  /** The field {@code error}. */
  static @Nullable EndpointError readError(FieldReader in) {
    int descriptor = in.descriptor("error");
    if (descriptor == FieldReader.NONE) {
      return null;
    }
    if (descriptor != EndpointError.DESCRIPTOR) {
      throw ValueReader.malformed("field error: descriptor 0x%02x", descriptor);
    }
    FieldReader fields = in.described();
    EndpointError error = EndpointError.read(fields);
    fields.end();
    return error;
  }
}
