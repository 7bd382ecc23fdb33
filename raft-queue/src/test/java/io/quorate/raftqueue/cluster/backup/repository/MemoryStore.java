package io.quorate.raftqueue.cluster.backup.repository;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** A store with a clock that only the test moves. */
final class MemoryStore implements Store {
  private record Stored(byte[] data, Instant modified) {}

  private final Map<String, Stored> files = new ConcurrentSkipListMap<>();
  Instant now = Instant.parse("2027-01-01T00:00:00Z");

  Set<String> names() {
    return files.keySet();
  }

  @Override
  public List<Entry> list(String folder) {
    Map<String, Entry> entries = new TreeMap<>();
    files.forEach(
        (name, file) -> {
          if (name.startsWith(folder)) {
            String first = name.substring(folder.length()).split("/", -1)[0];
            entries.put(first, new Entry(first, file.data().length, file.modified()));
          }
        });
    return List.copyOf(entries.values());
  }

  @Override
  public void put(String name, byte[] data, int length) {
    put(name, Arrays.copyOf(data, length), now);
  }

  void put(String name, byte[] data, Instant modified) {
    files.put(name, new Stored(data, modified));
  }

  @Override
  public ByteBuffer read(String name, long offset, int length) throws IOException {
    Stored file = files.get(name);
    if (file == null) {
      throw new NoSuchFileException(name);
    }
    return ByteBuffer.wrap(
        file.data(), (int) offset, (int) Math.min(length, file.data().length - offset));
  }

  @Override
  public void delete(String name) {
    files.remove(name);
  }
}
