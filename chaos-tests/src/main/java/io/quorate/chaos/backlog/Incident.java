package io.quorate.chaos.backlog;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The consumers of some queues stop, a backlog grows on small disks, and an operator ends it.
 *
 * @param backlogMib what the messages take on a node's disk when the trouble begins
 * @param node the node with the smallest disk
 * @param absence how that node goes away before the remedies; it returns after them
 * @param extraMib by how much the disks of the next two nodes are larger
 * @param queues one exchange puts each message into all of them
 * @param mistake what the operator does to the first queue, and undoes, before the backlog grows
 */
public record Incident(
    Kind kind,
    int backlogMib,
    int node,
    Absence absence,
    List<Integer> extraMib,
    List<QueuePlan> queues,
    Mistake mistake) {

  public enum Kind {
    /** Other messages pass while the node is away. Its disk has no room for a second backlog. */
    ABSENT_NODE,
    /** The backlog grows until the node sits out, and then further. */
    ONE_LOW_DISK,
    /** The backlog grows until a disk alarm blocks the publisher. */
    BLOCKED_PUBLISHER
  }

  public enum Absence {
    NONE,
    STOPPED,
    KILLED
  }

  public enum Mistake {
    PURGE,
    DELETION
  }

  public enum Remedy {
    NONE,
    PURGE,
    LIMIT,
    CONSUMER
  }

  /** A queue, and the part of its backlog that its remedy leaves. */
  public record QueuePlan(int shard, Remedy remedy, int keptPercent) {}

  private static final int BACKLOG_MIB = 128;

  /** Seed 1 begins with these incidents, from which release 0.3.0 does not recover. */
  private static final List<Incident> KNOWN =
      List.of(
          new Incident(
              Kind.ABSENT_NODE,
              BACKLOG_MIB,
              3,
              Absence.STOPPED,
              List.of(0, 0),
              List.of(new QueuePlan(0, Remedy.NONE, 100)),
              Mistake.DELETION),
          new Incident(
              Kind.ONE_LOW_DISK,
              BACKLOG_MIB,
              3,
              Absence.NONE,
              List.of(96, 112),
              List.of(new QueuePlan(0, Remedy.LIMIT, 30), new QueuePlan(0, Remedy.PURGE, 0)),
              Mistake.PURGE));

  /** Returns the first incidents of a seed. Their kinds take turns. */
  public static List<Incident> draw(long seed, int count) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Incident> incidents = new ArrayList<>(seed == 1 ? KNOWN : List.of());
    while (incidents.size() < count) {
      int turn = Math.floorMod(seed - 1 + incidents.size(), Kind.values().length);
      incidents.add(drawIncident(Kind.values()[turn], random));
    }
    return List.copyOf(incidents.subList(0, count));
  }

  private static Incident drawIncident(Kind kind, SplittableRandom random) {
    Absence away = random.nextBoolean() ? Absence.STOPPED : Absence.KILLED;
    boolean isAway =
        kind == Kind.ABSENT_NODE || (kind == Kind.ONE_LOW_DISK && random.nextBoolean());
    int leastExtra = kind == Kind.ONE_LOW_DISK ? 96 : 0;
    return new Incident(
        kind,
        BACKLOG_MIB,
        random.nextInt(1, 4),
        isAway ? away : Absence.NONE,
        random.ints(2, leastExtra, leastExtra + 24).boxed().toList(),
        IntStream.range(0, random.nextInt(1, 4)).mapToObj(any -> drawQueue(kind, random)).toList(),
        random.nextBoolean() ? Mistake.PURGE : Mistake.DELETION);
  }

  private static QueuePlan drawQueue(Kind kind, SplittableRandom random) {
    int shard = random.nextInt(2);
    if (kind == Kind.ABSENT_NODE && random.nextBoolean()) {
      return new QueuePlan(shard, Remedy.NONE, 100);
    }
    Remedy remedy = List.of(Remedy.PURGE, Remedy.LIMIT, Remedy.CONSUMER).get(random.nextInt(3));
    return new QueuePlan(shard, remedy, remedy == Remedy.PURGE ? 0 : random.nextInt(15, 36));
  }

  /** The node of the clients stays up. */
  int clientNode() {
    return node % 3 + 1;
  }

  int thirdNode() {
    return clientNode() % 3 + 1;
  }

  int extraMibOf(int other) {
    return other == node ? 0 : extraMib.get(other == clientNode() ? 0 : 1);
  }
}
