package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.IOException;

/**
 * The definitions of one of the two brokers. Calls block. They throw {@link RefusedException} if
 * the broker refuses, and {@link IOException} if it does not reply.
 */
interface Side {

  /** A change that is made later, or whose refusal is noted. */
  interface Change {
    void make() throws IOException;
  }

  /** For texts. */
  String name();

  /** Of the queue's clients, and its ready messages. */
  record Counts(long ready, int consumers) {
    static final Counts NONE = new Counts(0, 0);
  }

  /** {@link Counts#NONE} for a queue that does not exist. */
  Counts counts(String vhost, String queue) throws IOException;

  /** Unlike {@link #counts}, this question does not keep a queue from expiring. */
  default boolean mayHaveClients(String vhost, String queue) throws IOException {
    return true;
  }

  void declare(String vhost, Topology.Queue queue) throws IOException;

  void declare(ExchangeDefinition exchange) throws IOException;

  void deleteQueue(String vhost, String queue) throws IOException;

  /** Refused if the queue has a consumer. */
  void deleteUnusedQueue(String vhost, String queue) throws IOException;

  void bind(BindingDefinition binding) throws IOException;

  void unbind(BindingDefinition binding) throws IOException;
}
