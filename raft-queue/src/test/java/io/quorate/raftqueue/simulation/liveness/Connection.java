package io.quorate.raftqueue.simulation.liveness;

import io.quorate.raftqueue.link.route.RouteChooser;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * A TCP connection, directly or through a relay. It loses nothing while it is open: what meets a
 * cut is sent again. Each connection has the whole bandwidth.
 */
final class Connection {
  private static final int RETRANSMIT_US = 200_000;
  private static final int RETRANSMIT_SYN_US = 1_000_000;
  private static final int RELAY_POLL_US = 10_000;

  private record Packet(long arrivalUs, Runnable received) {}

  final Pipe out;
  final Pipe back;

  /** What fails each open call when the connection closes. */
  final List<Runnable> calls = new ArrayList<>();

  private final Cluster cluster;
  private final int relay;
  private final Runnable onClosed;
  private boolean isEstablished;
  private boolean isOpen = true;

  Connection(Cluster cluster, int from, int relay, int to, Runnable onClosed) {
    this.cluster = cluster;
    this.relay = relay;
    this.onClosed = onClosed;
    this.out = new Pipe(from, to);
    this.back = new Pipe(to, from);
  }

  boolean isOpen() {
    return isOpen;
  }

  void close() {
    if (isOpen) {
      isOpen = false;
      cluster.node(out.from).host.run(onClosed);
      calls.forEach(failed -> cluster.node(out.from).host.after(0, failed));
    }
  }

  private boolean isRelayed() {
    return relay != RouteChooser.DIRECT;
  }

  private long delayUs() {
    return (isRelayed() ? 2L : 1L) * cluster.delayUs;
  }

  /** One direction. */
  final class Pipe {
    private final int from;
    private final int to;
    private final Queue<Packet> packets = new ArrayDeque<>();
    private long freeUs;
    private long unacknowledgedSinceUs = Long.MAX_VALUE;

    private Pipe(int from, int to) {
      this.from = from;
      this.to = to;
    }

    void send(long bytes, Runnable received) {
      freeUs = Math.max(freeUs, cluster.time.now()) + bytes * 8 / cluster.plan.megabits();
      packets.add(new Packet(freeUs + delayUs(), received));
      if (packets.size() == 1) {
        cluster.time.after(freeUs + delayUs() - cluster.time.now(), this::deliver);
      }
    }

    private void deliver() {
      while (isOpen && !packets.isEmpty()) {
        long waitUs = waitUs(packets.element());
        if (waitUs > 0) {
          cluster.time.after(waitUs, this::deliver);
          return;
        }
        Runnable received = packets.remove().received();
        cluster
            .node(to)
            .host
            .run(
                () -> {
                  if (isOpen) {
                    received.run();
                  }
                });
      }
    }

    private long waitUs(Packet packet) {
      long now = cluster.time.now();
      if (packet.arrivalUs() > now) {
        return packet.arrivalUs() - now;
      }
      if (!isEstablished) {
        isEstablished = !isCut() && !back.isCut();
        if (isRelayed()
            && cluster.canTalk(from, relay)
            && !cluster.node(relay).links.relaysTo(to)) {
          close();
        }
        return isEstablished ? 2 * delayUs() : RETRANSMIT_SYN_US;
      }
      // Without acknowledgements the sender soon stops, also if this direction works.
      boolean isAcknowledged = !(this == out ? back : out).isCut();
      unacknowledgedSinceUs =
          isAcknowledged ? Long.MAX_VALUE : Math.min(unacknowledgedSinceUs, now);
      if (isCut() || now - RETRANSMIT_US > unacknowledgedSinceUs) {
        return RETRANSMIT_US;
      }
      return isRelayed() && cluster.node(relay).host.isPaused() ? RELAY_POLL_US : 0;
    }

    private boolean isCut() {
      int[][] cuts = cluster.cuts;
      return (isRelayed() ? cuts[from][relay] + cuts[relay][to] : cuts[from][to]) > 0;
    }
  }
}
