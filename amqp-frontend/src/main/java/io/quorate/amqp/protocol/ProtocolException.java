package io.quorate.amqp.protocol;

import io.quorate.frontend.wire.OctetText;
import java.util.List;

/**
 * An error that closes a channel or a connection with a reply code and a text. It has no stack
 * trace: errors of peers are ordinary events.
 */
public final class ProtocolException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ReplyCode replyCode;
  private final transient List<String> shorterTexts;
  private final boolean closesConnection;
  private final int classId;
  private final int methodId;

  private ProtocolException(
      ReplyCode replyCode,
      String text,
      List<String> shorterTexts,
      boolean closesConnection,
      int classId,
      int methodId) {
    super(text, null, false, false);
    this.replyCode = replyCode;
    this.shorterTexts = shorterTexts;
    this.closesConnection = closesConnection;
    this.classId = classId;
    this.methodId = methodId;
  }

  /** An error that closes what the specification says of its code. */
  public static ProtocolException of(ReplyCode replyCode, String text) {
    return of(replyCode, text, List.of());
  }

  /**
   * @param shorterTexts for a reply that has no room for the text, the best first
   */
  public static ProtocolException of(ReplyCode replyCode, String text, List<String> shorterTexts) {
    return new ProtocolException(replyCode, text, shorterTexts, replyCode.isHard(), 0, 0);
  }

  /** An error that closes the connection, whatever its code. */
  public static ProtocolException connection(ReplyCode replyCode, String text) {
    return new ProtocolException(replyCode, text, List.of(), true, 0, 0);
  }

  /** The same error, caused by this method; unchanged when it has a method already. */
  public ProtocolException at(int causeClassId, int causeMethodId) {
    return classId != 0 || methodId != 0
        ? this
        : new ProtocolException(
            replyCode, message(), shorterTexts, closesConnection, causeClassId, causeMethodId);
  }

  /** The same error, caused by this method; unchanged when it has a method already. */
  public ProtocolException at(MethodType cause) {
    return at(cause.classId(), cause.methodId());
  }

  /** The reply code. */
  public ReplyCode replyCode() {
    return replyCode;
  }

  /**
   * The reply text of a close method, as {@code NOT_FOUND - no queue 'a'}, cut to the 255 octets of
   * a short string if no shorter text fits either.
   */
  public String replyText() {
    for (int i = 0; ; i++) {
      String whole = replyCode.name() + " - " + (i == 0 ? message() : shorterTexts.get(i - 1));
      String fitted = OctetText.truncate(whole, FieldWriter.MAX_SHORT_STRING_OCTETS);
      if (fitted.equals(whole) || i == shorterTexts.size()) {
        return fitted;
      }
    }
  }

  /** Whether it closes the connection, not only the channel. */
  public boolean closesConnection() {
    return closesConnection;
  }

  /** The class of the method that caused it, 0 when no method did. */
  public int classId() {
    return classId;
  }

  /** The method that caused it, 0 when no method did. */
  public int methodId() {
    return methodId;
  }

  private String message() {
    String message = getMessage();
    return message == null ? "" : message;
  }
}
