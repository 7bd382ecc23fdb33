package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** What a client learns while it performs one action. It becomes a step of the journal. */
final class Attempt {
  final Action action;
  final Endpoint node;
  final List<Integer> messages = new ArrayList<>();
  final List<Integer> returned = new ArrayList<>();
  final List<Integer> nacked = new ArrayList<>();

  Attempt(Action action, Endpoint node) {
    this.action = action;
    this.node = node;
  }

  /** The broker has answered that it does not do it. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String reason) {
      super(reason);
    }
  }
}
