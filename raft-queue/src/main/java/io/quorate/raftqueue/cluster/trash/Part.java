package io.quorate.raftqueue.cluster.trash;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.trash.TrashEntry;
import io.quorate.raftqueue.catalog.TrashLabels;
import io.quorate.raftqueue.operation.LimitCodec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** An entry of a shard's trash. Users see those of a queue and its transit queues as one. */
record Part(int shard, TrashSummary summary) {

  static List<Part> of(Map<Integer, List<TrashSummary>> lists) {
    List<Part> parts = new ArrayList<>();
    lists.forEach((shard, list) -> list.forEach(one -> parts.add(new Part(shard, one))));
    return parts;
  }

  TrashLabel label() {
    return summary.getRecord().getLabel();
  }

  TrashEntry.Cause cause() {
    return TrashEntry.Cause.valueOf(label().getDisposal().getCause().name());
  }

  DropLimits newLimits() {
    return LimitCodec.decode(summary.getRecord().getGrowth().getNewLimits());
  }

  /** When it has taken its latest message. Its time in the trash counts from then. */
  long lastMs() {
    return Math.max(label().getTimeMs(), summary.getRecord().getGrowth().getLastMs());
  }

  long number() {
    return summary.getRecord().getNumber();
  }

  TrashEntry.Id id() {
    return new TrashEntry.Id(shard, number());
  }

  /** It is equal for the parts that one purge or deletion has left of a queue. */
  Object removal() {
    TrashLabel label = label();
    return label.getPartShardsCount() == 0
        ? id()
        : List.of(
            (label.hasSource() ? label.getSource() : label.getQueue()).getId(),
            label.getDisposal(),
            label.getTimeMs());
  }

  /** Adds up the parts of a removal. The first one gives the label. */
  static TrashEntry join(List<Part> parts, long retentionMs) {
    TrashLabel label = parts.get(0).label();
    Disposal disposal = label.getDisposal();
    // A transit queue has older messages than its source.
    List<Part> ordered =
        parts.stream()
            .sorted(
                Comparator.<Part, Boolean>comparing(part -> !part.label().hasSource())
                    .thenComparingInt(Part::shard)
                    .thenComparingLong(Part::number))
            .toList();
    List<TrashSummary> all = ordered.stream().map(Part::summary).toList();
    List<TrashRecord> records = all.stream().map(TrashSummary::getRecord).toList();
    Part last = ordered.get(ordered.size() - 1);
    return new TrashEntry(
        last.id(),
        ordered.stream()
            .sorted(Comparator.comparing(part -> part.summary().getRemaining() > 0))
            .map(Part::id)
            .toList(),
        TrashLabels.decode(label),
        label.getVhostId(),
        parts.get(0).cause(),
        disposal.hasUser() ? disposal.getUser() : null,
        parts.get(0).newLimits(),
        records.stream().anyMatch(one -> one.getGrowth().getHasExpiredLetters()),
        label.getTimeMs(),
        last.lastMs(),
        last.lastMs() + retentionMs,
        records.stream().mapToLong(TrashRecord::getMessages).sum(),
        records.stream().mapToLong(TrashRecord::getRestored).sum(),
        all.stream().mapToLong(TrashSummary::getRemaining).sum(),
        all.stream().mapToLong(TrashSummary::getDiskBytes).sum(),
        all.stream().mapToLong(TrashSummary::getHeapBytes).sum(),
        stateOf(all),
        lastText(records.stream().map(one -> one.getRestore().getTargetName())),
        lastText(records.stream().map(TrashRecord::getNote)));
  }

  private static String lastText(Stream<String> texts) {
    return texts.reduce("", (earlier, text) -> text.isEmpty() ? earlier : text);
  }

  private static TrashEntry.State stateOf(List<TrashSummary> parts) {
    List<TrashSummary> filled = parts.stream().filter(part -> part.getRemaining() > 0).toList();
    if (!filled.isEmpty()) {
      return filled.stream().allMatch(Part::isRestoring)
          ? TrashEntry.State.RESTORING
          : TrashEntry.State.KEPT;
    }
    return parts.stream().allMatch(Part::isRestored)
        ? TrashEntry.State.RESTORED
        : TrashEntry.State.YIELDED;
  }

  static boolean isRestoring(TrashSummary part) {
    return part.getRecord().getRestore().getTargetId() != 0;
  }

  static boolean isRestored(TrashSummary part) {
    return part.getRecord().getRestored() == part.getRecord().getMessages();
  }
}
