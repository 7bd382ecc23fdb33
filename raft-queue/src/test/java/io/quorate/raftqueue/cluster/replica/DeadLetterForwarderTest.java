package io.quorate.raftqueue.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Drop;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.cluster.peer.ClusterClock;
import io.quorate.raftqueue.queue.DeadLetter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DeadLetterForwarderTest {
  private final CompletableFuture<Void> lease = new CompletableFuture<>();
  private boolean isCurrent;

  @Test
  void lettersThatWaitForTheCatalogKeepTheirOrder() {
    Broker broker =
        proxy(
            Broker.class,
            (self, method, arguments) ->
                method.getName().equals("isCatalogCurrent") ? isCurrent : lease);
    DeadLetterFormat format =
        proxy(
            DeadLetterFormat.class,
            (self, method, arguments) -> {
              throw new AssertionError(method);
            });
    DeadLetterForwarder forwarder =
        new DeadLetterForwarder(
            new LocalCatalog(queue -> {}),
            format,
            new ClusterClock(() -> 0, () -> 0),
            () -> broker);
    List<Long> numbers = LongStream.rangeClosed(1, 2_000).boxed().toList();
    List<Long> handled = new ArrayList<>();
    for (long number : numbers) {
      isCurrent = number < 10 || number > 1_000;
      forwarder.forward(
          new DeadLetter(
              1, number, 1, Drop.Reason.EXPIRED, Message.getDefaultInstance(), null, false),
          fate -> handled.add(number));
    }
    lease.complete(null);
    assertThat(handled).isEqualTo(numbers);
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
