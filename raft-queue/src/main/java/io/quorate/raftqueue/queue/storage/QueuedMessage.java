package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;

/**
 * A message in one queue.
 *
 * @param position its place in the queue; constant, and never reused
 * @param message as it was published
 * @param deliveryCount how often it was requeued
 * @param freeRequeues so many of these do not count towards the delivery limit. The leader adds
 *     them for a delivery
 */
public record QueuedMessage(long position, Message message, int deliveryCount, int freeRequeues) {

  public QueuedMessage(long position, Message message, int deliveryCount) {
    this(position, message, deliveryCount, 0);
  }
}
