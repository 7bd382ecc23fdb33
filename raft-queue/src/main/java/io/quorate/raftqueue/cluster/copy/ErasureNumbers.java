package io.quorate.raftqueue.cluster.copy;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * For each shard, the number of an erasure up to which a node has done one of its duties. Without
 * its file, the node does that duty again for all erasures. For one thread at a time.
 */
final class ErasureNumbers {
  private static final Logger LOG = LoggerFactory.getLogger(ErasureNumbers.class);

  private final Path file;
  private final Map<Integer, Long> numbers = new TreeMap<>();
  private boolean isStored = true;

  ErasureNumbers(Path file) {
    this.file = file;
    try {
      if (Files.exists(file)) {
        for (String line : Files.readAllLines(file)) {
          int space = line.indexOf(' ');
          numbers.put(
              Integer.valueOf(line.substring(0, Math.max(0, space))),
              Long.valueOf(line.substring(space + 1)));
        }
      }
    } catch (IOException | NumberFormatException e) {
      LOG.warn("cannot read {}, so earlier erasures are repeated: {}", file, e.toString());
      numbers.clear();
    }
  }

  long of(int shard) {
    return numbers.getOrDefault(shard, 0L);
  }

  /** Returns whether the number of the shard was lower. */
  boolean raise(int shard, long number) {
    boolean isHigher = number > of(shard);
    if (isHigher) {
      numbers.put(shard, number);
      isStored = false;
    }
    return isHigher;
  }

  void store() throws IOException {
    if (!isStored) {
      Files.createDirectories(Objects.requireNonNull(file.getParent()));
      DurableFiles.write(
          file,
          numbers.entrySet().stream()
              .map(one -> one.getKey() + " " + one.getValue() + "\n")
              .collect(Collectors.joining()));
      isStored = true;
    }
  }
}
