package io.quorate.raftqueue.catalog;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.log.v1.DeletedDefinition;
import io.quorate.raftqueue.api.catalog.SavedDefinitions;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The definitions of deleted queues, exchanges and virtual hosts. The deletion that adds an entry
 * also makes room for it, so a program that deletes all day causes no further entry of the log.
 *
 * <p>A definition is <i>temporary</i> if it was declared after its user had deleted another one
 * that is still here. A temporary one makes way only for those that were declared after its own
 * deletion. So many queues that existed together stay, however young they were.
 */
public final class DefinitionTrash {

  // These bounds decide the replicated state, so other values need a feature level.
  static final int FEW_TEMPORARY = 100;
  static final int MAX_BYTES = 32 << 20;
  private static final int ENTRY_BYTES = 600;

  /** More than one, so that a surplus shrinks again. */
  private static final int DISPLACED_PER_ENTRY = 2;

  private static final Comparator<DeletedDefinition> OLDEST_FIRST =
      Comparator.comparingLong(DeletedDefinition::getNumber);

  /** The user is null for the broker. */
  private record Origin(@Nullable String user, DeletedDefinition.Kind kind) {
    static Origin of(DeletedDefinition entry) {
      return new Origin(
          entry.getDisposal().hasUser() ? entry.getDisposal().getUser() : null, entry.getKind());
    }
  }

  /** The entries of one origin. It has at least one. */
  private static final class Share {
    private final NavigableSet<DeletedDefinition> all = new TreeSet<>(OLDEST_FIRST);
    private final Map<String, NavigableSet<DeletedDefinition>> temporary = new HashMap<>();
    private int temporaryCount;
    private long bytes;

    void add(DeletedDefinition entry) {
      all.add(entry);
      bytes += bytesOf(entry);
      if (entry.getIsTemporary()) {
        temporary.computeIfAbsent(familyOf(entry), same -> new TreeSet<>(OLDEST_FIRST)).add(entry);
        temporaryCount++;
      }
    }

    void remove(DeletedDefinition entry) {
      all.remove(entry);
      bytes -= bytesOf(entry);
      if (entry.getIsTemporary()) {
        temporary.computeIfPresent(
            familyOf(entry), (family, own) -> own.remove(entry) && own.isEmpty() ? null : own);
        temporaryCount--;
      }
    }

    /** The largest family goes first, so that a program spares what its user deletes by hand. */
    DeletedDefinition nextToLeave() {
      return temporary.values().stream()
          .min(
              Comparator.<NavigableSet<DeletedDefinition>>comparingInt(family -> -family.size())
                  .thenComparing(NavigableSet::first, OLDEST_FIRST))
          .orElse(all)
          .first();
    }

    private static String familyOf(DeletedDefinition entry) {
      return NameFamily.of(entry.getVhost() + "/" + entry.getName());
    }
  }

  private final NavigableMap<Long, DeletedDefinition> entries = new TreeMap<>();
  private final Map<Long, DeletedDefinition> byQueueId = new HashMap<>();
  private final Map<Origin, Share> shares = new HashMap<>();
  private long lastNumber;
  private long bytes;

  private static long bytesOf(DeletedDefinition entry) {
    return ENTRY_BYTES + (long) entry.getSerializedSize();
  }

  /** Gives an entry its number, and removes those that have to make way for it. */
  void add(DeletedDefinition.Builder next) {
    Share earlier = shares.get(Origin.of(next.buildPartial()));
    DeletedDefinition entry =
        next.setNumber(++lastNumber)
            .setIsTemporary(
                earlier != null && earlier.all.first().getDeleted() < next.getDeclared())
            .build();
    if (bytesOf(entry) > MAX_BYTES) {
      return;
    }
    Share share = put(entry);
    int surplus = entry.getIsTemporary() ? share.temporaryCount - FEW_TEMPORARY : 0;
    for (int i = 0; i < Math.min(surplus, DISPLACED_PER_ENTRY); i++) {
      DeletedDefinition oldest = share.nextToLeave();
      if (oldest.getDeleted() < entry.getDeclared()) {
        remove(oldest.getNumber());
      }
    }
    while (bytes > MAX_BYTES) {
      remove(largestShare().nextToLeave().getNumber());
    }
  }

  private Share largestShare() {
    return shares.values().stream()
        .min(
            Comparator.<Share>comparingLong(share -> -share.bytes)
                .thenComparing(share -> share.all.first(), OLDEST_FIRST))
        .orElseThrow();
  }

  private Share put(DeletedDefinition entry) {
    entries.put(entry.getNumber(), entry);
    if (entry.getKind() == DeletedDefinition.Kind.QUEUE) {
      byQueueId.put(entry.getDeclared(), entry);
    }
    bytes += bytesOf(entry);
    Share share = shares.computeIfAbsent(Origin.of(entry), same -> new Share());
    share.add(entry);
    return share;
  }

  void remove(long number) {
    DeletedDefinition entry = entries.remove(number);
    if (entry == null) {
      return;
    }
    byQueueId.remove(entry.getDeclared(), entry);
    bytes -= bytesOf(entry);
    shares.computeIfPresent(
        Origin.of(entry),
        (origin, share) -> {
          share.remove(entry);
          return share.all.isEmpty() ? null : share;
        });
  }

  void removeQueue(long queueId) {
    DeletedDefinition entry = byQueueId.get(queueId);
    if (entry != null) {
      remove(entry.getNumber());
    }
  }

  void markRestored(long number, String name) {
    DeletedDefinition entry = entries.get(number);
    if (entry != null) {
      remove(number);
      put(entry.toBuilder().setRestoredAs(name).build());
    }
  }

  /** Takes the state of a snapshot. */
  void restore(long last, List<DeletedDefinition> all) {
    lastNumber = last;
    all.forEach(this::put);
  }

  public @Nullable DeletedDefinition get(long number) {
    return entries.get(number);
  }

  public @Nullable DeletedDefinition ofQueue(long queueId) {
    return byQueueId.get(queueId);
  }

  /** The oldest comes first. */
  public Collection<DeletedDefinition> all() {
    return entries.values();
  }

  long lastNumber() {
    return lastNumber;
  }

  public static SavedDefinitions contentsOf(DeletedDefinition entry) {
    DeletedDefinition.Contents contents;
    try {
      contents = DeletedDefinition.Contents.parseFrom(entry.getContents());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("cannot read deleted definitions: " + e.getMessage(), e);
    }
    return new SavedDefinitions(
        contents.hasVhost() ? DefinitionCodec.decode(contents.getVhost()) : null,
        contents.getExchangesList().stream().map(DefinitionCodec::decode).toList(),
        contents.getQueuesList().stream().map(DefinitionCodec::decode).toList(),
        contents.getBindingsList().stream().map(DefinitionCodec::decode).toList(),
        contents.getPoliciesList().stream().map(DefinitionCodec::decode).toList(),
        contents.getParametersList().stream().map(Parameters::decode).toList(),
        contents.getUsersList().stream().map(DefinitionCodec::decode).toList());
  }
}
