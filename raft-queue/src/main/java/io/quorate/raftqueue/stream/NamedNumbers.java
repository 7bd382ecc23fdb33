package io.quorate.raftqueue.stream;

import io.quorate.log.v1.NamedNumber;
import io.quorate.raftqueue.digest.Digest;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A number for each of some names. Of more than {@link StreamState#MAX_NAMES}, the name that was
 * set least recently is forgotten.
 */
final class NamedNumbers {

  /** In the order in which they were set. */
  private final Map<String, Long> numbers = new LinkedHashMap<>();

  private final long streamId;
  private final int purpose;
  private final Digest digest;

  /**
   * @param purpose tells the lists of one stream apart in the digest
   */
  NamedNumbers(long streamId, int purpose, List<NamedNumber> records, Digest digest) {
    this.streamId = streamId;
    this.purpose = purpose;
    this.digest = digest;
    records.forEach(record -> put(record.getName(), record.getNumber()));
  }

  Map<String, Long> all() {
    return Collections.unmodifiableMap(numbers);
  }

  void put(String name, long number) {
    remove(name);
    numbers.put(name, number);
    digest.add(hash(name, number));
    if (numbers.size() > StreamState.MAX_NAMES) {
      remove(numbers.keySet().iterator().next());
    }
  }

  void remove(String name) {
    Long number = numbers.remove(name);
    if (number != null) {
      digest.add(-hash(name, number));
    }
  }

  void clear() {
    List.copyOf(numbers.keySet()).forEach(this::remove);
  }

  private long hash(String name, long number) {
    return Digest.stream(streamId, purpose, name.hashCode(), number);
  }

  List<NamedNumber> toRecords() {
    return numbers.entrySet().stream()
        .map(
            one -> NamedNumber.newBuilder().setName(one.getKey()).setNumber(one.getValue()).build())
        .toList();
  }
}
