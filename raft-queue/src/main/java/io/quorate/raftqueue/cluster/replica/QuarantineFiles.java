package io.quorate.raftqueue.cluster.replica;

import io.quorate.log.v1.Quarantine;
import io.quorate.raftqueue.queue.QuarantineOrders.Order;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The orders to set queues aside, for the next start of this node: a file for each shard that has
 * any, with queue, index and term in each line. Thread-safe; throws {@link UncheckedIOException}.
 */
final class QuarantineFiles {

  private final Path directory;

  QuarantineFiles(Path directory) {
    this.directory = directory;
  }

  private Path file(int shard) {
    return directory.resolve("quarantine-" + shard);
  }

  synchronized List<Order> read(int shard) {
    Path file = file(shard);
    try {
      List<Order> orders = new ArrayList<>();
      for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
        orders.add(parse(file, line));
      }
      return orders;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Order parse(Path file, String line) throws IOException {
    String[] words = line.split(" ", -1);
    try {
      Quarantine.Builder quarantine = Quarantine.newBuilder();
      quarantine.setQueueId(Long.parseLong(words[0])).setIndex(Long.parseLong(words[1]));
      return new Order(quarantine.build(), Long.parseLong(words[2]));
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new IOException(
          "%s is damaged: expected three numbers, got '%s'".formatted(file, line), e);
    }
  }

  /** Replaces an earlier order for the same queue. */
  synchronized void add(int shard, Order order) {
    List<Order> orders = without(shard, order.quarantine().getQueueId());
    orders.add(order);
    write(shard, orders);
  }

  synchronized void remove(int shard, long queueId) {
    write(shard, without(shard, queueId));
  }

  synchronized void removeAll(int shard) {
    if (Files.exists(file(shard))) {
      write(shard, List.of());
    }
  }

  private List<Order> without(int shard, long queueId) {
    List<Order> orders = read(shard);
    orders.removeIf(order -> order.quarantine().getQueueId() == queueId);
    return orders;
  }

  private void write(int shard, List<Order> orders) {
    StringBuilder text = new StringBuilder();
    for (Order order : orders) {
      text.append(order.quarantine().getQueueId()).append(' ');
      text.append(order.quarantine().getIndex()).append(' ').append(order.term()).append('\n');
    }
    try {
      DurableFiles.write(file(shard), text.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
