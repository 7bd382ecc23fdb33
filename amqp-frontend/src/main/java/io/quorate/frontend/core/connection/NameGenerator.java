package io.quorate.frontend.core.connection;

/** Generates unique names: of connections, and of queues and consumers that clients do not name. */
@FunctionalInterface
public interface NameGenerator {

  /** The prefix, followed by text that is unique in the cluster. */
  String next(String prefix);
}
