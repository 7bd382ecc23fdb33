package io.quorate.node;

import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeAddress;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.stream.Stream;

/** Refuses a node that the others could not reach, before it tells them its address. */
final class AddressCheck {
  private AddressCheck() {}

  /**
   * @param stored the members that the data directory knows
   */
  static void run(Configuration settings, int node, Membership stored) throws StartException {
    NodeAddress self = settings.thisNode();
    for (NodeAddress other : settings.clusterNodes()) {
      if (other.id() != self.id()
          && other.host().equals(settings.raftHost())
          && other.raftPort() == self.raftPort()
          && stored.version() == 0) {
        throw refuse(
            "node.id is %d, but bind.host is the address of node %d in cluster.nodes: expected the number and the address of the same node"
                .formatted(self.id(), other.id()));
      }
    }
    boolean lacksAddress = isOnlyLocal(self.host());
    if (!lacksAddress && settings.isSet(NodeSettings.BIND_HOST)) {
      return;
    }
    String remote =
        otherHosts(settings, node, stored)
            .filter(AddressCheck::isOtherMachine)
            .findFirst()
            .orElse(null);
    if (remote != null) {
      throw refuse(
          lacksAddress
              ? "the node at %s cannot reach this one at %s: expected an address of this machine in bind.host, and in cluster.nodes or cluster.address"
                  .formatted(remote, self.host())
              : "bind.host is not set, so the node at %s cannot reach this one: expected an address of this machine"
                  .formatted(remote));
    }
  }

  private static Stream<String> otherHosts(Configuration settings, int node, Membership stored) {
    // A copy of a node may continue alone on any machine.
    List<Integer> lost = settings.get(ClusterSettings.LOST);
    if (stored.version() > 0) {
      return stored.present().stream()
          .filter(other -> other.id() != node && !lost.contains(other.id()))
          .map(Membership.Node::host);
    }
    return settings.joins()
        ? Stream.of(settings.get(ClusterSettings.JOIN).split(","))
            .map(seed -> seed.substring(0, seed.lastIndexOf(':')))
        : settings.clusterNodes().stream()
            .filter(other -> other.id() != settings.thisNode().id())
            .map(NodeAddress::host);
  }

  /** Does not resolve the name: many machines know their own name as a loopback address. */
  private static boolean isOnlyLocal(String host) {
    return host.matches("localhost|127(\\.\\d+)+|0\\.0\\.0\\.0|\\[?::1?]?");
  }

  private static boolean isOtherMachine(String host) {
    try {
      InetAddress address = InetAddress.getByName(host);
      return !address.isLoopbackAddress()
          && !address.isAnyLocalAddress()
          && NetworkInterface.getByInetAddress(address) == null;
    } catch (IOException e) {
      return false; // the name may be one that exists only when its node runs
    }
  }

  private static StartException refuse(String reason) {
    return new StartException(ExitCode.CONFIGURATION, reason);
  }
}
