package io.quorate.chaos.limits;

import static io.quorate.chaos.limits.Protocol.AMQP_091;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Daemons;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * One load in one protocol from a number of clients, each on its own thread.
 *
 * <p>A thousand clients at their limits can have gigabytes to send. So the cell is <em>cut</em>
 * when its time is over, or when the node has confirmed as many bytes as its heap has. The node
 * must still be answering then.
 *
 * <p>Many clients together may reach another limit, so the node may refuse some. It must serve a
 * single client, which shows that the load is valid.
 */
final class Cell<C extends Client> {
  interface Task<C> {
    void run(C client) throws IOException;
  }

  private static final Duration TIME =
      Duration.ofSeconds(Long.getLong("quorate.limits.seconds", 15));

  /** Longer than a node waits for a client that holds memory and stalls. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(20);

  private static final Duration HANG = TIME.plusSeconds(90);
  private static final int CONCURRENT_LOGINS = 30;

  final Load<C> load;
  final Row row;
  final Protocol<? extends C> protocol;
  final int count;

  private final Queue<Client> open = new ConcurrentLinkedQueue<>();
  private final Queue<C> clients = new ConcurrentLinkedQueue<>();
  private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();
  private final Queue<String> refusals = new ConcurrentLinkedQueue<>();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private Site site;
  private volatile boolean isConnected;
  private volatile boolean isRefusalExpected;
  private volatile boolean hasEnded;
  private volatile long cutNanos;
  private boolean isCut;

  Cell(Load<C> load, Row row, Protocol<? extends C> protocol, int count) {
    this.load = load;
    this.row = row;
    this.protocol = protocol;
    this.count = count;
  }

  String name() {
    return load.name() + "/" + protocol.name() + "/" + count;
  }

  /** Runs the load and closes its clients. Returns what went wrong. */
  List<String> run(Site where) throws IOException {
    site = where;
    cutNanos = System.nanoTime() + HANG.toNanos();
    Thread script = start(() -> load.script().run(this), failures);
    while (script.isAlive() && failures.isEmpty() && !isCut) {
      Await.pause(Duration.ofMillis(10));
      if (System.nanoTime() > cutNanos || site.ledger().confirmedBytes.get() > Stage.HEAP) {
        Duration silence = site.ledger().silence();
        isCut = silence.toSeconds() == 0;
        if (!isConnected) {
          failures.add("the load did not begin within " + HANG);
        } else if (silence.compareTo(MAX_SILENCE) > 0) {
          failures.add("no client got an answer for " + MAX_SILENCE);
        }
      }
    }
    end();
    if (count == 1 && !isRefusalExpected) {
      refusals.forEach(refusal -> failures.add("refused below the limit: " + refusal));
    }
    return failures.stream().distinct().limit(3).toList();
  }

  private void end() throws IOException {
    hasEnded = true;
    for (Client client = open.poll(); client != null; client = open.poll()) {
      client.close();
    }
    Await.until("the clients have ended", HANG, () -> threads.stream().noneMatch(Thread::isAlive));
    threads.clear();
    clients.clear();
  }

  /** How far the clients came. */
  String summary() {
    Ledger ledger = site.ledger();
    return "%s, %s confirmed, %s delivered%s"
        .formatted(
            isCut ? "cut" : "ended",
            ledger.confirmed,
            ledger.deliveries,
            refusals.isEmpty()
                ? ""
                : ", %d refused (%.200s)".formatted(refusals.size(), refusals.peek()));
  }

  private Thread start(Step step, Queue<String> refused) {
    Thread thread =
        Daemons.thread(
            () -> {
              try {
                step.run();
              } catch (IOException | RuntimeException | AssertionError | OutOfMemoryError e) {
                if (!hasEnded) {
                  if (e instanceof Refusal) {
                    site.ledger().onAnswer();
                    refused.add(e.getMessage());
                  } else {
                    failures.add(e.toString());
                  }
                }
              }
            });
    threads.add(thread);
    thread.start();
    return thread;
  }

  // ---- for loads

  Site site() {
    return site;
  }

  /** Just below a limit of bytes, with room for what a protocol adds. */
  static int below(int bytes) {
    return bytes - Math.min(4096, bytes / 50);
  }

  /** Each client's part of a limit that all share. */
  int share(int limit) {
    return Math.max(1, limit / count);
  }

  /** Even one client reaches another limit of so small a node first. */
  void expectRefusals() {
    isRefusalExpected = true;
  }

  /** Lets the cell last longer than others. */
  void prolong(Duration time) {
    cutNanos += time.toNanos();
  }

  /** One more connection in the protocol of the cell, which has not logged in. */
  C connect(Site where) throws IOException {
    return keep(protocol.connector().connect(where));
  }

  /** A client that prepares or feeds the queues. */
  Amqp091Client assistant() throws IOException {
    return assistant(site);
  }

  Amqp091Client assistant(Site where) throws IOException {
    return keep(AMQP_091.open(where));
  }

  private <T extends Client> T keep(T client) throws IOException {
    open.add(client);
    if (hasEnded) {
      client.close();
    }
    return client;
  }

  /** Connects the clients, with another login than the usual one. The time begins after that. */
  void connectAll(Site where, Task<C> login) {
    AtomicInteger left = new AtomicInteger(count);
    Step logins =
        () -> {
          while (left.getAndDecrement() > 0) {
            C client = connect(where);
            login.run(client);
            clients.add(client);
          }
        };
    join(Stream.generate(() -> start(logins, failures)).limit(CONCURRENT_LOGINS).toList());
    isConnected = true;
    cutNanos = System.nanoTime() + TIME.toNanos();
  }

  /** All clients that were not refused so far do this at once. Returns when they are done. */
  void atOnce(Task<C> task) {
    join(inBackground(task));
  }

  /** As {@link #atOnce}, without waiting. */
  List<Thread> inBackground(Task<C> task) {
    if (!isConnected) {
      connectAll(
          site,
          client -> {
            if (client instanceof MessagingClient) {
              client.logIn();
            }
          });
    }
    Semaphore go = new Semaphore(0);
    List<Thread> started = new ArrayList<>();
    for (C client : clients) {
      started.add(
          start(
              () -> {
                go.acquireUninterruptibly();
                try {
                  task.run(client);
                } catch (Refusal e) {
                  clients.remove(client);
                  client.close();
                  throw e;
                }
              },
              refusals));
    }
    go.release(started.size());
    return started;
  }

  /** Waits for a condition, or for the end of the cell. */
  void await(BooleanSupplier condition) {
    while (!hasEnded && !condition.getAsBoolean()) {
      Await.pause(Duration.ofMillis(10));
    }
  }

  void join(List<Thread> running) {
    running.forEach(thread -> await(() -> !thread.isAlive()));
  }

  /** Each client publishes a small message, which shows that it is still served. */
  void publishOneEach() {
    atOnce(client -> client.publish(1, 100));
  }

  /** Each client publishes so many bytes, in messages of at most this size. */
  void publishEach(int bytes, int maxSize) {
    int messages = (bytes + maxSize - 1) / maxSize;
    atOnce(client -> client.publish(messages, bytes / messages));
  }
}
