package io.quorate.chaos.backlog.judge;

import com.google.gson.Gson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * All that a run has seen.
 *
 * @param failures requests of clients that the cluster has refused or left without an answer
 * @param doubts what the run set out to do and did not achieve
 */
public record Evidence(
    List<QueueBook> queues,
    List<OrderBook> orders,
    List<Recovery> recoveries,
    List<String> failures,
    List<String> doubts) {

  /** The file's name in a run's folder. */
  public static final String FILE = "backlog.json";

  /** The evidence of a run from an earlier release lacks the orders. */
  public Evidence {
    orders = Objects.requireNonNullElse(orders, List.of());
  }

  public Evidence() {
    this(
        new ArrayList<>(),
        new ArrayList<>(),
        new ArrayList<>(),
        new ArrayList<>(),
        new ArrayList<>());
  }

  public QueueBook addQueue(String name) {
    QueueBook book = new QueueBook(name);
    queues.add(book);
    return book;
  }

  public static Evidence read(Path folder) throws IOException {
    return new Gson().fromJson(Files.readString(folder.resolve(FILE)), Evidence.class);
  }

  public void write(Path folder) throws IOException {
    Files.writeString(folder.resolve(FILE), new Gson().toJson(this));
  }
}
