package io.quorate.raftqueue.queue.storage;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides what the {@link PageCompactor} has to move so that no page file has a message that was
 * removed before the erasure began. For one thread.
 *
 * <p>A page is <em>stale</em> if its record has a message that no chunk uses. The chunks of stale
 * pages are written again first. Only then are the files with unused bytes emptied, because that
 * copies their records as they are.
 */
final class PageErasure {

  private enum Phase {
    BEGUN,
    SURVEY,
    PAGES,
    FILES,
    ENDED
  }

  /** The slots that a chunk had when the survey began. */
  private record Use(ChunkPages pages, BitSet slots) {}

  /** Keeps a burst short. */
  private static final int USES_PER_STEP = 1_000;

  /** After so many steps without progress, the rest is taken for damaged. */
  private static final int MAX_FAILURES = 3;

  private final Collection<QueueMessages> queues;
  private final Pages pages;
  private final Deque<Use> uses = new ArrayDeque<>();
  private final Map<Page, BitSet> usedSlots = new HashMap<>();
  private final Set<Page> stale = new HashSet<>();

  private Phase phase = Phase.BEGUN;
  private boolean isComplete = true;
  private int remaining = Integer.MAX_VALUE;
  private int failures;

  private Pages.Room room = new Pages.Room(0, 0, false, 0);
  private long leftBytes;
  private boolean needsRoom = true;

  // A step waits until the disk has done all that the last one has caused.
  private boolean isAwaitingDisk;
  private boolean isStepDue;

  PageErasure(Collection<QueueMessages> queues, Pages pages) {
    this.queues = queues;
    this.pages = pages;
  }

  MessageStore.Erasure progress() {
    if (phase != Phase.ENDED) {
      return MessageStore.Erasure.UNFINISHED;
    }
    return isComplete ? MessageStore.Erasure.COMPLETE : MessageStore.Erasure.INCOMPLETE;
  }

  /** It goes on until it has used up this room. */
  void allow(Pages.Room granted) {
    room = granted;
    leftBytes = granted.bytes();
    needsRoom = false;
  }

  boolean isWorking() {
    return phase != Phase.ENDED && !needsRoom;
  }

  boolean hasStalePage(Chunk chunk) {
    return chunk.pages != null && chunk.pages.all().stream().anyMatch(stale::contains);
  }

  /** The compactor has nothing left to begin. */
  void awaitDisk() {
    if (isWorking() && !isAwaitingDisk && !isStepDue) {
      isAwaitingDisk = true;
      pages.write(
          List.of(),
          none -> {
            isAwaitingDisk = false;
            isStepDue = true;
          });
    }
  }

  /**
   * Takes the next step if one is due.
   *
   * @param rewrites gets the chunks that are to be written again
   */
  void step(Collection<ChunkKey> rewrites) {
    if (!isStepDue || !isWorking()) {
      return;
    }
    isStepDue = false;
    switch (phase) {
      case BEGUN -> beginSurvey();
      case SURVEY -> survey();
      case PAGES -> choosePages(rewrites);
      case FILES -> chooseFiles();
      case ENDED -> {}
    }
  }

  private List<Chunk> writtenChunks() {
    return queues.stream()
        .flatMap(queue -> queue.index().all().stream())
        .filter(chunk -> chunk.pages != null)
        .toList();
  }

  private void beginSurvey() {
    for (Chunk chunk : writtenChunks()) {
      ChunkPages own = chunk.written();
      List<Page> all = own.all();
      if (all.size() != 1
          || all.get(0).messages != chunk.count()) { // else it uses the whole record
        uses.add(new Use(own, BitSet.valueOf(chunk.live())));
      } else if (all.get(0).references() > 1) {
        usedSlots.computeIfAbsent(all.get(0), page -> new BitSet()).set(0, Chunk.SIZE);
      }
    }
    phase = Phase.SURVEY;
  }

  private void survey() {
    for (int left = USES_PER_STEP; left > 0 && !uses.isEmpty(); left--) {
      Use use = uses.remove();
      Places<Page> places = use.pages().places();
      use.pages().all().forEach(page -> usedSlots.computeIfAbsent(page, any -> new BitSet()));
      use.slots().stream()
          .forEach(
              slot -> {
                BitSet used = usedSlots.get(places.page(slot));
                if (used != null) {
                  used.set(places.recordSlot(slot));
                }
              });
    }
    if (uses.isEmpty()) {
      usedSlots.forEach(
          (page, used) -> {
            if (page.messages == 0 || used.cardinality() < page.messages) {
              stale.add(page);
            }
          });
      usedSlots.clear();
      phase = Phase.PAGES;
    }
  }

  /** It looks again after each step, because messages move to the trash with their pages. */
  private void choosePages(Collection<ChunkKey> rewrites) {
    List<Chunk> chunks = new ArrayList<>(stale.isEmpty() ? List.of() : writtenChunks());
    chunks.removeIf(chunk -> !hasStalePage(chunk));
    if (isOver(chunks.size())) {
      stale.clear();
      pages.markFilesWithUnusedBytes();
      phase = Phase.FILES;
      return;
    }
    needsRoom = leftBytes <= 0 && room.bytes() > 0;
    for (Chunk chunk : chunks) {
      if (leftBytes > 0 && !chunk.damaged) {
        leftBytes -= chunk.bytes;
        rewrites.add(new ChunkKey(chunk.queue, chunk.first));
      }
    }
  }

  private void chooseFiles() {
    if (isOver(pages.markedFiles())) {
      phase = Phase.ENDED;
      return;
    }
    long bytes =
        pages.planCompaction(
            new Pages.Room(
                Math.max(0, leftBytes), room.freeBytes(), room.isScarce(), room.nowNanos()));
    needsRoom = !pages.isCompacting() && leftBytes < room.bytes();
    leftBytes -= bytes;
  }

  /** Whether the present phase ends, when so many chunks or files remain. */
  private boolean isOver(int count) {
    failures = count < remaining ? 0 : failures + 1;
    remaining = count;
    if (count > 0 && failures < MAX_FAILURES) {
      return false;
    }
    isComplete &= count == 0;
    remaining = Integer.MAX_VALUE;
    return true;
  }
}
