package io.quorate.chaos.everything;

import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.everything.Itinerary.Stage;
import io.quorate.chaos.everything.journal.Journal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** Takes scenarios side by side through one migration, since a cluster has only one at a time. */
public final class MigratedScenarios implements AutoCloseable {
  private static final int SCENARIOS_OF_A_SEED = 3;

  private final ExecutorService threads = Executors.newCachedThreadPool(Daemons::thread);
  private final List<MovingClients> all = new ArrayList<>();
  private final Endpoint source;

  /**
   * The scenarios of seed 7 have the seeds from 70 on. For a control, both brokers are the same.
   */
  public MigratedScenarios(
      LongStream seeds,
      RabbitMqSource kind,
      List<Endpoint> from,
      List<Endpoint> to,
      Journal journal) {
    source = from.get(0);
    for (long seed : seeds.toArray()) {
      for (int i = 0; i < SCENARIOS_OF_A_SEED; i++) {
        all.add(new MovingClients(10 * seed + i, kind, from, to, journal));
      }
    }
  }

  /** Fills RabbitMQ, and runs the command that starts the migration while clients publish. */
  public void start(Callable<?> command) throws Exception {
    new Operator("").addPublisher(source);
    play(Stage.BEFORE).join();
    playBeside(Stage.STARTING, command);
  }

  /** Moves the clients while the faults strike. */
  public void move(Callable<?> faults) throws Exception {
    playBeside(Stage.MOVING, faults);
  }

  /** Moves the last clients, and runs the command that finishes the migration. */
  public void finish(Callable<?> command) throws Exception {
    play(Stage.LEAVING).join();
    playBeside(Stage.FINISHING, command);
  }

  /** Consumes what has arrived, so that full queues can take the rest. */
  public void makeRoom() {
    forEach(MovingClients::makeRoom).join();
  }

  public void drain() {
    forEach(MovingClients::drain).join();
  }

  private void playBeside(Stage stage, Callable<?> task) throws Exception {
    CompletableFuture<?> clients = play(stage);
    try {
      task.call();
    } finally {
      clients.join();
    }
  }

  private CompletableFuture<?> play(Stage stage) {
    return forEach(clients -> clients.play(stage, threads));
  }

  private CompletableFuture<?> forEach(Consumer<MovingClients> task) {
    return CompletableFuture.allOf(
        all.stream()
            .map(clients -> CompletableFuture.runAsync(() -> task.accept(clients), threads))
            .toArray(CompletableFuture[]::new));
  }

  @Override
  public void close() {
    forEach(MovingClients::close).join();
    threads.shutdownNow();
  }
}
