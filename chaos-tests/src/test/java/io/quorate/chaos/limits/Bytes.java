package io.quorate.chaos.limits;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Bytes to send. It copies nothing, so that a thousand clients can share one large body. */
final class Bytes {
  private static final byte[] LETTERS = new byte[17 << 20];

  static {
    new Random(1).nextBytes(LETTERS);
    for (int i = 0; i < LETTERS.length; i++) {
      LETTERS[i] = (byte) ('a' + (LETTERS[i] & 15));
    }
  }

  private final List<ByteBuffer> parts = new ArrayList<>();
  private int size;

  /** Random letters, which are the same in each call. */
  static Bytes letters(int count) {
    return new Bytes().add(ByteBuffer.wrap(LETTERS, 0, count));
  }

  static Bytes of(String text) {
    return new Bytes().add(text);
  }

  Bytes add(ByteBuffer part) {
    parts.add(part);
    size += part.remaining();
    return this;
  }

  Bytes add(byte[] part) {
    return add(ByteBuffer.wrap(part));
  }

  Bytes add(String text) {
    return add(text.getBytes(UTF_8));
  }

  Bytes add(Bytes more) {
    more.parts.forEach(this::add);
    return this;
  }

  Bytes int8(int value) {
    return add(new byte[] {(byte) value});
  }

  Bytes int16(int value) {
    return add(ByteBuffer.allocate(2).putShort(0, (short) value));
  }

  Bytes int32(int value) {
    return add(ByteBuffer.allocate(4).putInt(0, value));
  }

  Bytes int64(long value) {
    return add(ByteBuffer.allocate(8).putLong(0, value));
  }

  /** An ASCII text behind its length, as MQTT and the stream protocol write it. */
  Bytes string(String text) {
    return int16(text.length()).add(text);
  }

  int size() {
    return size;
  }

  List<ByteBuffer> parts() {
    return parts;
  }

  /** Pieces of this length; the last may be shorter. */
  List<Bytes> split(int length) {
    List<Bytes> pieces = new ArrayList<>();
    Bytes piece = null;
    for (ByteBuffer part : parts) {
      for (int at = 0; at < part.limit(); ) {
        if (piece == null || piece.size == length) {
          piece = new Bytes();
          pieces.add(piece);
        }
        int count = Math.min(length - piece.size, part.limit() - at);
        piece.add(part.slice(at, count));
        at += count;
      }
    }
    return pieces;
  }

  void writeTo(OutputStream out) throws IOException {
    for (ByteBuffer part : parts) {
      out.write(part.array(), part.arrayOffset(), part.limit());
    }
  }

  byte[] toArray() {
    ByteBuffer all = ByteBuffer.allocate(size);
    parts.forEach(part -> all.put(part.duplicate()));
    return all.array();
  }
}
