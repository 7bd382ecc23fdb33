package io.quorate.raftqueue.api.rights;

import io.quorate.raftqueue.pattern.NamePattern;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a user may do in a virtual host; {@code Access} has the operations.
 *
 * @param configure names of the queues and exchanges that the user may declare and delete
 * @param write names of the exchanges that it may publish to, and of the queues that it may bind
 * @param read names of the queues that it may consume from, and of the exchanges that it may bind
 *     to
 * @param topics by topic exchange
 * @param otherTopics for topic exchanges without an entry; null permits all routing keys
 * @param added those of further roles or scopes. What one of them permits is permitted
 * @param answers null unless a backend decides in place of the patterns
 */
public record Permissions(
    NamePattern configure,
    NamePattern write,
    NamePattern read,
    Map<String, TopicPermissions> topics,
    @Nullable TopicPermissions otherTopics,
    List<Permissions> added,
    @Nullable Answers answers) {

  public static final Permissions ALL =
      new Permissions(NamePattern.ALL, NamePattern.ALL, NamePattern.ALL, Map.of(), null);

  /** Those of a user of the catalog. */
  public Permissions(
      NamePattern configure,
      NamePattern write,
      NamePattern read,
      Map<String, TopicPermissions> topics) {
    this(configure, write, read, topics, null);
  }

  public Permissions(
      NamePattern configure,
      NamePattern write,
      NamePattern read,
      Map<String, TopicPermissions> topics,
      @Nullable TopicPermissions otherTopics) {
    this(configure, write, read, topics, otherTopics, List.of(), null);
  }

  public static Permissions decidedBy(Answers answers) {
    return new Permissions(
        NamePattern.NONE, NamePattern.NONE, NamePattern.NONE, Map.of(), null, List.of(), answers);
  }

  /** Permits what one of the parts permits. They are patterns, and no sums themselves. */
  public static Permissions sum(List<Permissions> parts) {
    Permissions first = parts.get(0);
    return new Permissions(
        first.configure,
        first.write,
        first.read,
        first.topics,
        first.otherTopics,
        List.copyOf(parts.subList(1, parts.size())),
        null);
  }

  /**
   * Regular expressions for routing keys. {@code {username}}, {@code {vhost}} and {@code
   * {client_id}} stand for the names of the connection.
   */
  public record TopicPermissions(String write, String read) {}
}
