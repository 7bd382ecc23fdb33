package io.quorate.raftqueue.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JoinedCompletionTest {

  private final List<Outcome> told = new ArrayList<>();

  @Test
  void itIsDoneOnceAndAsTheWorst() {
    JoinedCompletion joined = new JoinedCompletion(told::add, 3);
    joined.done(Outcome.ACCEPTED);
    joined.done(Outcome.REJECTED);
    assertThat(told).isEmpty();
    joined.done(Outcome.ACCEPTED);
    assertThat(told).containsExactly(Outcome.REJECTED);
  }

  @Test
  void anUnknownOutcomeIsWorseThanARefusal() {
    JoinedCompletion joined = new JoinedCompletion(told::add, 2);
    joined.done(Outcome.UNKNOWN);
    joined.done(Outcome.REJECTED);
    assertThat(told).containsExactly(Outcome.UNKNOWN);
  }

  @Test
  void oneQueueThatHasTheMessageIsEnough() {
    JoinedCompletion joined = new JoinedCompletion(told::add, 2);
    joined.done(Outcome.ACCEPTED);
    joined.done(Outcome.UNROUTED);
    assertThat(told).containsExactly(Outcome.ACCEPTED);
  }

  @Test
  void noQueueHasTheMessage() {
    JoinedCompletion joined = new JoinedCompletion(told::add, 2);
    joined.done(Outcome.UNROUTED);
    joined.done(Outcome.UNROUTED);
    assertThat(told).containsExactly(Outcome.UNROUTED);
  }
}
