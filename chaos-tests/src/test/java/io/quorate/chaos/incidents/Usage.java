package io.quorate.chaos.incidents;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.overload.Memory;
import java.io.File;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/** What the nodes take of the machine. Each figure is that of the node that takes most. */
record Usage(Cluster cluster) {

  long memoryMib() {
    return most(node -> Memory.nowKib(cluster, node) >> 10);
  }

  /** Since the start of each process. */
  long peakMemoryMib() {
    return most(node -> Memory.peakMiB(cluster, node));
  }

  long diskMib() {
    return most(node -> sizeOf(cluster.data(node).toFile()) >> 20);
  }

  long handles() {
    return most(
        node ->
            Objects.requireNonNull(new File("/proc/" + cluster.pid(node) + "/fd").list()).length);
  }

  /** A file that is deleted meanwhile counts as empty. */
  private static long sizeOf(File file) {
    File[] children = file.listFiles();
    return children == null ? file.length() : Stream.of(children).mapToLong(Usage::sizeOf).sum();
  }

  private long most(IntToLongFunction figure) {
    return cluster.nodes().stream().mapToLong(figure::applyAsLong).max().orElseThrow();
  }
}
