package io.quorate.raftqueue.cluster.trash;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells in the status and in the log what has a {@link RestoreHold}. Thread-safe, but one thread at
 * a time calls {@link #tick}.
 */
final class HoldNotice implements Problem.Source {

  private static final Logger LOG = LoggerFactory.getLogger(HoldNotice.class);

  private static final int NAMED_QUEUES = 3;

  private final Catalog catalog;
  private volatile List<Problem> problems = List.of();

  HoldNotice(Catalog catalog) {
    this.catalog = catalog;
  }

  void tick() {
    List<String> held = describeHeld();
    if (held.isEmpty()) {
      if (!problems.isEmpty()) {
        LOG.info("nothing of a restore is held any more");
      }
      problems = List.of();
      return;
    }
    String text =
        "since a restore, retention and times to live are held for %s: '%s --plan' lists all, and '%s' ends that"
            .formatted(String.join(", ", held), RestoreHold.RELEASE, RestoreHold.RELEASE);
    List<Problem> next = List.of(Problem.notice(Problem.Kind.RESTORE_HELD, null, null, text));
    if (!next.equals(problems)) {
      LOG.warn("{}", PlainText.printable(text));
    }
    problems = next;
  }

  private List<String> describeHeld() {
    List<String> held = new ArrayList<>();
    if (RestoreHold.ofTrash(catalog) != RestoreHold.NONE) {
      held.add("the trash");
    }
    List<QueueDefinition> queues = catalog.heldQueues();
    queues.stream()
        .limit(NAMED_QUEUES)
        .map(
            one ->
                "%s '%s' in vhost '%s'"
                    .formatted(one.isStream() ? "stream" : "queue", one.name(), one.vhost()))
        .forEach(held::add);
    if (queues.size() > NAMED_QUEUES) {
      held.add(String.format(Locale.ROOT, "and %,d more", queues.size() - NAMED_QUEUES));
    }
    return held;
  }

  @Override
  public List<Problem> problems() {
    return problems;
  }
}
