package io.quorate.raftqueue.queue.leader.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.List;
import org.junit.jupiter.api.Test;

class DueMessagesTest {

  private final QueueMessages messages = new MessageStore(new NoPages()).createQueue(1, 1);
  private final DueMessages due = new DueMessages(Column.EXPIRES_AT);

  private long append(long atMs) {
    long position = messages.append(MessageStore.content(Message.getDefaultInstance(), 1));
    messages.setValue(Column.EXPIRES_AT, position, atMs);
    due.add(messages, messages.chunkOf(position), atMs);
    return position;
  }

  @Test
  void findsWhatIsDueAnywhereInTheQueue() {
    for (int i = 0; i < 1_000; i++) {
      append(i % 100 == 50 ? 10 : 20);
    }
    assertThat(due.next()).isEqualTo(10);
    List<Long> taken = due.take(messages, 15, position -> true, 1_000);
    assertThat(taken).hasSize(10).allMatch(position -> position % 100 == 51);
    assertThat(due.next()).isEqualTo(20);
  }

  @Test
  void forgetsChunksThatAreGone() {
    for (int i = 0; i < 20_000; i++) { // a consumer keeps up: each message has a chunk of its own
      messages.remove(append(1_000_000 + i));
      messages.endRemoval();
    }
    long last = append(999);
    assertThat(due.size()).isLessThan(2_000);
    assertThat(due.take(messages, 999, position -> true, 10)).containsExactly(last);
  }
}
