package io.quorate.raftqueue.client;

import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;

/** Of a transaction or a hold, whose parts cannot follow their queues one by one. */
public interface CommitCompletion extends Completion {

  /** In place of an outcome: it has had no effect, since one of its queues moves. */
  void onMoved();

  static void reportMoved(Completion completion) {
    if (completion instanceof CommitCompletion commit) {
      commit.onMoved();
    } else {
      completion.done(Outcome.REJECTED);
    }
  }
}
