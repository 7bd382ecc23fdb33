package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** The properties of the Ratis server. */
public final class RatisProperties {

  private static final int MIB = 1 << 20;

  /** Maximum size of a log entry in bytes, including {@link #ENTRY_OVERHEAD_BYTES}. */
  public static final int MAX_ENTRY_BYTES = 18 * MIB;

  /** Maximum number of bytes that Ratis and Protobuf add to a proposed entry. */
  public static final int ENTRY_OVERHEAD_BYTES = 4096;

  /** Maximum size of a message between nodes. Ratis requires a margin above the append buffer. */
  public static final int MAX_MESSAGE_BYTES = MAX_ENTRY_BYTES + 2 * MIB;

  /** Maximum number of uncommitted proposals of a group. */
  private static final int MAX_PENDING_ENTRIES = 1024;

  /** Maximum bytes of the uncommitted proposals of a group. */
  private static final int MAX_PENDING_BYTES = 64 * MIB;

  static final int MAX_ENTRIES_PER_APPEND = 64;
  private static final int MAX_SNAPSHOT_CHUNK_BYTES = 4 * MIB;
  private static final int FLOW_CONTROL_WINDOW_BYTES = 4 * MIB;

  /** Closed log segments that each group caches in memory. */
  private static final int CACHED_SEGMENTS = 1;

  private static final int CACHED_SEGMENT_BYTES = 32 * MIB;

  /** Extending a segment file blocks the log, so the file is extended in small steps. */
  private static final int MAX_PREALLOCATED_BYTES = MIB;

  /** Milliseconds without a reply after which an append counts as lost. */
  static final int REQUEST_TIMEOUT_MS = Election.REQUEST_MS;

  /** Entries that a new member may be behind when it becomes a voter. */
  private static final int MAX_STAGING_GAP_ENTRIES = 16;

  /**
   * Time without a reply after which the addition of a new member fails. It replies to each chunk
   * of a snapshot, also to the last one soon: see {@link SnapshotStore#forceReceived}.
   */
  private static final int STAGING_TIMEOUT_MS = 10_000;

  private static final TimeDuration NEVER = TimeDuration.valueOf(36500, TimeUnit.DAYS);

  private RatisProperties() {}

  public static RaftProperties create(RatisConfig config) {
    RaftProperties p = new RaftProperties();
    p.set(RaftConfigKeys.Rpc.TYPE_KEY, RaftRpcFactory.Type.class.getName());
    setTimeouts(p, config.limits());

    setLog(p, config.limits());
    setReplication(p, config.limits());
    setNetwork(p, config);
    return p;
  }

  public static void setStorage(RaftProperties p, Path directory) {
    RaftServerConfigKeys.setStorageDir(p, List.of(directory.toFile()));
    RaftServerConfigKeys.setRemovedGroupsDir(p, new File(directory.toFile(), "removed"));
  }

  private static void setTimeouts(RaftProperties p, RatisConfig.Limits limits) {
    RaftServerConfigKeys.Rpc.setTimeoutMin(p, millis(limits.electionTimeoutMinMs()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(p, millis(limits.electionTimeoutMaxMs()));
    RaftServerConfigKeys.Rpc.setRequestTimeout(p, millis(REQUEST_TIMEOUT_MS));
    // By default a leader steps down after a pause, and a server closes itself after a pause of one
    // minute. Whether a pause costs the leadership is for the followers to decide.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(p, NEVER);
    RaftServerConfigKeys.setCloseThreshold(p, NEVER);
  }

  private static void setLog(RaftProperties p, RatisConfig.Limits limits) {
    RaftServerConfigKeys.Log.setSegmentSizeMax(p, bytes(limits.segmentBytes()));
    RaftServerConfigKeys.Log.setPreallocatedSize(
        p, bytes(Math.min(MAX_PREALLOCATED_BYTES, limits.segmentBytes() / 4)));
    // Ratis reports an I/O error for an entry that is larger than this buffer.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        p, bytes(MAX_ENTRY_BYTES + 2 * ENTRY_OVERHEAD_BYTES));
    RaftServerConfigKeys.Log.setQueueByteLimit(p, bytes(MAX_PENDING_BYTES));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(p, CACHED_SEGMENTS);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(p, bytes(CACHED_SEGMENT_BYTES));
    // Avoids an additional entry per commit. A restarted replica learns the commit index from the
    // next leader.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
    // Purges the log even if a follower is down. That follower gets the snapshot.
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(p, true);
    RaftServerConfigKeys.Log.setPurgeGap(p, 1);
    // A follower appends on the thread that receives the entries. By default Ratis chains appends
    // as
    // futures on other threads. That costs two thread switches per append, and the chain can run an
    // append twice when two streams of a leader overlap.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(p, false);
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(p, false);
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(p, SnapshotStore.MAX_SNAPSHOTS);
  }

  private static void setReplication(RaftProperties p, RatisConfig.Limits limits) {
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
        p, bytes(MAX_ENTRY_BYTES + ENTRY_OVERHEAD_BYTES));
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(p, MAX_ENTRIES_PER_APPEND);
    // A follower replies to each chunk, and the leader needs replies within the election timeout.
    long chunkBytes = (long) limits.snapshotRate() * limits.electionTimeoutMaxMs() / 2_000;
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
        p, bytes((int) Math.min(MAX_SNAPSHOT_CHUNK_BYTES, chunkBytes)));
    RaftServerConfigKeys.setStagingCatchupGap(p, MAX_STAGING_GAP_ENTRIES);
    RaftServerConfigKeys.setStagingTimeout(p, millis(STAGING_TIMEOUT_MS));
    RaftServerConfigKeys.Write.setElementLimit(p, MAX_PENDING_ENTRIES);
    RaftServerConfigKeys.Write.setByteLimit(p, bytes(MAX_PENDING_BYTES));
    // No Ratis client retries requests, so entries of the retry cache expire as early as possible.
    RaftServerConfigKeys.RetryCache.setExpiryTime(p, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
  }

  private static void setNetwork(RaftProperties p, RatisConfig config) {
    GrpcConfigKeys.Server.setHost(p, config.bindHost());
    GrpcConfigKeys.Server.setPort(p, config.self().port());
    GrpcConfigKeys.setMessageSizeMax(p, bytes(MAX_MESSAGE_BYTES));
    GrpcConfigKeys.setFlowControlWindow(p, bytes(FLOW_CONTROL_WINDOW_BYTES));
  }

  private static TimeDuration millis(int value) {
    return TimeDuration.valueOf(value, TimeUnit.MILLISECONDS);
  }

  private static SizeInBytes bytes(int value) {
    return SizeInBytes.valueOf(value);
  }
}
