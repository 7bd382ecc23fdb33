package io.quorate.raftqueue.cluster.replica;

import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The directory for the replicas of this node that have differed from their majority. It has their
 * files, as in {@code shard-0.1}, and how far each repair has come, as in {@code shard-0.state}.
 * Thread-safe; one thread at a time changes it.
 */
final class DifferingReplicas {
  /** Bounds the disk space, and ends the repairs of a replica that differs again and again. */
  static final int MAX_COPIES = 3;

  private static final Pattern NAME = Pattern.compile("(?:catalog|shard-(\\d{1,9}))\\.(state|\\d)");

  enum Step {
    NONE,
    STOPPED,
    /** The others have all its entries. Its files are moved as soon as it does not run. */
    RELEASED,
    REBUILDING
  }

  private final ClusterConfig config;
  private final RatisNode raft;
  private final Path directory;

  // By group.
  private final Map<Integer, Step> steps = new ConcurrentHashMap<>();
  private volatile Map<Integer, Integer> copies = Map.of();

  DifferingReplicas(ClusterConfig config, RatisNode raft) {
    this.config = config;
    this.raft = raft;
    this.directory = config.dataDir().resolve("differing");
  }

  /**
   * Continues what an earlier process has begun, before anything reads the replicas.
   *
   * @param isRecovery whether nodes were lost since, so that a stopped replica may be the last one
   */
  void load(boolean isRecovery) throws IOException {
    for (Path file : DurableFiles.list(directory)) {
      Matcher name = NAME.matcher(file.getFileName().toString());
      if (name.matches() && "state".equals(name.group(2))) {
        int group = groupOf(name);
        Step step = read(file);
        steps.put(group, step);
        boolean isWhole = step != Step.REBUILDING && !Files.exists(path(group, "moving"));
        if (isRecovery && isWhole) {
          setStep(group, Step.NONE);
        } else if (step == Step.RELEASED) {
          moveFiles(group);
        }
      }
    }
    countCopies();
  }

  private static Step read(Path file) throws IOException {
    String text = Files.readString(file).strip();
    try {
      return Step.valueOf(text);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "%s is damaged: expected one of %s, got '%s'"
              .formatted(file, List.of(Step.values()), text),
          e);
    }
  }

  private static int groupOf(Matcher name) {
    return name.group(1) == null ? RaftGroup.CATALOG : Integer.parseInt(name.group(1));
  }

  Path path(int group, String suffix) {
    return directory.resolve(Members.groupName(group).replace(' ', '-') + "." + suffix);
  }

  Step step(int group) {
    return steps.getOrDefault(group, Step.NONE);
  }

  boolean isStopped(int group) {
    Step step = step(group);
    return step == Step.STOPPED || step == Step.RELEASED;
  }

  void setStep(int group, Step step) throws IOException {
    if (step != Step.NONE) {
      Files.createDirectories(directory);
      DurableFiles.forceDirectory(config.dataDir());
      DurableFiles.write(path(group, "state"), step.name());
    } else if (Files.deleteIfExists(path(group, "state"))) {
      DurableFiles.forceDirectory(directory);
    }
    steps.put(group, step);
  }

  /** Moves the log, snapshots and streams of a released replica here. A start can repeat it. */
  void moveFiles(int group) throws IOException {
    Path moving = Files.createDirectories(path(group, "moving"));
    DurableFiles.forceDirectory(directory);
    Path streams = config.streamDirectory().resolve(Integer.toString(group));
    if (Files.exists(streams) && !Files.exists(moving.resolve("streams"))) {
      Files.move(streams, moving.resolve("streams"), StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.forceDirectory(config.streamDirectory());
    }
    if (raft.isStored(group)) {
      raft.moveFiles(group, moving.resolve("raft"));
    }
    DurableFiles.forceDirectory(moving);
    int number = 1;
    while (Files.exists(path(group, Integer.toString(number)))) {
      number++;
    }
    Files.move(moving, path(group, Integer.toString(number)), StandardCopyOption.ATOMIC_MOVE);
    setStep(group, Step.REBUILDING);
    countCopies();
  }

  /** The number of kept copies of each group that has any. */
  Map<Integer, Integer> copies() {
    return copies;
  }

  /** Looks at the disk, since it is the operator who deletes the copies. */
  synchronized void countCopies() throws IOException {
    Map<Integer, Integer> found = new TreeMap<>();
    for (Path path : DurableFiles.list(directory)) {
      Matcher name = NAME.matcher(path.getFileName().toString());
      if (name.matches() && Files.isDirectory(path)) {
        found.merge(groupOf(name), 1, Integer::sum);
      }
    }
    copies = found;
  }
}
