package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.catalog.MigrationParameter;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The move from a running RabbitMQ, for administration. A cluster has one migration at a time.
 * Thread-safe; nothing here blocks. Futures fail with {@link RefusedException}.
 */
public interface Migrations {

  /**
   * The component of the parameter that stores the migration, and the kind of its bridges. Users
   * cannot set or read it.
   */
  String COMPONENT = MigrationParameter.NAME;

  /** Reads RabbitMQ and tries its AMQP port. Changes nothing. */
  CompletableFuture<Survey> survey(Source source);

  /** The present migration, or the last one. Null if there never was one. */
  @Nullable State state();

  /**
   * Begins to end the migration. A finish is refused while RabbitMQ has clients, unless forced.
   *
   * @param phase {@link Phase#FINISHING} or {@link Phase#ABORTING}
   */
  CompletableFuture<Void> end(Phase phase, Force force);

  /** What this node does for the migration. */
  Report report();

  /**
   * Where RabbitMQ is.
   *
   * @param urls of the management API, one for each node that is to be tried
   * @param amqpUrls empty for the same hosts, with the port that RabbitMQ names
   * @param acceptsHarm whether the migration starts in spite of {@link Survey#harms}
   * @param amqp10Queues a regular expression for the queues whose messages are of AMQP 1.0, or
   *     empty
   */
  record Source(
      List<String> urls,
      List<String> amqpUrls,
      String user,
      String password,
      boolean acceptsHarm,
      String amqp10Queues) {

    @Override
    public String toString() {
      return String.join(", ", urls);
    }
  }

  /** What a migration would take over. */
  interface Survey {

    /** The file to import: RabbitMQ's export, without the queues that end with their clients. */
    String definitions();

    /** What changes, or cannot cross between the brokers. */
    List<String> warnings();

    /** What would lose or reorder messages, each with what to do. */
    List<String> harms();

    /** Starts the migration, or continues it with these addresses. Call it after the import. */
    CompletableFuture<Void> begin();
  }

  /** What the end of a migration does not wait for. */
  enum Force {
    NONE,
    /** Clients of the broker that is given up. */
    CLIENTS,
    /** Its messages too: they stay where they are. For a broker that will not come back. */
    MESSAGES
  }

  /**
   * What the catalog stores of a migration.
   *
   * @param source the addresses of the management API, without secrets
   * @param losses why messages may be missing that the account could not count
   */
  record State(
      String source,
      Phase phase,
      long startedAtMs,
      List<String> vhosts,
      List<Tally> account,
      List<String> losses) {}

  /**
   * The account of a queue. One without a name sums the queues for which the account has no room.
   *
   * @param taken messages from RabbitMQ, without those that it got back unacknowledged
   * @param stored those of them that this cluster has confirmed
   * @param returned messages of this cluster that RabbitMQ has confirmed
   * @param left messages that RabbitMQ has
   * @param dropped by the queue's own rules in this cluster, without a dead-letter exchange
   */
  record Tally(
      String vhost, String name, long taken, long stored, long returned, long left, long dropped) {
    public Tally plus(Tally other) {
      return new Tally(
          vhost,
          name,
          taken + other.taken,
          stored + other.stored,
          returned + other.returned,
          left + other.left,
          dropped + other.dropped);
    }

    public boolean balances() {
      return taken == stored && left == 0;
    }
  }

  /**
   * The part of one node.
   *
   * @param reading only the node that leads the catalog has one
   * @param crossings of the queues that this node leads
   */
  record Report(@Nullable Reading reading, List<Crossing> crossings, List<String> problems) {}

  /**
   * The figures of RabbitMQ. It renews them every five seconds.
   *
   * @param clients the first of the connections that do not belong to the migration
   */
  record Reading(long atMs, int connections, List<String> clients, List<RemoteQueue> queues) {}

  /**
   * @param isUncounted whether RabbitMQ has not told its messages, as of a queue that is down
   */
  record RemoteQueue(
      String vhost, String name, long messages, int consumers, boolean isUncounted) {}

  /**
   * The bridge of a queue.
   *
   * @param direction {@code pull}, {@code push} or {@code rest}
   * @param moved messages since this node began to lead the queue
   * @param hasGate whether a consumer of the migration makes those of clients wait
   */
  record Crossing(String vhost, String name, String direction, long moved, boolean hasGate) {}
}
