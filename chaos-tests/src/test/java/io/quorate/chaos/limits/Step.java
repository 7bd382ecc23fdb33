package io.quorate.chaos.limits;

import java.io.IOException;

/** Something that a client does. */
@FunctionalInterface
interface Step {
  void run() throws IOException;
}
