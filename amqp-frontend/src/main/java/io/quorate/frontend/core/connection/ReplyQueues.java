package io.quorate.frontend.core.connection;

import io.quorate.frontend.message.PublishedMessage;

/** The names of the queues behind direct reply-to. They cannot be guessed, and need no rights. */
public final class ReplyQueues {

  private static final String PREFIX = PublishedMessage.DIRECT_REPLY_TO + ".";

  private ReplyQueues() {}

  /** Whether a name is the pseudo queue's or that of a queue behind it. */
  public static boolean isReplyName(String name) {
    return name.equals(PublishedMessage.DIRECT_REPLY_TO) || name.startsWith(PREFIX);
  }

  /** In RabbitMQ's form, which some clients parse: two parts, the second with padding. */
  public static String newName(NameGenerator names) {
    return names.next(PREFIX) + "." + names.next("") + "==";
  }
}
