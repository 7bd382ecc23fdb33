package io.quorate.frontend.core.consuming;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** A consumer of a stream shares its thread with other connections. */
class StreamConsumerTurnsTest {

  private static final int UNPACKED_BYTES = 2 << 20;

  /** Each method returns the value of its name. */
  private static <T> T stub(Class<T> type, Map<String, Object> results) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> results.get(method.getName())));
  }

  /** Only its end shows that a record is missing, and then it is a small raw message. */
  private static ByteString damagedSubBatch() throws Exception {
    ByteString.Output packed = ByteString.newOutput();
    try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
      out.write(ByteBuffer.allocate(UNPACKED_BYTES).putInt(UNPACKED_BYTES - 4).array());
    }
    ByteBuffer header = ByteBuffer.allocate(11).put((byte) 0x90).putShort((short) 2);
    header.putInt(UNPACKED_BYTES).putInt(packed.size());
    return ByteString.copyFrom(header.flip()).concat(packed.toByteString());
  }

  @Test
  void a_turn_ends_when_it_has_unpacked_much() throws Exception {
    BlockBuilder block = new BlockBuilder(Block.Kind.ENTRIES, 0, 0);
    for (int i = 0; i < 3; i++) {
      block.add(damagedSubBatch(), 1, 2, List.of());
    }
    StreamRead read = new StreamRead(List.of(block.build()), StreamCursor.atOffset(6), 0, 6);
    CompletableFuture<StreamCursor> first = completedFuture(StreamCursor.atOffset(0));
    Streams streams = stub(Streams.class, Map.of("resolve", first, "read", completedFuture(read)));
    ConsumerHandle handle = stub(ConsumerHandle.class, Map.of("id", 1L));
    Broker broker =
        stub(Broker.class, Map.of("streams", streams, "consume", completedFuture(handle)));
    EventQueue events = new EventQueue(Runnable::run, () -> {});
    List<Integer> turns = new ArrayList<>();
    StreamConsumer consumer =
        new StreamConsumer(
            broker,
            events,
            new QueueDefinition(new QueueRef(1, 0), "/", "s", true, false, false, null, Map.of()),
            new ConsumerOptions(false, false, 0, 3),
            StreamOptions.DEFAULT,
            deliveries -> turns.add(deliveries.size()),
            () -> {});

    CompletableFuture<ConsumerHandle> started = consumer.start();
    for (int burst = 0; burst < 20; burst++) {
      events.handleAll(
          defect -> {
            throw defect;
          });
    }
    assertThat(started).isCompleted();
    assertThat(turns).containsExactly(1, 1, 1);
  }
}
