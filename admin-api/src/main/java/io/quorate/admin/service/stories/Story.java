package io.quorate.admin.service.stories;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What has happened to one message, as far as a user may see it.
 *
 * @param messageId empty without one, or if its publication is not recorded; as the next
 * @param whereabouts one sentence that says where the message is now
 * @param steps one queue after the other, in the order in which the message has reached them
 * @param notes a sentence for each step that the records lack
 */
public record Story(
    String messageId,
    String correlationId,
    String whereabouts,
    List<StoryStep> steps,
    List<String> notes) {

  /**
   * @param timeMs in milliseconds since 1970
   * @param event the label of a {@code RecordKind}
   * @param node that has the client; null for a step of a queue
   * @param vhost empty if it is not known
   * @param queue null for a publication and its answer
   * @param user null without one, or if the caller may not see the connections of others
   * @param connection as {@code user}
   * @param text the step as a sentence
   */
  public record StoryStep(
      long timeMs,
      String event,
      @Nullable Integer node,
      String vhost,
      @Nullable String queue,
      @Nullable String user,
      @Nullable String connection,
      String text) {}

  /**
   * The answer to a search.
   *
   * @param stories the oldest first
   * @param hasMore whether earlier messages may match too
   * @param coveredSinceMs from this time on, every node that has answered has its records, but for
   *     the gaps; null if no node has any
   * @param gaps a sentence for each reason why records may be missing
   */
  public record Stories(
      List<Story> stories, boolean hasMore, @Nullable Long coveredSinceMs, List<String> gaps) {}
}
