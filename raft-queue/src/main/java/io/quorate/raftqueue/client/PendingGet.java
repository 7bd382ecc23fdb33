package io.quorate.raftqueue.client;

import io.quorate.link.v1.Reply;
import java.util.concurrent.CompletableFuture;

/** The reply to a get. It follows its request to another shard, and so does its timeout. */
final class PendingGet extends CompletableFuture<Reply> {
  /** See {@link io.quorate.raftqueue.api.message.GetResult#timeout}. */
  final CompletableFuture<Long> timeout = new CompletableFuture<>();
}
