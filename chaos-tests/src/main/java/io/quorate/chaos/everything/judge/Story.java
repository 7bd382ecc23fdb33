package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Salvage;
import io.quorate.chaos.everything.journal.Step;
import java.util.Locale;
import java.util.Set;

/** Tells what clients and operators did to one message and to the queues on its way. */
final class Story {
  private Story() {}

  static String of(Steps steps, int message, Set<String> queues) {
    StringBuilder story = new StringBuilder();
    for (Step step : steps.all().toList()) {
      boolean isOwn = steps.count(step, message) > 0;
      if (isOwn || isAbout(step.action(), queues)) {
        story.append(
            String.format(
                Locale.ROOT,
                "  %s %7.3f to %7.3f s  %s%s: %s%s %s%n",
                isOwn ? ">" : " ",
                step.start() / 1e9,
                Math.min(step.end(), steps.whole().to()) / 1e9,
                step.backup().isEmpty() ? "" : "after the restore, ",
                step.action(),
                step.outcome().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                step.messages().isEmpty() ? "" : ", " + step.messages().size() + " messages",
                step.note()));
      }
    }
    return story.toString();
  }

  private static boolean isAbout(Action action, Set<String> queues) {
    return switch (action.verb()) {
      case PUBLISH -> !action.target().isEmpty() || queues.contains(action.text("key"));
      case SET_POLICY, DELETE_POLICY ->
          action.target().startsWith(Action.EXCHANGE)
              || queues.stream().anyMatch(queue -> Rules.priority(action, queue) >= 0);
      case BACKUP, MIGRATION, DELETE_VHOST, PERMIT, QUOTA -> true;
      case RETURNED, NACKED -> false;
      default ->
          queues.contains(Salvage.originOf(action.target()))
              || queues.contains(action.text("to"))
              || action.target().startsWith(Action.EXCHANGE);
    };
  }
}
