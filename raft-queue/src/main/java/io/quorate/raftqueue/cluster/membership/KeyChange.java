package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the file of {@code cluster.key} while the node runs. The node accepts a new key at once,
 * presents it when the other nodes accept it, and revokes the old key when they present the new
 * one. So a wrong file on one node cuts nobody off. Thread-safe.
 */
public final class KeyChange implements Problem.Source {
  private static final Logger LOG = LoggerFactory.getLogger(KeyChange.class);

  /** A node that is silent for longer is not waited for. */
  private static final long REPORT_LIFE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * @param keys that a node accepts, its own first
   */
  private record Report(List<String> keys, long receivedNanos) {}

  private final int self;
  private final Path file;
  private final ClusterKey key;
  private final Supplier<Membership> membership;
  private final LongSupplier nanoTime;
  private final Map<Integer, Report> reports = new ConcurrentHashMap<>();
  private volatile List<String> fingerprints;
  private volatile @Nullable String obstacle;

  // Guarded by this.
  private byte[] lastContent = new byte[0];
  private ClusterKey wanted;

  /** The fingerprint of this node's key when no change was under way. */
  private String settled;

  /** Keys that this process has replaced. A removed node may still have them. */
  private final Set<String> replaced = new HashSet<>();

  public KeyChange(
      int self, Path file, ClusterKey key, Supplier<Membership> membership, LongSupplier nanoTime) {
    this.self = self;
    this.file = file;
    this.key = key;
    this.membership = membership;
    this.nanoTime = nanoTime;
    this.wanted = key;
    this.settled = key.fingerprints().get(0);
    this.fingerprints = key.fingerprints();
  }

  /** Returns what this node tells the others. */
  public List<String> report() {
    return fingerprints;
  }

  /** Takes what another node has told. */
  public void read(int node, List<String> keys) {
    reports.put(node, new Report(keys, nanoTime.getAsLong()));
  }

  /** Reads the file, and takes the steps that are possible now. */
  public synchronized void check() {
    String found;
    try {
      byte[] content = Files.readAllBytes(file);
      if (content.length == 0 || !Arrays.equals(content, lastContent)) {
        wanted = ClusterKey.read(file);
        lastContent = content;
      }
      found = wanted.certificates().equals(key.certificates()) ? null : advance();
    } catch (IOException e) {
      found =
          "node %d keeps its cluster key, since it cannot use the file: %s"
              .formatted(self, e.getMessage());
    }
    if (found != null && !found.equals(obstacle)) {
      LOG.info("{}", found);
    }
    fingerprints = key.fingerprints();
    obstacle = found;
  }

  /** Returns what the change waits for, or null if it is complete. */
  private @Nullable String advance() {
    List<String> next = wanted.fingerprints();
    if (!Collections.disjoint(next, replaced)) {
      return "node %d keeps its cluster key, since the file has a key that was replaced. Correct the file before the node restarts"
          .formatted(self);
    }
    key.accept(wanted);
    List<Integer> awaited = findAwaited(keys -> keys.contains(next.get(0)));
    if (awaited.isEmpty()) {
      key.present(wanted);
      awaited = findAwaited(keys -> !keys.isEmpty() && next.contains(keys.get(0)));
    }
    if (!awaited.isEmpty()) {
      return "node %d has a new cluster key, and accepts the old one until nodes %s have the new one too"
          .formatted(self, awaited);
    }
    key.restrictTo(wanted);
    if (!next.contains(settled)) {
      replaced.add(settled);
    }
    settled = next.get(0);
    LOG.info("the cluster key is replaced: this node accepts only what {} has now", file);
    return null;
  }

  private List<Integer> findAwaited(Predicate<List<String>> agrees) {
    List<Membership.Node> nodes = membership.get().present();
    List<Integer> awaited = new ArrayList<>();
    List<Integer> silent = new ArrayList<>();
    for (Membership.Node node : nodes) {
      if (node.id() == self) {
        continue;
      }
      Report report = reports.get(node.id());
      if (report == null || nanoTime.getAsLong() - report.receivedNanos > REPORT_LIFE_NANOS) {
        silent.add(node.id());
      } else if (!agrees.test(report.keys)) {
        awaited.add(node.id());
      }
    }
    // A minority goes on only if others have done so, and no longer talk to it for that reason.
    if (silent.size() * 2 >= nodes.size() && !key.hasMet(wanted)) {
      awaited.addAll(silent);
    }
    return awaited;
  }

  @Override
  public List<Problem> problems() {
    String text = obstacle;
    return text == null
        ? List.of()
        : List.of(Problem.notice(Problem.Kind.KEY_CHANGING, self, null, text));
  }
}
