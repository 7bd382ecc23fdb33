package io.quorate.admin.cli.client;

import static io.grpc.Status.DEADLINE_EXCEEDED;
import static io.grpc.Status.OK;
import static io.grpc.Status.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.quorate.admin.Credentials;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The order and the time of the attempts. No call uses its channel, so nothing is sent. */
class AdminClientTest {

  private final AdminClient client =
      new AdminClient(
          List.of(
              new Endpoint("127.0.0.1", 1),
              new Endpoint("127.0.0.1", 2),
              new Endpoint("127.0.0.1", 3)),
          Credentials.NONE,
          endpoint -> null,
          endpoint -> null,
          Duration.ofHours(3),
          new Gaps());
  private final List<Integer> askedPorts = new ArrayList<>();

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void aSlowNodeGetsTheTimeThatTheOthersLeaveAndTheNextCall() {
    assertThat(call(UNAVAILABLE, DEADLINE_EXCEEDED, UNAVAILABLE, OK))
        .isGreaterThan(Duration.ofHours(2));
    call(OK);
    assertThat(askedPorts).containsExactly(1, 2, 3, 2, 2);
  }

  @Test
  void aSlowNodeIsAskedOnlyOnceMore() {
    assertThatThrownBy(() -> call(DEADLINE_EXCEEDED, UNAVAILABLE, UNAVAILABLE, DEADLINE_EXCEEDED))
        .hasMessageStartingWith("no node replied: 127.0.0.1:1 no reply within");
    assertThat(askedPorts).containsExactly(1, 2, 3, 1);
  }

  @Test
  void aLongerTimeoutIsAdvisedOnlyIfANodeWasTooSlow() {
    assertThatThrownBy(() -> call(DEADLINE_EXCEEDED, DEADLINE_EXCEEDED, DEADLINE_EXCEEDED))
        .hasMessageContaining("--timeout");
    assertThatThrownBy(() -> call(UNAVAILABLE, UNAVAILABLE, UNAVAILABLE))
        .hasMessageNotContaining("--timeout");
  }

  @Test
  void theNextCallGoesRoundFromTheNodeThatReplied() {
    call(UNAVAILABLE, OK);
    call(UNAVAILABLE, UNAVAILABLE, OK);
    assertThat(askedPorts).containsExactly(1, 2, 2, 3, 1);
  }

  /** Returns the time limit of the attempt that succeeds. */
  private Duration call(Status... outcomes) {
    Iterator<Status> next = List.of(outcomes).iterator();
    return client.stream(
        (channel, ms) -> {
          askedPorts.add(Integer.valueOf(channel.authority().replace("127.0.0.1:", "")));
          Status outcome = next.next();
          if (!outcome.isOk()) {
            throw outcome.asRuntimeException();
          }
          return Duration.ofMillis(ms);
        });
  }
}
