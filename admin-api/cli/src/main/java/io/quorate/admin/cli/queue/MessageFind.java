package io.quorate.admin.cli.queue;

import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.v1.FindMessagesRequest;
import io.quorate.admin.v1.FindMessagesResponse;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options and the output of {@code quorate message find}. */
final class MessageFind {

  /** What the user knows of the messages. */
  static final class Known {
    @Option(names = "--id", paramLabel = "ID", description = "The property message_id.")
    private @Nullable String id;

    @Option(names = "--correlation-id", paramLabel = "ID", description = "That property.")
    private @Nullable String correlationId;

    @Option(names = "--routing-key", paramLabel = "KEY", description = "As it was published.")
    private @Nullable String routingKey;

    @Option(
        names = "--queue",
        paramLabel = "NAME",
        description = "A queue that they have come to, even if it is deleted.")
    private @Nullable String queue;

    FindMessagesRequest.Builder request() {
      FindMessagesRequest.Builder request = FindMessagesRequest.newBuilder();
      if (id != null) {
        request.setMessageId(id);
      } else if (correlationId != null) {
        request.setCorrelationId(correlationId);
      } else if (routingKey != null) {
        request.setRoutingKey(routingKey);
      } else if (queue != null) {
        request.setQueue(queue);
      }
      return request;
    }
  }

  /** All steps have milliseconds, so that their sentences begin in one column. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private MessageFind() {}

  static void print(FindMessagesResponse found, PrintWriter out) {
    for (FindMessagesResponse.Story story : found.getStoriesList()) {
      out.println(PlainText.printable(title(story)));
      out.println("  " + PlainText.printable(story.getWhereabouts()));
      for (FindMessagesResponse.Step step : story.getStepsList()) {
        String time = TIME.format(Instant.ofEpochMilli(step.getTimeMs()));
        out.println("  " + time + "  " + PlainText.printable(step.getText()));
      }
      story.getNotesList().forEach(note -> out.println("  Note: " + PlainText.printable(note)));
      out.println();
    }
    if (found.getStoriesCount() == 0) {
      out.println("No record matches.");
    }
    if (found.getHasMore()) {
      out.println("Earlier messages may match too: use --limit or --until.");
    }
    if (found.hasCoveredSinceMs()) {
      out.println("The records reach back to " + Durations.moment(found.getCoveredSinceMs()) + ".");
    }
    found.getGapsList().forEach(gap -> out.println("Gap: " + PlainText.printable(gap)));
  }

  private static String title(FindMessagesResponse.Story story) {
    String vhost =
        story.getStepsList().stream()
            .map(FindMessagesResponse.Step::getVhost)
            .filter(name -> !name.isEmpty())
            .findFirst()
            .orElse("");
    return (story.getMessageId().isEmpty() ? "Message" : "Message '" + story.getMessageId() + "'")
        + (story.getCorrelationId().isEmpty()
            ? ""
            : " with correlation id '" + story.getCorrelationId() + "'")
        + (vhost.isEmpty() ? "" : " in vhost '" + vhost + "'");
  }
}
