package io.quorate.raftqueue.simulation;

import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.ToShard;
import io.quorate.raftqueue.client.LeaderRoute;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.queue.leader.consumers.FrontendRoute;
import io.quorate.raftqueue.shard.ShardReplica;

/** From a node to one leadership of a shard. It keeps the order, and loses what is in flight. */
final class MoveLink implements LeaderRoute, FrontendRoute {

  final long announcement;
  private final MoveSimulation sim;
  private final MoveProcess from;
  private final MoveProcess to;
  private final ShardClient client;
  private final ShardReplica replica;

  /** When the last message arrives: of the sender's own thread, at the leader, and back. */
  private final long[] lastUs = new long[3];

  private boolean isBroken;

  MoveLink(MoveSimulation sim, MoveProcess from, MoveProcess to, MoveGroup group) {
    this.sim = sim;
    this.from = from;
    this.to = to;
    this.announcement = group.announcement;
    this.client = from.clients.get(group.shard);
    this.replica = to.replicas.get(group.shard);
  }

  boolean isUsable() {
    return !isBroken && to.isRunning();
  }

  void breakDown() {
    if (!isBroken) {
      isBroken = true;
      to.later(sim.time.between(100, 50_000), () -> replica.routeClosed(this));
    }
  }

  @Override
  public void schedule(Runnable sender) {
    transmit(0, from, sender, 100);
  }

  @Override
  public void send(ToShard message) {
    ToShard sent = sim.mutation.toLeader(message);
    transmit(1, to, () -> replica.receive(sent, this), sim.linkDelayUs());
  }

  @Override
  public void send(FromShard message) {
    FromShard sent = sim.mutation.fromLeader(message);
    transmit(
        2,
        from,
        () -> client.receive(sent),
        sim.linkDelayUs() + (int) Math.max(0, from.deafUs - sim.time.now()));
  }

  private void transmit(int way, MoveProcess receiver, Runnable arrival, int delayUs) {
    lastUs[way] = Math.max(lastUs[way] + 1, sim.time.now() + delayUs);
    receiver.later(
        lastUs[way] - sim.time.now(),
        () -> {
          if (!isBroken) {
            arrival.run();
          }
        });
  }
}
