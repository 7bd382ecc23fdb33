package io.quorate.chaos.everything.journal;

/** What an {@link Action} does. Its target is a queue, unless the verb says otherwise. */
public enum Verb {
  /**
   * With {@code rabbitmq}, the virtual host is judged by RabbitMQ's rules. With {@code trashless},
   * its cluster has no trash.
   */
  ADD_VHOST,
  /** With {@code user}, a new administrator of that name does it. */
  DELETE_VHOST,
  /** Sets the pattern {@code write} of the user who publishes. */
  PERMIT,
  /** Limits the virtual host to {@code value} bytes. */
  QUOTA,
  /** The details are the arguments of the queue. */
  DECLARE,
  /** As {@link #DECLARE}, for a queue that is {@code exclusive} or else auto-delete. */
  DECLARE_TEMPORARY,
  DELETE,
  /** The target is an exchange, with a {@code type} and {@code arguments}. */
  DECLARE_EXCHANGE,
  DELETE_EXCHANGE,
  /** Binds the target to the exchange {@code source} with a {@code key}. */
  BIND,
  UNBIND,
  /** The target is a policy, with {@code pattern}, {@code priority} and {@code definition}. */
  SET_POLICY,
  DELETE_POLICY,
  /**
   * Sends {@code count} messages from the number {@code first} on to the target, an exchange, with
   * a {@code key}. The step has the messages that were confirmed and not returned.
   */
  PUBLISH,
  /** The messages of a publish that came back as unroutable. */
  RETURNED,
  /** The messages of a publish that got a nack; with {@code rabbitmq} if that broker sent it. */
  NACKED,
  /**
   * Receives messages, and gives each the {@code answer} ack, reject, requeue, none, or auto for
   * automatic acks. The step has a message once for each delivery.
   */
  TAKE,
  /** Reads all of a stream. */
  READ,
  /** Peeks at the head of a queue. The step has the dead letters that wait there. */
  PEEK_LETTERS,
  /** Peeks at all of a queue. The step has its messages in their order, without dead letters. */
  PEEK,
  PURGE,
  /**
   * Restores the purges and deletions of the target {@code to} a queue, which is always the same
   * for one target, and waits for the end. It counts as refused if an entry has yielded.
   */
  RESTORE,
  /** Drops the purges and deletions of the target from the trash. */
  DROP_TRASH,
  /**
   * Begins to restore one {@code entry} of the target, of any {@code cause}, into the queue that
   * {@link Salvage} names. Only the deliveries from there count.
   */
  SALVAGE,
  /** The trash says that it has given up messages of the target to make room. */
  YIELDED,
  PAUSE,
  RESUME,
  CANCEL_DELAYED,
  /** Like the next two, it acts on {@code all} messages, or else on those of its step. */
  REPAIR_DELETE,
  REPAIR_MOVE,
  REPAIR_RETRY,
  /** The command {@code queue move-messages}. */
  MOVE_MESSAGES,
  MOVE_TO_SHARD,
  /**
   * Sets the shovel that leads from the target {@code to} a queue, or to an exchange without
   * bindings.
   */
  SHOVEL,
  RESTART_SHOVEL,
  DELETE_SHOVEL,
  /** Makes the target the upstream of federated queues. */
  UPSTREAM,
  TRIM,
  WAIT,
  /** A healthy cluster counts messages in the target that no client can get. */
  STRANDED,
  /** All queues were read to their end, or have only stranded messages. */
  DRAINED,
  /** The target is the stage of a migration that begins. It excuses nothing. */
  MIGRATION,
  /** The target is the name of a backup of the cluster. */
  BACKUP
}
