package io.quorate.raftqueue.queue;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.RefusedOperation;
import io.quorate.log.v1.RequestResult;
import io.quorate.log.v1.SessionRecord;
import io.quorate.log.v1.StreamRecord;
import io.quorate.message.v1.Annotation;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import io.quorate.raftqueue.queue.storage.StoredMessages;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Everything a {@link ShardState} holds, as values that can be compared and printed.
 *
 * @param sessions by node
 * @param queues by id
 * @param bytes of all messages
 * @param ledger the counts that are not 0
 * @param digest what all this amounts to
 */
public record ShardDump(
    SortedMap<Integer, SessionDump> sessions,
    SortedMap<Long, QueueDump> queues,
    long bytes,
    Map<String, Long> ledger,
    long digest) {

  /** How far a frontend's stream of operations has come. */
  public record SessionDump(
      long incarnation, long lastSequence, List<Long> refused, Map<Long, Long> results) {}

  /** One queue with its messages in order of position. */
  public record QueueDump(
      long nextPosition,
      long watermark,
      boolean hadConsumer,
      boolean closed,
      boolean paused,
      long count,
      long bytes,
      List<Long> dropped,
      List<MessageDump> messages,
      StreamRecord stream) {}

  /** One message. */
  public record MessageDump(
      long position,
      int deliveryCount,
      List<Long> values,
      Message body,
      List<Annotation> annotations) {}

  /** What the state holds now. */
  public static ShardDump of(ShardState state) {
    assertThat(state.keyedMessages().bytes())
        .as("the count of keys, which is kept beside the state")
        .isEqualTo(state.queues().stream().mapToLong(ShardDump::keyBytesOf).sum());
    SortedMap<Integer, SessionDump> sessions = new TreeMap<>();
    for (SessionRecord session : state.captureSessions()) {
      sessions.put(
          session.getSession().getNode(),
          new SessionDump(
              session.getSession().getIncarnation(),
              session.getLastSequence(),
              session.getRefusedList().stream().map(RefusedOperation::getSequence).toList(),
              session.getResultsList().stream()
                  .collect(toMap(RequestResult::getId, RequestResult::getMessages))));
    }
    SortedMap<Long, QueueDump> queues = new TreeMap<>();
    for (QueueState queue : state.queues()) {
      List<MessageDump> messages = new ArrayList<>();
      for (QueuedMessage message : StoredMessages.of(state.store(), queue.messages())) {
        messages.add(
            new MessageDump(
                message.position(),
                message.deliveryCount(),
                Arrays.stream(Column.values())
                    .map(column -> queue.messages().value(column, message.position()))
                    .toList(),
                message.message(),
                queue.annotations().of(message.position())));
      }
      queues.put(
          queue.id(),
          new QueueDump(
              queue.messages().nextPosition(),
              queue.deliveryWatermark(),
              queue.hadConsumer(),
              queue.closed(),
              queue.isPaused(),
              queue.messages().count(),
              queue.messages().bytes(),
              queue.toRecord().getDroppedList(),
              messages,
              queue.toRecord().getStream()));
    }
    return new ShardDump(
        sessions, queues, state.store().bytes(), state.ledger().toRecord(), state.digest());
  }

  private static long keyBytesOf(QueueState queue) {
    Set<Long> tenants = new HashSet<>();
    long keys = 0;
    QueueMessages messages = queue.messages();
    for (long at = messages.firstFrom(0); at >= 0; at = messages.firstFrom(at + 1)) {
      keys += messages.value(Column.KEY, at) == 0 ? 0 : 1;
      keys += messages.value(Column.DELAY_KEY, at) == 0 ? 0 : 1;
      if (messages.value(Column.TENANT, at) != 0 && !messages.isDeadLetter(at)) {
        keys++;
        tenants.add(messages.value(Column.TENANT, at));
      }
    }
    return KeyedMessages.KEY_BYTES * keys + (long) KeyedMessages.TENANT_BYTES * tenants.size();
  }
}
