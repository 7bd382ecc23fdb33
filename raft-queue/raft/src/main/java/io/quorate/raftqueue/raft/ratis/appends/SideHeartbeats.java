package io.quorate.raftqueue.raft.ratis.appends;

import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends heartbeats to a follower on a second stream while large appends occupy the first one. On
 * the first stream they would wait behind the socket's buffer, however small the frames were. The
 * thread and the stream exist only for a while after a large append. Thread-safe.
 */
public final class SideHeartbeats implements LeaderStream.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(SideHeartbeats.class);

  /** Unacknowledged bytes that take 20 ms at 100 Mbit/s. */
  public static final int LARGE_BYTES = 256 << 10;

  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** What the heartbeats need of the appender. */
  public interface Appender {
    boolean isRunning();

    boolean isHeartbeatOverdue();

    LeaderStream openStream(String name, LeaderStream.Listener listener) throws IOException;

    void sendSideHeartbeat(LeaderStream stream) throws IOException;

    void onSideReply(LeaderStream stream, AppendEntriesReplyProto reply);
  }

  private final Appender appender;
  private final int intervalMs;
  private final AtomicReference<@Nullable LeaderStream> stream = new AtomicReference<>();
  private volatile long repliedNanos = System.nanoTime() - LINGER_NANOS;

  // Guarded by this.
  private long neededNanos;
  private boolean isActive;

  public SideHeartbeats(Appender appender, int intervalMs) {
    this.appender = appender;
    this.intervalMs = intervalMs;
  }

  /**
   * Opens the stream before a large append is sent. Afterwards each step of the handshake would
   * wait in the queues of the network, which the append fills.
   */
  public void prepare() {
    activate();
    try {
      connect();
    } catch (IOException e) {
      LOG.debug("{}: no second stream: {}", appender, e.toString());
    }
  }

  private LeaderStream connect() throws IOException {
    LeaderStream current = stream.get();
    if (current != null) {
      return current;
    }
    LeaderStream opened = appender.openStream(appender + "-heartbeat-replies", this);
    if (!stream.compareAndSet(null, opened) || !appender.isRunning()) {
      opened.close(); // the other thread was faster, or has ended
    }
    return opened;
  }

  /** A large append is on its way. */
  public synchronized void activate() {
    neededNanos = System.nanoTime();
    if (!isActive) {
      isActive = true;
      DaemonThreads.of(this::run, appender + "-heartbeats").start();
    }
  }

  /** Returns the time since the follower has last replied on the second stream. */
  public long silentNanos() {
    return System.nanoTime() - repliedNanos;
  }

  private synchronized boolean staysActive() {
    isActive = appender.isRunning() && System.nanoTime() - neededNanos < LINGER_NANOS;
    if (!isActive) {
      disconnect();
    }
    return isActive;
  }

  private void run() {
    while (staysActive()) {
      try {
        Thread.sleep(intervalMs);
        if (appender.isHeartbeatOverdue()) {
          appender.sendSideHeartbeat(connect());
        }
      } catch (IOException | InterruptedException | RuntimeException e) {
        LOG.debug("{}: no heartbeat beside a large append: {}", appender, e.toString());
        disconnect();
      }
    }
  }

  /** Closes the stream. The next heartbeat opens another one. */
  public void disconnect() {
    LeaderStream old = stream.getAndSet(null);
    if (old != null) {
      old.close();
    }
  }

  @Override
  public void onReply(LeaderStream from, AppendEntriesReplyProto reply) {
    repliedNanos = System.nanoTime();
    appender.onSideReply(from, reply);
  }

  @Override
  public void onReply(LeaderStream from, InstallSnapshotReplyProto reply) {
    from.close(); // never requested
  }

  @Override
  public void onEnd(LeaderStream ended, IOException cause) {
    stream.compareAndSet(ended, null);
  }
}
