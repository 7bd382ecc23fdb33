package io.quorate.chaos.check;

import io.quorate.chaos.check.Disturbances.Fault;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * While a majority of nodes is healthy, these confirm messages at least every 10 s, also to each
 * single queue. A node is healthy if it is not the victim of a fault and was not shortly before.
 * Where nodes join and leave, that counts while less than two are victims: queues have three
 * replicas, which can be on any nodes.
 */
final class AvailabilityChecker extends Checker {

  /** Far above the duration of a failover, for busy machines. */
  private static final long LIMIT = 10 * Times.SECOND;

  /** After a time without a majority, when nodes start and elect leaders. */
  private static final long RECOVERY_LIMIT = 30 * Times.SECOND;

  private static final int REPLICAS = 3;

  @Override
  void check(History history, Findings findings) {
    List<Operation> publishes =
        history.all(Kind.PUBLISH).stream()
            .filter(publish -> !history.isReturned(publish.message())) // needs no majority
            .toList();
    findings.count("confirms", publishes.stream().filter(Operation::ok).count());
    findings.require("confirms");
    Nodes nodes = new Nodes(history);
    long drain = history.phaseStart("drain");
    long end = drain < 0 ? publishes.stream().mapToLong(Operation::end).max().orElse(0) : drain;
    Set<String> limited = new HashSet<>(history.queuesWith(Event.TENANT_MAX_LENGTH));
    history.forEach(limit -> limited.add(limit.target()), Kind.LIMIT);
    Predicate<Operation> isAnswered = // a full queue answers by a refusal
        publish -> publish.ok() || (publish.isRefused() && limited.contains(publish.target()));
    if (!findGaps("", publishes, isAnswered, end, nodes, findings)) {
      Map<String, List<Operation>> byQueue =
          publishes.stream().collect(Collectors.groupingBy(Operation::target));
      byQueue.remove("");
      byQueue.forEach(
          (queue, own) -> {
            long first = own.get(0).start();
            long last = own.get(own.size() - 1).start();
            if (own.size() > 1 && (last - first) / (own.size() - 1) <= Times.SECOND) {
              findGaps(" to " + queue, own, isAnswered, Math.min(end, last), nodes, findings);
            }
          });
    }
  }

  /** Finds long times without a confirm at healthy nodes, from the first confirm on. */
  private static boolean findGaps(
      String queue,
      List<Operation> publishes,
      Predicate<Operation> isAnswered,
      long end,
      Nodes nodes,
      Findings findings) {
    List<Operation> confirmed = publishes.stream().filter(isAnswered).toList();
    long first = confirmed.stream().mapToLong(Operation::end).min().orElse(end);
    // a gap ends with a confirm, with the majority or with the load
    TreeSet<Long> ends = new TreeSet<>(nodes.majorityChanges());
    confirmed.stream()
        .filter(publish -> nodes.isHealthy(publish.node(), publish.end(), publish.end()))
        .forEach(publish -> ends.add(publish.end()));
    ends.add(end);
    boolean isFound = false;
    long from = first;
    for (long to : ends.headSet(end, true).tailSet(Math.min(first, end), false)) {
      long limit = nodes.hasMajority(from - 1) ? LIMIT : RECOVERY_LIMIT;
      if (to - from > limit && nodes.hasMajority(from)) {
        long start =
            queue.isEmpty()
                ? nodes.connectedSince(publishes, from, to)
                : nodes.waitingSince(publishes, from, to);
        if (to - start > limit) {
          isFound = true;
          findings.violation(
              "no confirm%s for %s from %s on although a majority was healthy"
                  .formatted(queue, Times.seconds(to - start), Times.seconds(start)));
        }
      }
      from = to;
    }
    return isFound;
  }

  /** The health of the cluster's nodes. */
  private static final class Nodes {

    private final List<Fault> faults;
    private final long size;
    private final boolean membersChange;

    /** When each channel was open. */
    private final Map<Integer, Long> opened = new HashMap<>();

    Nodes(History history) {
      faults = history.disturbances().faults();
      size =
          history.all(Kind.PUBLISH, Kind.OPEN, Kind.REPLICA).stream()
              .mapToInt(Operation::node)
              .filter(node -> node > 0)
              .distinct()
              .count();
      membersChange = history.phaseStart("membership") >= 0;
      history.all(Kind.OPEN).forEach(open -> opened.put(open.channel(), open.end()));
    }

    /** Whether a fault harms its victims at some time of an interval. */
    private static boolean isHarmful(Fault fault, long from, long to) {
      return fault.during().from() <= to && from < fault.during().to() + Disturbances.AFTERMATH;
    }

    boolean isHealthy(int node, long from, long to) {
      return faults.stream()
          .noneMatch(fault -> fault.victims().contains(node) && isHarmful(fault, from, to));
    }

    boolean hasMajority(long time) {
      long victims =
          faults.stream()
              .filter(fault -> isHarmful(fault, time, time))
              .flatMap(fault -> fault.victims().stream())
              .distinct()
              .count();
      return 2 * victims < (membersChange ? REPLICAS : size);
    }

    List<Long> majorityChanges() {
      return faults.stream()
          .map(Fault::during)
          .flatMapToLong(
              during -> LongStream.of(during.from(), during.to() + Disturbances.AFTERMATH))
          .filter(time -> hasMajority(time) != hasMajority(time - 1))
          .boxed()
          .toList();
    }

    /**
     * When the wait for a confirm begins to count. For a message that has waited at a victim and
     * was published again, that is when its last channel was open.
     */
    private long start(Operation publish) {
      long moved = Math.max(publish.start(), opened.getOrDefault(publish.channel(), 0L));
      return isHealthy(publish.firstNode(), publish.start(), moved) ? publish.start() : moved;
    }

    /**
     * Since when a publisher has been at healthy nodes, at the end of a gap. Clients move to other
     * nodes after a failure, and can all be at the next victim.
     */
    long connectedSince(List<Operation> publishes, long from, long to) {
      Map<String, Operation> arrivals = new HashMap<>();
      publishes.stream()
          .filter(publish -> publish.start() < to)
          .forEach(
              publish ->
                  arrivals.merge(
                      publish.process(),
                      publish,
                      (first, next) ->
                          isHealthy(first.node(), from, to) == isHealthy(next.node(), from, to)
                              ? first
                              : next));
      return arrivals.values().stream()
          .filter(first -> isHealthy(first.node(), from, to))
          .mapToLong(first -> Math.max(from, start(first)))
          .min()
          .orElse(to);
    }

    /** Since when a publisher at a healthy node has waited for a confirm, at the end of a gap. */
    long waitingSince(List<Operation> publishes, long from, long to) {
      return publishes.stream()
          .filter(publish -> start(publish) >= from && start(publish) < to)
          .filter(publish -> isHealthy(publish.node(), start(publish), to))
          .mapToLong(this::start)
          .min()
          .orElse(to);
    }
  }
}
