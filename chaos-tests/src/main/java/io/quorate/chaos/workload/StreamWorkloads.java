package io.quorate.chaos.workload;

import static io.quorate.chaos.workload.Workload.acking;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.workload.PublishPlan.Timer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The clients of the workloads with streams. */
final class StreamWorkloads {

  /** Some seconds of records, so that a node which was away finds its segments deleted. */
  private static final long RETAINED_BYTES = 200_000;

  private StreamWorkloads() {}

  static void addStreamClients(Workload workload) throws IOException {
    List<String> streams = declare(workload, "stream");
    streams.add(workload.declareStream("short", workload.nodes().get(0), RETAINED_BYTES));
    List<String> queues = workload.declareQueues("beside");
    double rate = workload.ratePerNode();
    List<MqttPublisher.Topic> topics = new ArrayList<>();
    for (String stream : streams) {
      workload.define(
          workload.nodes().get(0), channel -> channel.raw().queueBind(stream, "amq.topic", stream));
      topics.add(new MqttPublisher.Topic(stream, stream));
      int node = workload.nodes().get(topics.size() % workload.nodes().size());
      workload.addUser(
          "native", node, identity -> new NativeStreamClient(identity, stream, rate / 8));
      workload.addUser(
          "amqp10", node, identity -> new Amqp10StreamClient(identity, stream, rate / 20));
    }
    workload.record(Event.unrecorded("acked")); // the broker keeps MQTT's packet ids in messages
    workload.addUser(
        "mqtt",
        workload.nodes().get(0),
        identity -> new MqttPublisher(identity, rate / 10, topics));
    for (int node : workload.nodes()) {
      workload.publish(node, rate / 8, streams);
      workload.publish(node, PublishPlan.toQueues(streams, rate / 8).numbered(Timer.NONE));
      for (String stream : streams) {
        workload.addConsumer("reader", node, identity -> new StreamReader(identity, stream));
      }
      workload.publish(node, rate / 10, queues);
      workload.consume(node, acking(queues));
    }
  }

  static void addPipelineClients(Workload workload) throws IOException {
    List<String> inputs = declare(workload, "input");
    List<String> outputs = declare(workload, "output");
    List<String> queues = workload.declareQueues("results");
    List<String> results = new ArrayList<>(outputs);
    results.addAll(queues);
    for (int node : workload.nodes()) {
      workload.publish(node, workload.ratePerNode() / 4, inputs);
      for (String input : inputs) {
        workload.process(node, input, results);
      }
      String output = "output-" + workload.nodeAfter(node);
      workload.addConsumer("reader", node, identity -> new StreamReader(identity, output));
      workload.publish(node, workload.ratePerNode() / 10, queues);
      workload.consume(node, acking(queues));
    }
  }

  /** One at each node, without a limit. */
  private static List<String> declare(Workload workload, String prefix) throws IOException {
    List<String> streams = new ArrayList<>();
    for (int node : workload.nodes()) {
      streams.add(workload.declareStream(prefix + "-" + node, node, 0));
    }
    return streams;
  }
}
