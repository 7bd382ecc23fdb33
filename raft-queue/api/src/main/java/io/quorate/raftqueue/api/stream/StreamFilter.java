package io.quorate.raftqueue.api.stream;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;

/**
 * The filter values that a reader wants. Whole blocks pass, so a reader also gets records with
 * other values.
 *
 * @param hashes of the values; among them {@link #UNFILTERED} if records without a value are wanted
 *     too. Empty: all records are wanted
 */
public record StreamFilter(Set<Integer> hashes) {
  /** Stands for a record without a filter value. No value has this hash. */
  public static final int UNFILTERED = 0;

  public static final StreamFilter ALL = new StreamFilter(Set.of());

  /** Not {@code Set.copyOf}, whose look-ups pass all hashes that collide. */
  public StreamFilter {
    hashes = Collections.unmodifiableSet(new HashSet<>(hashes));
  }

  /** Without values all records are wanted. */
  public static StreamFilter of(Collection<String> values, boolean matchesUnfiltered) {
    Set<Integer> hashes = new HashSet<>();
    values.forEach(value -> hashes.add(hash(value)));
    if (matchesUnfiltered && !hashes.isEmpty()) {
      hashes.add(UNFILTERED);
    }
    return new StreamFilter(hashes);
  }

  public static int hash(String value) {
    return hash(ByteString.copyFromUtf8(value));
  }

  /** FNV-1a. Segment files have these hashes, so it must not change. */
  public static int hash(ByteString value) {
    int hash = 0x811c9dc5;
    for (int i = 0; i < value.size(); i++) {
      hash = (hash ^ (value.byteAt(i) & 0xff)) * 0x01000193;
    }
    return hash == UNFILTERED ? 1 : hash;
  }

  /** Whether a block passes; one without hashes has only records without a value. */
  public boolean passes(int[] hashesOfBlock) {
    for (int hash : hashesOfBlock) {
      if (hashes.contains(hash)) {
        return true;
      }
    }
    return hashes.isEmpty() || (hashesOfBlock.length == 0 && hashes.contains(UNFILTERED));
  }
}
