package io.quorate.raftqueue.simulation;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.ToNode;
import io.quorate.link.v1.ToShard;
import io.quorate.raftqueue.link.LinkBudget;
import io.quorate.raftqueue.queue.leader.consumers.FrontendRoute;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * One stream from the frontends of a node to another node. It keeps the order in both directions.
 * When it breaks, messages in flight are lost, and the two nodes notice it at different times.
 */
final class SimLink implements FrontendRoute {

  private static final int SILENCE_US = 600_000;

  private static final class Direction {
    final SimProcess receiver;
    final LinkBudget budget;
    final ArrayDeque<Runnable> held = new ArrayDeque<>();
    final List<Runnable> forRoom = new ArrayList<>();
    long lastArrival;

    /** Messages in flight. */
    int inFlight;

    boolean full;

    Direction(SimProcess receiver, long limitBytes) {
      this.budget = new LinkBudget(limitBytes);
      this.receiver = receiver;
    }
  }

  private final Simulation sim;
  private final SimTime time;
  private final SimProcess from;
  private final SimProcess to;
  private final Direction forth;
  private final Direction back;

  /** Above so many messages in flight, senders that can wait have to. */
  private final int limit;

  private boolean broken;
  private long silentSince = -1;

  SimLink(Simulation sim, SimProcess from, SimProcess to) {
    this.sim = sim;
    this.time = sim.time();
    this.from = from;
    this.to = to;
    this.forth = new Direction(to, sim.features().linkBytes());
    this.back = new Direction(from, sim.features().linkBytes());
    this.limit = time.oneIn(2) ? time.between(1, 6) : Integer.MAX_VALUE;
    transmit(forth, () -> to.inboundOpened(this));
    watch();
  }

  SimProcess from() {
    return from;
  }

  SimProcess to() {
    return to;
  }

  boolean broken() {
    return broken;
  }

  void toShard(ToShard message) {
    boolean paced = LinkBudget.isPaced(ToNode.newBuilder().setToShard(message).build());
    transmit(forth, message.getSerializedSize(), paced, () -> to.replica().receive(message, this));
  }

  /** From the leader to the frontends. */
  @Override
  public void send(FromShard message) {
    FromShard sent = sim.linkMutator().fromLeader(from, message);
    sim.oracle().leaders().sent(to, from, this, sent);
    boolean overflows = sim.isMutated(Mutation.NO_ACK_OVERFLOWS_LINK);
    boolean paced =
        !overflows && LinkBudget.isPaced(FromNode.newBuilder().setFromShard(sent).build());
    transmit(back, sent.getSerializedSize(), paced, () -> from.client().receive(sent));
    // What is queued, reserved and being gathered can each pass its limit by one message.
    long bound = 2 * sim.features().linkBytes() + (2 << 20) + 3L * sim.features().largestBytes();
    sim.check(
        overflows || back.budget.queuedBytes() <= bound,
        "",
        "a link has more bytes than its bound: %d",
        back.budget.queuedBytes());
  }

  @Override
  public boolean hasRoom(long reservedBytes) {
    boolean ignored =
        sim.isMutated(Mutation.NO_ACK_OVERFLOWS_LINK) || sim.isMutated(Mutation.NO_ACK_UNBOUNDED);
    return !back.full && back.budget.hasRoom(ignored ? 0 : reservedBytes);
  }

  /** See {@link io.quorate.raftqueue.client.LeaderRoute#hasRoom}. */
  boolean hasRoom(Runnable resume) {
    if ((forth.full || !forth.budget.hasRoom(0)) && !broken) {
      forth.forRoom.add(resume);
      return false;
    }
    return true;
  }

  private void arrived(Direction direction) {
    direction.inFlight--;
    boolean fewer = direction.full && direction.inFlight <= limit / 2;
    direction.full &= !fewer;
    if (direction.budget.reopen() || fewer) {
      if (direction == back) {
        to.later(time.between(1, 200), () -> to.replica().wake());
      }
      List.copyOf(direction.forRoom).forEach(resume -> from.later(time.between(1, 200), resume));
      direction.forRoom.clear();
    }
  }

  void notice(long epoch, boolean leads) {
    transmit(back, () -> from.leaderNoticed(to.id(), epoch, leads));
  }

  private void transmit(Direction direction, long bytes, boolean paced, Runnable arrival) {
    if (!broken && !direction.budget.add(bytes, paced)) {
      sim.log("", "link %d->%d overflows", from.id(), to.id());
      breakDown();
    }
    transmit(
        direction,
        () -> {
          direction.budget.remove(bytes, paced);
          arrival.run();
        });
  }

  private void transmit(Direction direction, Runnable arrival) {
    if (broken) {
      return;
    }
    direction.inFlight++;
    direction.full |= direction.inFlight > limit;
    int delay = time.oneIn(100) ? time.between(1_000, 60_000) : time.between(20, 800);
    direction.lastArrival = Math.max(direction.lastArrival + 1, time.now() + delay);
    time.after(direction.lastArrival - time.now(), () -> arrive(direction, arrival));
  }

  private void arrive(Direction direction, Runnable arrival) {
    direction.held.add(arrival);
    release(direction);
  }

  private void release(Direction direction) {
    SimProcess sender = direction == forth ? from : to;
    while (!broken
        && !direction.held.isEmpty()
        && sim.network().reaches(sender.id(), direction.receiver.id())) {
      Runnable arrival = direction.held.remove();
      direction.receiver.later(
          0,
          () -> {
            if (!broken) {
              arrival.run();
              arrived(direction);
            }
          });
    }
  }

  /** Closes a link that is silent for too long. Messages that a partition delayed arrive later. */
  private void watch() {
    if (broken) {
      return;
    }
    release(forth);
    release(back);
    boolean silent =
        !sim.network().connected(from.id(), to.id()) || !from.responsive() || !to.responsive();
    if (!silent) {
      silentSince = -1;
    } else if (silentSince < 0) {
      silentSince = time.now();
    } else if (time.now() - silentSince > SILENCE_US) {
      breakDown();
      return;
    }
    time.after(time.between(20_000, 50_000), this::watch);
  }

  /** The connection breaks. */
  void breakDown() {
    if (broken) {
      return;
    }
    broken = true;
    sim.log("", "link %d->%d breaks", from.id(), to.id());
    from.later(noticeDelay(), () -> from.outboundClosed(this));
    to.later(noticeDelay(), () -> to.inboundClosed(this));
  }

  private int noticeDelay() {
    return time.oneIn(4) ? time.between(10_000, 400_000) : time.between(10, 5_000);
  }
}
