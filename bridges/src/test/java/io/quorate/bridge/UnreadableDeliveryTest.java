package io.quorate.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.memory.MemoryPool;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No broker at hand delivers a malformed message, so both ends only note their calls. */
class UnreadableDeliveryTest {

  private final List<String> calls = new ArrayList<>();
  private Source.Listener events;
  private boolean countsReturns;
  private long nowMs;

  private <T> T end(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              calls.add(method.getName());
              if (arguments != null && arguments[0] instanceof Source.Listener listener) {
                events = listener;
                listener.onOpen(0, 0);
              } else if (arguments != null && arguments[0] instanceof Destination.Listener to) {
                to.onOpen();
              }
              return switch (method.getName()) {
                case "close" -> CompletableFuture.completedFuture(null);
                case "room" -> 1L;
                case "isConsuming", "isFull" -> false;
                case "countsReturns" -> countsReturns;
                case "keep" -> true;
                case "resting" -> 0;
                default -> null;
              };
            }));
  }

  @ParameterizedTest
  @EnumSource
  void itIsKeptOrRejectedOrStopsTheBridge(BridgeSpec.OnInvalid onInvalid) {
    boolean rejects = onInvalid == BridgeSpec.OnInvalid.REJECT;
    Transfer transfer = open(onInvalid);

    events.onUnreadable(new Parcel(1, Message.getDefaultInstance(), false, null), "malformed");
    transfer.step();

    assertThat(calls).doesNotContain("offer", "ack");
    assertThat(calls.contains("reject")).isEqualTo(rejects);
    assertThat(transfer.ended().isDone()).isEqualTo(onInvalid == BridgeSpec.OnInvalid.STOP);
    assertThat(transfer.reason().contains("malformed")).isEqualTo(!rejects);
  }

  @ParameterizedTest
  @EnumSource
  void aMessageThatIsTooLargeForThisNodeIsNeverRejected(BridgeSpec.OnInvalid onInvalid) {
    Transfer transfer = open(onInvalid);

    events.onTooLarge(new Parcel(1, Message.getDefaultInstance(), false, null), "too large");
    transfer.step();

    assertThat(calls).doesNotContain("offer", "ack", "reject");
    assertThat(transfer.reason()).contains("too large");
  }

  @Test
  void aSourceThatFailsAtAMessageIsTriedOnlyOnceMore() {
    countsReturns = true;
    Transfer transfer = open(BridgeSpec.OnInvalid.KEEP);
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(transfer.ended()).isNotDone();
      events.onUndeliverable("no conversion");
      nowMs += 10_000;
      transfer.step();
      transfer.step();
    }
    assertThat(transfer.ended()).isCompletedWithValue(Work.End.FAILED);
    assertThat(transfer.reason()).contains("no conversion", "delivery limit");
  }

  private Transfer open(BridgeSpec.OnInvalid onInvalid) {
    Duration delay = Duration.ofSeconds(1);
    var options =
        new BridgeSpec.Options(1, delay, delay, false, onInvalid, -1, Duration.ZERO, false);
    Transfer transfer =
        new Transfer(
            options,
            Hooks.NONE,
            new Transfer.Ends(() -> end(Source.class), () -> end(Destination.class), 1),
            new Returns(),
            new HeldMemory(new MemoryPool(0), () -> {}),
            () -> nowMs,
            () -> {});
    transfer.step();
    transfer.step();
    return transfer;
  }
}
