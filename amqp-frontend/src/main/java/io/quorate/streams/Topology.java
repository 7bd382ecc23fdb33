package io.quorate.streams;

import io.quorate.frontend.wire.OctetText;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.SuperStreams;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.FrameWriter;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The requests that create, find and delete streams and super streams. */
final class Topology {

  /** The arguments of a stream, without their {@code x-}. RabbitMQ ignores all others. */
  private static final Set<String> NUMBERS =
      Set.of(
          "max-length-bytes",
          "stream-max-segment-size-bytes",
          "stream-filter-size-bytes",
          "initial-cluster-size");

  private static final Set<String> TEXTS = Set.of("max-age", "queue-leader-locator");

  /** As in AMQP 0-9-1, whose clients must be able to name the stream. */
  private static final int MAX_NAME_BYTES = 255;

  private static final int NO_BROKER = 0xffff;

  private final StreamConnection connection;

  Topology(StreamConnection connection) {
    this.connection = connection;
  }

  private Broker broker() {
    return connection.context().broker();
  }

  // ---- streams

  void create(Request request, String name, Map<String, String> arguments) {
    NewQueue stream = new NewQueue(validName(name), true, false, false, translate(arguments));
    request.await(
        connection.queues().declare(stream),
        declared -> request.answer(declared.isNew() ? Code.OK : Code.STREAM_ALREADY_EXISTS));
  }

  private static String validName(String given) {
    String name = given.replace("\n", "").replace("\r", "");
    if (name.isEmpty()
        || name.startsWith("amq.")
        || !OctetText.isUtf8(name)
        || OctetText.encode(name).length > MAX_NAME_BYTES) {
      throw new RefusedException(
          RefusedException.Reason.PRECONDITION_FAILED,
          "invalid name: expected 1 to 255 bytes of UTF-8 that do not begin with 'amq.'");
    }
    return name;
  }

  private static Map<String, Object> translate(Map<String, String> given) {
    Map<String, Object> arguments = new LinkedHashMap<>(Map.of("x-queue-type", "stream"));
    given.forEach(
        (key, value) -> {
          if (TEXTS.contains(key)) {
            arguments.put("x-" + key, value);
          } else if (NUMBERS.contains(key)) {
            arguments.put("x-" + key, number(key, value));
          }
        });
    return arguments;
  }

  private static long number(String key, String value) {
    try {
      return Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw new RefusedException(
          RefusedException.Reason.PRECONDITION_FAILED, "invalid " + key + ": expected a number");
    }
  }

  void delete(Request request, String name) {
    connection.owner().access().deleteQueue(name);
    Broker broker = broker();
    request.await(
        connection
            .findStream(name)
            .thenCompose(
                stream ->
                    VhostOperations.delete(
                        broker, stream, DeleteCondition.NONE, connection.owner().name())),
        records -> onDeleted(request));
  }

  private void onDeleted(Request request) {
    request.answer(Code.OK);
    connection.dropDeletedStreams();
  }

  /** Names one broker as the leader of all streams: see {@link Address}. */
  void metadata(Request request, List<String> asked) {
    Set<String> names = new LinkedHashSet<>(asked);
    if (names.stream().allMatch(name -> connection.knownStream(name) != null)) {
      answerMetadata(request, names, Code.STREAM_DOES_NOT_EXIST);
      return;
    }
    // a client gives up a stream that does not exist, but waits for one that is not available
    request.await(
        broker()
            .refreshCatalog()
            .handle(
                (done, error) ->
                    error == null ? Code.STREAM_DOES_NOT_EXIST : Code.STREAM_NOT_AVAILABLE),
        ofUnknown -> answerMetadata(request, names, ofUnknown));
  }

  private void answerMetadata(Request request, Set<String> names, Code ofUnknown) {
    Address address = connection.terms().address();
    FrameWriter out = request.begin();
    out.int32(1).uint16(0).text(address.host()).int32(address.port());
    out.int32(names.size());
    for (String name : names) {
      if (connection.knownStream(name) == null) {
        out.text(name).code(ofUnknown).uint16(NO_BROKER).int32(0);
      } else {
        // also as a replica, for consumers that insist on one
        out.text(name).code(Code.OK).uint16(0).int32(1).uint16(0);
      }
    }
    out.end();
  }

  // ---- super streams

  private SuperStreams superStreams() {
    return new SuperStreams(broker(), connection.owner().access(), connection.owner().vhost());
  }

  void createSuperStream(
      Request request,
      String name,
      List<String> partitions,
      List<String> keys,
      Map<String, String> arguments) {
    List<String> streams = partitions.stream().map(Topology::validName).toList();
    request.await(
        superStreams().create(validName(name), streams, keys, translate(arguments)),
        isNew -> request.answer(isNew ? Code.OK : Code.STREAM_ALREADY_EXISTS));
  }

  void deleteSuperStream(Request request, String name) {
    request.await(superStreams().delete(name), partitions -> onDeleted(request));
  }

  void route(Request request, String key, String superStream) {
    answerStreams(request, superStreams().route(superStream, key));
  }

  void partitions(Request request, String superStream) {
    answerStreams(request, superStreams().partitions(superStream));
  }

  private static void answerStreams(Request request, CompletableFuture<List<String>> streams) {
    request.await(streams, names -> request.accept().texts(names).end());
  }
}
