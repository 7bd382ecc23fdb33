package io.quorate.raftqueue.cluster.peer;

import io.quorate.raftqueue.raft.Epochs;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * The leaders of all groups, as this node and the connected nodes have announced them. The highest
 * epoch wins. Thread-safe.
 */
public final class LeaderDirectory implements AutoCloseable {

  /**
   * @param epoch rises with every leadership of the group, see {@link Epochs}
   */
  public record Leader(int node, long epoch) {}

  /** Receives all changes in order. */
  public interface Listener {

    /**
     * @param leader null if the group has no leader that this node can reach
     */
    void leaderChanged(int group, @Nullable Leader leader);
  }

  private final Map<Integer, Leader> leaders = new HashMap<>();

  /** The highest epoch of each group, with or without a leader now. */
  private final Map<Integer, Long> epochs = new HashMap<>();

  private final List<Listener> listeners = new CopyOnWriteArrayList<>();
  private final Executor notifier;
  private final Runnable stopNotifier;
  private boolean closed;

  /** Runs the listeners on a thread of its own, since event loops announce leaders. */
  public LeaderDirectory() {
    ExecutorService own = Executors.newSingleThreadExecutor(DaemonThreads.named("quorate-leaders"));
    notifier = own;
    stopNotifier = own::shutdown;
  }

  /**
   * @param notifier runs the listeners, in order
   */
  public LeaderDirectory(Executor notifier) {
    this.notifier = notifier;
    this.stopNotifier = () -> {};
  }

  public void addListener(Listener listener) {
    listeners.add(listener);
  }

  public synchronized @Nullable Leader leader(int group) {
    return leaders.get(group);
  }

  /** Tells the listeners again who leads a group; for a new listener of it. */
  public synchronized void repeat(int group) {
    Leader leader = leaders.get(group);
    if (leader != null) {
      notifyListeners(group, leader);
    }
  }

  /**
   * The node of a leader, unless its term is over.
   *
   * @param term the group's term, read after {@code leader}
   */
  public static @Nullable Integer leaderSince(@Nullable Leader leader, long term) {
    return leader == null || Epochs.term(leader.epoch()) < term ? null : leader.node();
  }

  /** A node has announced that it leads a group; ignored after a later leadership. */
  public synchronized void setLeader(int group, int node, long epoch) {
    if (epoch < epochs.getOrDefault(group, Long.MIN_VALUE)) {
      return;
    }
    epochs.put(group, epoch);
    Leader leader = new Leader(node, epoch);
    leaders.put(group, leader);
    notifyListeners(group, leader);
  }

  /** A node has announced that it no longer leads a group. */
  public synchronized void removeLeader(int group, int node, long epoch) {
    Leader known = leaders.get(group);
    if (known != null && known.node() == node && known.epoch() <= epoch) {
      remove(group);
    }
  }

  /** A node cannot be reached: removes it as a leader of all groups. */
  public synchronized void removeNode(int node) {
    List.copyOf(leaders.entrySet()).stream()
        .filter(entry -> entry.getValue().node() == node)
        .forEach(entry -> remove(entry.getKey()));
  }

  private void remove(int group) {
    leaders.remove(group);
    notifyListeners(group, null);
  }

  private void notifyListeners(int group, @Nullable Leader leader) {
    if (!closed) {
      notifier.execute(() -> listeners.forEach(listener -> listener.leaderChanged(group, leader)));
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    stopNotifier.run();
  }

  @Override
  public synchronized String toString() {
    return leaders.toString();
  }
}
