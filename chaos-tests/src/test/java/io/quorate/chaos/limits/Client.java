package io.quorate.chaos.limits;

import java.io.Closeable;
import java.io.IOException;

/** A client of any protocol, for one thread. Another thread may close it. */
interface Client extends Closeable {
  void logIn() throws IOException;

  /** Publishes as fast as the protocol allows, and waits for all confirms. */
  void publish(int count, int size) throws IOException;
}
