package io.quorate.raftqueue.api.rights;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AnswersTest {

  private final List<CompletableFuture<Boolean>> asked = new ArrayList<>();
  private long nowNs;
  private final Answers answers =
      new Answers(
          new Authority() {
            @Override
            public CompletableFuture<Boolean> mayEnter(String vhost) {
              throw new AssertionError();
            }

            @Override
            public CompletableFuture<Boolean> permits(Question question) {
              asked.add(new CompletableFuture<>());
              return last();
            }
          },
          () -> nowNs);

  private CompletableFuture<Boolean> last() {
    return asked.get(asked.size() - 1);
  }

  private boolean mayRead(String queue) {
    return answers.permits(new Authority.Question("/", "queue", queue, "read", null));
  }

  private CompletableFuture<Boolean> assertAsks(String queue) {
    assertThatThrownBy(() -> mayRead(queue)).isInstanceOf(AnswerPendingException.class);
    return last();
  }

  private boolean mayReadInTheEnd(String queue) {
    return AnswerPendingException.repeat(() -> completedFuture(mayRead(queue)), Runnable::run)
        .join();
  }

  @Test
  void aRightOutlastsABackendThatHangsOrFailsButNotItsRefusal() {
    assertAsks("a").complete(true);
    assertThat(mayRead("a")).isTrue();
    nowNs += TimeUnit.MINUTES.toNanos(1);
    assertThat(mayReadInTheEnd("a")).isTrue();
    last().completeExceptionally(new RefusedException(RefusedException.Reason.UNAVAILABLE, "down"));
    assertThat(mayRead("a")).isTrue();
    nowNs += TimeUnit.MINUTES.toNanos(1);
    assertThat(mayReadInTheEnd("a")).isTrue();
    last().complete(false);
    assertThat(mayRead("a")).isFalse();
    assertThat(asked).hasSize(3);
  }

  @Test
  void aRefusalLastsAsLongAsItsStep() {
    assertAsks("a").complete(false);
    CompletableFuture<Boolean> slow = assertAsks("b");
    nowNs += TimeUnit.SECONDS.toNanos(10);
    slow.completeExceptionally(new RefusedException(RefusedException.Reason.UNAVAILABLE, "down"));
    assertThat(mayRead("a")).isFalse();
    assertThatThrownBy(() -> mayRead("b")).isInstanceOf(RefusedException.class);
    nowNs += TimeUnit.SECONDS.toNanos(1);
    assertAsks("a").complete(true);
    assertThat(mayRead("a")).isTrue();
  }

  @Test
  void theAnswersInUseAreKept() {
    assertAsks("used").complete(true);
    for (int i = 0; i < 600; i++) {
      assertAsks("q" + i).complete(true);
      assertThat(mayRead("used")).isTrue();
    }
    assertThat(mayRead("q" + (600 - 3 * Answers.MAX_NAMES))).isTrue();
    assertAsks("q0");
  }
}
