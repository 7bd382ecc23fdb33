package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutMembership;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.catalog.CatalogCodec;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.recovery.RecoveryRecord;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides the requests of nodes that want to join the cluster. Any member can. Thread-safe. */
public final class NodeAdmission {

  private static final Logger LOG = LoggerFactory.getLogger(NodeAdmission.class);

  private final int nodeId;
  private final Members members;
  private final CatalogReplica catalog;
  private final ClusterStatus status;
  private final RecoveryRecord losses;

  public NodeAdmission(
      int nodeId,
      Members members,
      CatalogReplica catalog,
      ClusterStatus status,
      RecoveryRecord losses) {
    this.nodeId = nodeId;
    this.members = members;
    this.catalog = catalog;
    this.status = status;
    this.losses = losses;
  }

  /** Makes another node a member. See {@link io.quorate.raftqueue.link.LinkListener#join}. */
  public CompletableFuture<JoinReply> join(JoinRequest request) {
    Membership current = members.current();
    if (request.getOnlyAsks()) {
      return CompletableFuture.completedFuture(reply(0, current));
    }
    Membership.Node known =
        current.nodes().values().stream()
            .filter(node -> node.directory().equals(request.getDirectory()))
            .findFirst()
            .orElse(null);
    if (current.version() == 0 || request.getDirectory().isEmpty()) {
      return RefusedException.future(Reason.UNAVAILABLE, "the cluster is not founded yet");
    }
    if (current.isLevelTooLow()) {
      return CompletableFuture.failedFuture(RefusedException.levelTooLow());
    }
    if (losses.isOutdated(current)) {
      return RefusedException.future(Reason.UNAVAILABLE, "the cluster is recovering");
    }
    Release release =
        new Release(request.getRelease(), request.getMinLevel(), request.getMaxLevel());
    if (!release.supports(current.level())) {
      String needed = "release %s, which node %d runs".formatted(Release.THIS.version(), nodeId);
      return RefusedException.future(
          Reason.PRECONDITION_FAILED,
          String.valueOf(new ReleaseException(release, current.level(), needed).getMessage()));
    }
    if (known != null) {
      return known.state() == State.REMOVED
          ? RefusedException.future(
              Reason.PRECONDITION_FAILED,
              "node %d was removed: expected an empty data directory".formatted(known.id()))
          : CompletableFuture.completedFuture(reply(known.id(), current));
    }
    Membership.Node replaced = findReplaced(current, request);
    int number =
        request.getNode() != 0
            ? request.getNode()
            : replaced != null && isAt(replaced, request.getHost(), request.getRaftPort())
                ? replaced.id()
                : nextNumber();
    boolean keepsNumber = replaced != null && replaced.id() == number;
    if (!keepsNumber && (current.nodes().containsKey(number) || losses.isRefused(number))) {
      return RefusedException.future(
          Reason.PRECONDITION_FAILED,
          ("node.id %d belongs to another node, or did: expected a new number, or none. To give a"
                  + " new server the number of a member, first run 'quorate node replace %1$d'")
              .formatted(number));
    }
    // These refusals are not final: the node asks again, and joins as soon as the cause has ended.
    if (keepsNumber && status.isReachable(number)) {
      return RefusedException.future(
          Reason.UNAVAILABLE,
          "node %d still runs: stop it when 'quorate node replace' says so, and this node takes its place"
              .formatted(number));
    }
    Membership.Node occupant =
        findOtherAt(current, number, request.getHost(), request.getRaftPort());
    if (occupant != null) {
      return RefusedException.future(Reason.UNAVAILABLE, explainOccupied(occupant));
    }
    Membership next = admit(current, request, number, replaced);
    LOG.info(
        "node {} joins at {}:{}{}",
        number,
        request.getHost(),
        request.getRaftPort(),
        replaced == null ? "" : ", in the place of the former node " + replaced.id());
    return catalog
        .changeCatalog(new PutMembership(next))
        .handle(
            (done, failure) -> {
              if (failure != null) {
                // Another change of the membership may have come first.
                throw new RefusedException(
                    Reason.UNAVAILABLE, String.valueOf(failure.getMessage()));
              }
              return reply(number, next);
            });
  }

  /**
   * Returns the node whose place a new one takes; null if it is a further node. Of the nodes that
   * wait for a successor, the one with its number comes first, and then the one with its address.
   */
  private static Membership.@Nullable Node findReplaced(Membership current, JoinRequest request) {
    return current.nodes().values().stream()
        .filter(node -> node.state() == State.REPLACING && !request.getStandby())
        .max(
            Comparator.comparing((Membership.Node node) -> node.id() == request.getNode())
                .thenComparing(node -> isAt(node, request.getHost(), request.getRaftPort())))
        .orElse(null);
  }

  /** Returns the membership with a new node, which may take the place or the number of another. */
  private Membership admit(
      Membership current, JoinRequest request, int number, Membership.@Nullable Node replaced) {
    Membership.Node added =
        new Membership.Node(
            number,
            request.getHost(),
            request.getRaftPort(),
            request.getZone(),
            request.getDirectory(),
            request.getStandby() ? State.STANDBY : State.ACTIVE,
            !request.getStandby() && VoterPlanner.hasAllVoters(current));
    if (replaced == null) {
      return current.with(added);
    }
    if (replaced.id() == number) {
      return current.with(added.withState(State.FILLING).withVote(!replaced.isListener()));
    }
    // Beside a dead voter, each majority of the catalog would need the successor.
    boolean passesVote = !replaced.isListener() && !status.isReachable(replaced.id());
    return passesVote
        ? current.withSuccessor(replaced.withVote(false), added.withVote(true))
        : current.withSuccessor(replaced, added);
  }

  private static boolean isAt(Membership.Node node, String host, int port) {
    return node.host().equalsIgnoreCase(host) && node.raftPort() == port;
  }

  /** A catalog that went back may not know a lost node, whose number is refused all the same. */
  private int nextNumber() {
    int number = members.nextNumber();
    while (losses.isRefused(number)) {
      number++;
    }
    return number;
  }

  /**
   * Returns a node of the cluster other than {@code self} that has an address; null if none has.
   */
  static Membership.@Nullable Node findOtherAt(
      Membership current, int self, String host, int port) {
    return current.present().stream()
        .filter(node -> node.id() != self)
        .filter(node -> isAt(node, host, port))
        .findFirst()
        .orElse(null);
  }

  /** Tells the operator what to do about a new node at the address of a member. */
  private String explainOccupied(Membership.Node member) {
    String advice;
    if (member.state() == State.LEAVING || losses.isRefused(member.id())) {
      advice = "That node is being removed, and the new node can join afterwards";
    } else if (status.isReachable(member.id())) {
      advice = "That node is running, so give the new node another cluster.address";
    } else {
      advice =
          ("If that node has lost its data, run 'quorate node replace %d', and the new node takes"
                  + " its place. Otherwise start that node with its data directory")
              .formatted(member.id());
    }
    return "the address %s:%d belongs to node %d. %s"
        .formatted(member.host(), member.raftPort(), member.id(), advice);
  }

  private static JoinReply reply(int node, Membership membership) {
    return JoinReply.newBuilder()
        .setNode(node)
        .setMembership(CatalogCodec.encode(membership))
        .build();
  }
}
