package io.quorate.streams.protocol;

/** A frame breaks the protocol, which closes the connection. Carries no stack trace. */
public final class FrameException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private final Code code;

  public FrameException(Code code, String text) {
    super(text, null, false, false);
    this.code = code;
  }

  /** RabbitMQ has one code for all frames that it cannot read or does not expect. */
  public static FrameException unknown(String text, Object... values) {
    return new FrameException(Code.UNKNOWN_FRAME, "unknown frame: " + text.formatted(values));
  }

  public Code code() {
    return code;
  }

  static FrameException tooLarge(String what, int maxBytes, int unsignedBytes) {
    return new FrameException(
        Code.FRAME_TOO_LARGE,
        "%s too large: expected %d octets at most, got %d"
            .formatted(what, maxBytes, Integer.toUnsignedLong(unsignedBytes)));
  }
}
