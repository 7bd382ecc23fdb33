package io.quorate.raftqueue.api.message;

import io.quorate.raftqueue.api.failure.RefusedException;
import org.jspecify.annotations.Nullable;

/**
 * Which messages of a queue an operator means: those that meet each condition that is not null. The
 * constructor throws {@link RefusedException} for what makes no sense.
 *
 * @param header the name of a header, whose value as a text is {@code headerValue}
 * @param source the queue that has dead-lettered the message last
 * @param text what the body, the routing key or the properties contain, in any case of its letters
 */
public record Selector(
    @Nullable String header,
    @Nullable String headerValue,
    @Nullable String routingKey,
    @Nullable String source,
    @Nullable String text) {

  /** Has no condition, so it chooses each message. */
  public static final Selector ANY = new Selector(null, null, null, null);

  public Selector {
    if ((header == null) != (headerValue == null)) {
      throw invalid("expected header and header_value together, got only one of them");
    } else if ("".equals(header)) {
      throw invalid("expected the name of a header, got an empty text");
    } else if ("".equals(source)) {
      throw invalid("expected the name of a queue as the source, got an empty text");
    }
  }

  /** Without a text. */
  public Selector(
      @Nullable String header,
      @Nullable String headerValue,
      @Nullable String routingKey,
      @Nullable String source) {
    this(header, headerValue, routingKey, source, null);
  }

  /** Each message contains the empty text, so that is no condition. */
  public Selector withText(String wanted) {
    return new Selector(header, headerValue, routingKey, source, wanted.isEmpty() ? null : wanted);
  }

  private static RefusedException invalid(String problem) {
    return new RefusedException(
        RefusedException.Reason.COMMAND_INVALID, "invalid selector: " + problem);
  }

  public boolean hasCondition() {
    return !equals(ANY);
  }
}
