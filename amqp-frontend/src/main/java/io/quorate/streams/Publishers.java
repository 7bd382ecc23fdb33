package io.quorate.streams;

import io.quorate.raftqueue.api.admin.ClientConnections.StreamPublisher;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.FieldReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The publishers of a connection, by the ids that the client has chosen. */
final class Publishers {

  /** Of an entry in Publish: its id and its size. */
  static final int MIN_ENTRY_BYTES = Long.BYTES + Integer.BYTES;

  private final StreamConnection connection;
  private final Map<Integer, Publisher> byId = new TreeMap<>();

  /**
   * The only one with entries that are not appended yet. So the entries of several publishers of
   * one stream stay in the order of the connection.
   */
  private @Nullable Publisher gathering;

  Publishers(StreamConnection connection) {
    this.connection = connection;
  }

  void declare(Request request, int id, String reference, String streamName) {
    connection.owner().access().writeStream(streamName);
    StreamConnection.requireName(reference);
    if (byId.containsKey(id) || (!reference.isEmpty() && isTaken(streamName, reference))) {
      throw new RefusedException(
          RefusedException.Reason.PRECONDITION_FAILED,
          "this connection has a publisher with the id " + id + " or with its reference");
    }
    request.await(
        connection.findStream(streamName),
        stream -> {
          byId.put(id, new Publisher(connection, id, stream, reference));
          connection.context().metrics().addStreamPublishers(1);
          connection.startTicking();
          request.answer(Code.OK);
          connection.onAccessChanged(); // it may have happened while the stream was looked for
        });
  }

  private boolean isTaken(String streamName, String reference) {
    return byId.values().stream()
        .anyMatch(one -> one.reference().equals(reference) && one.isFor(streamName));
  }

  void delete(Request request, int id) {
    Publisher publisher = byId.remove(id);
    if (publisher != null) {
      end(publisher);
    }
    request.answer(publisher == null ? Code.PUBLISHER_DOES_NOT_EXIST : Code.OK);
  }

  void querySequence(Request request, String reference, String streamName) {
    Streams streams = connection.streams();
    request.await(
        connection
            .readableStream(streamName)
            .thenCompose(stream -> streams.lastId(stream.ref(), reference)),
        lastId -> request.accept().int64(lastId).end());
  }

  void publish(FieldReader in, int version) {
    connection.answers().sendHeld();
    int id = in.uint8();
    int count = in.count(MIN_ENTRY_BYTES);
    Publisher publisher = byId.get(id);
    if (publisher == null) {
      refuseAll(id, count, in, version);
      return;
    }
    if (!publisher.equals(gathering)) {
      if (gathering == null) {
        connection.endpoint().requestFlush(this::flush);
      }
      flush();
      gathering = publisher;
    }
    publisher.gather(in, count, version > 1);
  }

  private void refuseAll(int id, int count, FieldReader in, int version) {
    long[] ids = new long[count];
    for (int i = 0; i < count; i++) {
      ids[i] = in.int64();
      if (version > 1) {
        in.optionalText();
      }
      in.skip(in.entrySize());
    }
    connection.answers().send(id, ids, Code.PUBLISHER_DOES_NOT_EXIST);
  }

  /** Appends what the frames of this burst have brought. */
  void flush() {
    Publisher last = gathering;
    if (last != null) {
      gathering = null;
      last.append();
    }
  }

  List<QueueDefinition> streams() {
    return byId.values().stream().map(Publisher::stream).toList();
  }

  List<StreamPublisher> describe() {
    return byId.values().stream().map(Publisher::describe).toList();
  }

  /** Returns whether the stream had any. */
  boolean removeAll(String streamName) {
    List<Publisher> removed = new ArrayList<>(byId.values());
    removed.removeIf(one -> !one.isFor(streamName));
    byId.values().removeAll(removed);
    removed.forEach(this::end);
    return !removed.isEmpty();
  }

  /** The connection ends; what it has sent counts. */
  void close() {
    byId.values().forEach(this::end);
    byId.clear();
  }

  private void end(Publisher publisher) {
    flush();
    publisher.end();
    connection.context().metrics().addStreamPublishers(-1);
  }
}
