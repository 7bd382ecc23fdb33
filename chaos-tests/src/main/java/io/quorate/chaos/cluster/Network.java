package io.quorate.chaos.cluster;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The network between the nodes of a cluster, each of which has a network namespace. What is done
 * to it holds while nodes are killed and started, until {@link #heal}. Clients are not cut off
 * unless a method says so.
 */
public final class Network {

  private static final String HEAL =
      """
      ip link set eth0 up
      tc qdisc del dev eth0 root 2>/dev/null || true
      iptables -F LOSS
      """;

  private static final String LIMIT_LINK =
      """
      class=1:%d
      tc class add dev eth0 parent 1: classid $class htb rate %dmbit burst 256k cburst 256k quantum 60000
      tc filter add dev eth0 parent 1: protocol ip u32 match ip dst %s flowid $class
      """;

  private final Subnet subnet;
  private final Map<Integer, Path> namespaces = new ConcurrentSkipListMap<>();

  Network(Subnet subnet) {
    this.subnet = subnet;
  }

  /** Prepares the namespace of a node for faults. */
  void add(int node, Path namespace) {
    run(namespace, "iptables -N LOSS; iptables -I INPUT -j LOSS");
    namespaces.put(node, namespace);
  }

  private String address(int node) {
    return subnet.host(node);
  }

  private String run(int node, String script) {
    return run(
        Objects.requireNonNull(namespaces.get(node), "not in this cluster: node " + node), script);
  }

  private static String run(Path namespace, String script) {
    return Command.of("nsenter", "--net=" + namespace, "sh", "-ec", script).runSuccessfully().out();
  }

  /** All bytes that have reached the interface of a node, over all its restarts. */
  public long receivedBytes(int node) {
    return Long.parseLong(run(node, "grep eth0: /proc/net/dev").trim().split("[:\\s]+", -1)[1]);
  }

  /** Drops what one node sends to another. */
  public void drop(int from, int to) {
    run(to, "iptables -A LOSS -s " + address(from) + " -j DROP");
  }

  /** Takes one {@link #drop} back, unless {@link #heal} has. */
  public void restore(int from, int to) {
    run(to, "iptables -D LOSS -s " + address(from) + " -j DROP 2>/dev/null || true");
  }

  /** Drops a part, 0 to 1, of the packets that one node sends to another. */
  public void lose(int from, int to, double part) {
    run(
        to,
        String.format(
            Locale.ROOT,
            "iptables -A LOSS -s %s -m statistic --mode random --probability %.4f -j DROP",
            address(from),
            part));
  }

  /** Takes the link of a node away; its clients lose it too. */
  public void unplug(int node) {
    run(node, "ip link set eth0 down");
  }

  /**
   * Slows down what a node sends, to clients too: packets wait for up to 400 ms, and are dropped
   * beyond that. At least 100 kbit/s.
   */
  public void limitBandwidth(int node, int kilobitsPerSecond) {
    run(
        node,
        "tc qdisc replace dev eth0 root tbf burst 4kb latency 400ms rate %dkbit"
            .formatted(kilobitsPerSecond));
  }

  /** Gives each direction between two nodes its own bandwidth. Clients are not slowed down. */
  public void limitLinks(int megabitsPerSecond) {
    for (int from : namespaces.keySet()) {
      StringBuilder script = new StringBuilder("tc qdisc replace dev eth0 root handle 1: htb\n");
      for (int to : namespaces.keySet()) {
        script.append(LIMIT_LINK.formatted(to, megabitsPerSecond, address(to)));
      }
      run(from, script.toString());
    }
  }

  /** The address of this machine, as the nodes see it. */
  String clientAddress() {
    return subnet.prefix() + 1;
  }

  /** Leads a node's new connections to another node's port to a port of this machine, for good. */
  void divert(int from, int to, int port, int ownPort) {
    run(
        from,
        "iptables -t nat -A OUTPUT -d %s -p tcp --dport %d -j DNAT --to %s:%d"
            .formatted(address(to), port, clientAddress(), ownPort));
  }

  /** Takes everything back. */
  public void heal() {
    namespaces.values().forEach(namespace -> run(namespace, HEAL));
  }
}
