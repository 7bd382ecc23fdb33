package io.quorate.mqtt;

import io.quorate.mqtt.protocol.PacketType;
import io.quorate.mqtt.protocol.PacketWriter;
import io.quorate.mqtt.protocol.Subscribe;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the SUBSCRIBE or the UNSUBSCRIBE packets that a client sends in a row, so that they share
 * their rounds through the catalog's log. Libraries send a packet for each filter.
 */
final class SubscribePackets {

  private static final int MAX_FILTERS = 1_000;

  /** So few filters wait for none of the {@link FilterTurns}. */
  private static final int FEW_FILTERS = 10;

  private final MqttConnection connection;
  private final Subscriber subscriber;
  private PacketType type = PacketType.SUBSCRIBE;
  private List<Subscribe> gathered = new ArrayList<>(0);
  private int filters;
  private @Nullable CompletableFuture<Boolean> turnEnded;

  /** Handles the packet that has ended the row, once the row is answered. */
  private @Nullable Runnable deferred;

  SubscribePackets(MqttConnection connection, Subscriber subscriber) {
    this.connection = connection;
    this.subscriber = subscriber;
  }

  void add(PacketType kind, Subscribe packet) {
    type = kind;
    gathered.add(packet);
    filters += packet.requests().size();
    if (filters >= MAX_FILTERS) {
      flush();
    } else {
      connection.requestFlush();
    }
  }

  /** Whether a packet has to wait for the gathered ones. Then {@link #resume} passes it again. */
  boolean defer(PacketType next, int flags, ByteBuffer body) {
    if (gathered.isEmpty() || next == type) {
      return false;
    }
    flush();
    if (!connection.endpoint().isWaiting()) {
      return false;
    }
    ByteBuffer copy = ByteBuffer.allocate(body.remaining()).put(body).flip();
    deferred = () -> connection.onPacket(next, flags, copy);
    return true;
  }

  boolean hasDeferred() {
    return deferred != null;
  }

  void resume() {
    Runnable packet = deferred;
    if (packet != null && !connection.endpoint().isWaiting()) {
      deferred = null;
      packet.run();
    }
  }

  void flush() {
    if (gathered.isEmpty() || !connection.endpoint().isOpen()) {
      return;
    }

    List<Subscribe> packets = gathered;
    ByteBuffer results = ByteBuffer.allocate(filters);
    gathered = new ArrayList<>(0);
    filters = 0;
    goOn(new Row(type, packets, results));
  }

  /** The connection has ended, or has used its turn. */
  void endTurn() {
    if (turnEnded != null) {
      turnEnded.complete(true);
      turnEnded = null;
    }
  }

  private void goOn(Row row) {
    int count = Math.min(row.results().remaining(), FilterTurns.MAX_FILTERS);
    if (count == 0) {
      answer(row);
    } else if (count <= FEW_FILTERS) {
      change(row, count);
    } else {
      CompletableFuture<Boolean> ended = new CompletableFuture<>();
      turnEnded = ended;
      // Refused filters end their turn at once, and a chain of such turns must not keep the thread.
      CompletableFuture<Boolean> afterInput = new CompletableFuture<>();
      connection
          .events()
          .post(
              connection.node().filterTurns().await(count, ended),
              (begun, error) ->
                  connection.events().postAfterInput(() -> afterInput.complete(true)));
      connection.await(afterInput, begun -> change(row, count));
    }
  }

  private void change(Row row, int count) {
    Consumer<List<Integer>> then =
        results -> {
          endTurn();
          results.forEach(result -> row.results().put(result.byteValue()));
          goOn(row);
        };
    if (row.type() == PacketType.SUBSCRIBE) {
      subscriber.subscribe(row.next(count), then);
    } else {
      subscriber.unsubscribe(row.next(count), then);
    }
  }

  private void answer(Row row) {
    int from = 0;
    for (Subscribe packet : row.packets()) {
      int count = packet.requests().size();
      PacketWriter.results(
          connection.socket().writer(count + PacketWriter.OVERHEAD),
          connection.isVersion5(),
          row.type() == PacketType.SUBSCRIBE ? PacketType.SUBACK : PacketType.UNSUBACK,
          packet.packetId(),
          row.results().slice(from, count));
      from += count;
    }
  }

  /**
   * Packets that are answered together.
   *
   * @param results an octet for each filter; its position is the first filter that is not handled
   */
  private record Row(PacketType type, List<Subscribe> packets, ByteBuffer results) {
    /** The parts of the packets that have the next filters. */
    List<Subscribe> next(int count) {
      List<Subscribe> parts = new ArrayList<>();
      int offset = results.position();
      for (Subscribe packet : packets) {
        int from = Math.max(0, offset);
        int to = Math.min(packet.requests().size(), offset + count);
        if (from < to) {
          parts.add(
              new Subscribe(
                  packet.packetId(), packet.identifier(), packet.requests().subList(from, to)));
        }
        offset -= packet.requests().size();
      }
      return parts;
    }
  }
}
