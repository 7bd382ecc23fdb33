package io.quorate.raftqueue.api.rights;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A backend that decides each right of one user who has logged in. Thread-safe. */
public interface Authority {

  /**
   * Whether the user has one right, in RabbitMQ's words.
   *
   * @param resource {@code queue}, {@code exchange} or {@code topic}
   * @param name of a topic: that of its exchange
   * @param permission {@code configure}, {@code write} or {@code read}
   * @param routingKey null unless the resource is a topic
   */
  record Question(
      String vhost, String resource, String name, String permission, @Nullable String routingKey) {}

  /** Whether the user may use a virtual host. Fails with UNAVAILABLE without an answer in time. */
  CompletableFuture<Boolean> mayEnter(String vhost);

  /** Fails with UNAVAILABLE without an answer in time. */
  CompletableFuture<Boolean> permits(Question question);
}
