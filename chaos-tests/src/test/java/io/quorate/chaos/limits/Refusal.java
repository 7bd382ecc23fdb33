package io.quorate.chaos.limits;

import java.io.IOException;

/** The node has said no, in the way of the protocol. */
final class Refusal extends IOException {
  private static final long serialVersionUID = 1;

  Refusal(Object answer) {
    super(String.valueOf(answer));
  }
}
