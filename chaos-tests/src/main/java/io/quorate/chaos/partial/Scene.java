package io.quorate.chaos.partial;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.cluster.DelayLine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A cluster with its clients, as a fault sees it. */
final class Scene implements AutoCloseable {

  /** Something that a client or a fault does until it is interrupted. */
  interface Activity {
    void run() throws Exception;
  }

  private final Cluster cluster;
  private final DelayLine delayLine;
  private final ExecutorService threads = Executors.newCachedThreadPool(Daemons::thread);
  private final List<Channel> channels = new CopyOnWriteArrayList<>();
  private final List<Traffic> traffic = new CopyOnWriteArrayList<>();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final List<String> notes = new CopyOnWriteArrayList<>();
  private Activity remedy = () -> {};

  Scene(Cluster cluster, DelayLine delayLine) {
    this.cluster = cluster;
    this.delayLine = delayLine;
  }

  Cluster cluster() {
    return cluster;
  }

  DelayLine delayLine() {
    return delayLine;
  }

  /** Returns a channel on a new connection, which ends with the scene. */
  Channel channel(int node) throws IOException, TimeoutException {
    return channel(Amqp.factory(cluster, node));
  }

  /** As {@link #channel(int)}. */
  Channel channel(ConnectionFactory factory) throws IOException, TimeoutException {
    Channel channel = factory.newConnection().createChannel();
    channels.add(channel);
    return channel;
  }

  /** Declares a queue that a node leads. */
  Traffic.Route queue(int home, String name) throws IOException, TimeoutException {
    Amqp.declare(channel(home), name);
    return new Traffic.Route("", name);
  }

  /** Declares a stream that a node leads. */
  Traffic.Route stream(int home, String name) throws IOException, TimeoutException {
    Amqp.declareStream(channel(home), name);
    return new Traffic.Route("", name, true);
  }

  /** Connects a client whose confirmed messages must all arrive. */
  Traffic connect(int node, Traffic.Route route, boolean isBulk)
      throws IOException, TimeoutException {
    Traffic connected = new Traffic(cluster, node, route, isBulk);
    traffic.add(connected);
    return connected;
  }

  /** Runs an activity until the fault ends. If it fails before, the run is invalid. */
  void start(String name, Activity activity) {
    threads.execute(
        () -> {
          try {
            activity.run();
          } catch (Exception | AssertionError e) {
            if (!threads.isShutdown()) {
              failures.add(name + " failed: " + e);
            }
          }
        });
  }

  /** Sets what the operator does after the fault, if the cluster cannot recover by itself. */
  void remedy(Activity steps) {
    remedy = steps;
  }

  void applyRemedy() throws Exception {
    remedy.run();
  }

  /** Gives each client a new consumer, after a restart of nodes. */
  void consumeAgain() throws IOException, TimeoutException {
    for (Traffic each : traffic) {
      each.stopConsuming();
      each.consume();
    }
  }

  /** Adds a figure to the result. */
  void note(String text) {
    notes.add(text);
  }

  List<String> notes() {
    return List.copyOf(notes);
  }

  /** Ends all activities, and returns why some had failed. */
  List<String> stop() throws InterruptedException {
    threads.shutdownNow();
    threads.awaitTermination(2, TimeUnit.SECONDS); // a publisher may be blocked in its socket
    return new ArrayList<>(failures);
  }

  /** Returns the confirmed messages that do not arrive. */
  int awaitLoss(Duration quiet) {
    return traffic.stream().mapToInt(each -> each.awaitLoss(quiet)).sum();
  }

  @Override
  public void close() {
    threads.shutdownNow();
    traffic.forEach(Traffic::close);
    channels.forEach(channel -> Amqp.abort(channel.getConnection()));
  }
}
