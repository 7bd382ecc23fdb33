package io.quorate.raftqueue.queue.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the messages of a {@link MessageStore} with {@link MemoryPages}, loaded or paged. */
public final class StoredMessages {

  /** Reads nothing ahead. */
  public static final ReadOrder ALONE = messages -> () -> -1;

  private StoredMessages() {}

  /** The order of a plain backlog, behind a position. */
  public static ReadOrder after(long position) {
    return messages -> {
      long[] last = {position};
      return () -> last[0] = last[0] < 0 ? -1 : messages.firstFrom(last[0] + 1);
    };
  }

  /** All messages of a queue, in order. */
  public static List<QueuedMessage> of(MessageStore store, QueueMessages queue) {
    List<QueuedMessage> messages = new ArrayList<>();
    for (Chunk chunk : queue.index().all()) {
      Places<Page> places = chunk.resident ? null : chunk.pages.places();
      Map<Page, PageRecord> records = new HashMap<>();
      for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
        messages.add(
            new QueuedMessage(
                chunk.first + slot,
                message(store, chunk, slot, places, records),
                chunk.deliveryCount(slot)));
      }
    }
    long bodyBytes = 0;
    for (QueuedMessage one : messages) {
      long size = one.message().getBody().size();
      bodyBytes += size;
      if (queue.bodySize(one.position()) != size) {
        throw new AssertionError("message " + one.position() + " has a wrong size of its body");
      }
    }
    if (queue.bodyBytes() != bodyBytes || queue.unmeasuredBytes() != 0) {
      throw new AssertionError("the sum of the bodies is not " + bodyBytes);
    }
    return messages;
  }

  private static Message message(
      MessageStore store,
      Chunk chunk,
      int slot,
      @Nullable Places<Page> places,
      Map<Page, PageRecord> records) {
    Message loaded = chunk.message(slot);
    if (loaded != null) {
      return loaded;
    }
    if (chunk.resident) {
      throw new AssertionError("a resident chunk lacks a message");
    }
    Page page = places.page(slot);
    PageRecord record =
        page == null ? null : records.computeIfAbsent(page, same -> peek(store, page.extent()));
    int index = record == null ? -1 : record.getSlotsList().indexOf(places.recordSlot(slot));
    if (record == null || index < 0) {
      throw new AssertionError(
          "message " + (chunk.first + slot) + " is neither in memory nor in a page");
    }
    return record.getMessages(index);
  }

  private static PageRecord peek(MessageStore store, Pages.Extent extent) {
    return ((MemoryPages) store.pages()).peek(extent);
  }

  /** Compares the figures of a store with its chunks. */
  public static void checkFigures(MessageStore store, Collection<QueueMessages> queues) {
    Set<SharedMessage> shared = Collections.newSetFromMap(new IdentityHashMap<>());
    long loaded = 0;
    long saved = 0;
    long paged = 0;
    long chunks = 0;
    for (QueueMessages queue : queues) {
      long evictable = bufferedBytes(queue);
      loaded += evictable;
      saved += evictable;
      for (Chunk chunk : queue.index().all()) {
        chunks++;
        evictable += chunk.resident && !chunk.writing ? chunk.bytes : 0;
        saved += chunk.isSaved() ? chunk.bytes : 0;
        paged += chunk.resident ? 0 : chunk.count();
        for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
          if (chunk.content(slot) instanceof SharedMessage message) {
            shared.add(message);
          } else if (chunk.content(slot) != null) {
            loaded += chunk.size(slot);
          }
        }
      }
      assertThat(queue.evictableBytes()).isEqualTo(evictable);
    }
    loaded += shared.stream().mapToLong(SharedMessage::size).sum();
    assertThat(store.pageableBytes()).isEqualTo(loaded);
    assertThat(store.unwrittenBytes()).isEqualTo(loaded - saved).isNotNegative();
    assertThat(store.pagedMessages()).isEqualTo(paged);
    if (chunks == 0) {
      assertThat(store.residentBytes()).isZero();
      assertThat(store.pagedBytes()).isZero();
    }
  }

  private static long bufferedBytes(QueueMessages queue) {
    long bytes = 0;
    for (long at = queue.firstFrom(0);
        at >= 0 && queue.buffer != null;
        at = queue.firstFrom(at + 1)) {
      bytes += queue.buffer.get(at) == null ? 0 : queue.size(at);
    }
    assertThat(queue.bufferedBytes()).isEqualTo(bytes);
    return bytes;
  }

  /** Checks that exactly the page records of chunks are in use. */
  public static void checkPages(MessageStore store, Collection<QueueMessages> queues) {
    Set<Pages.Extent> pages = Collections.newSetFromMap(new IdentityHashMap<>());
    for (QueueMessages queue : queues) {
      for (Chunk chunk : queue.index().all()) {
        if (chunk.pages != null) {
          pages.addAll(chunk.pages.extents());
        }
      }
    }
    assertThat(((MemoryPages) store.pages()).usedRecords()).isEqualTo(pages.size());
  }
}
