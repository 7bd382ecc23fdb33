package io.quorate.raftqueue.queue.leader.consumers;

/** A {@code basic.get} that waits for its reply. */
public record PendingGet(
    FrontendSession frontend, long requestId, long consumer, boolean autoAck) {}
