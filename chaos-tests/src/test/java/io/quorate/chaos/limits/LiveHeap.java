package io.quorate.chaos.limits;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a heap dump in the HPROF format has, apart from the entries that the Raft logs keep. Those
 * come and go with each segment of 16 MiB, and would hide a leak. A histogram cannot tell their
 * arrays and map entries from others, so this class follows the references.
 */
final class LiveHeap {

  /** The segments, and the cache with the term and index of each of their entries. */
  private static final Set<String> OF_LOGS =
      Set.of(
          "org/apache/ratis/server/raftlog/segmented/LogSegment",
          "org/apache/ratis/util/BiWeakValueCache");

  private static final int ID = 8;
  private static final int HEADER = 16;
  private static final int REFERENCE = 2;

  /** By the code of a type. */
  private static final int[] SIZES = {0, 0, ID, 0, 1, 2, 4, 8, 1, 2, 4, 8};

  private static final int TEXT = 0x01;
  private static final int CLASS_NAME = 0x02;
  private static final int HEAP_SEGMENT = 0x1c;
  private static final int CLASS = 0x20;
  private static final int INSTANCE = 0x21;
  private static final int OBJECT_ARRAY = 0x22;
  private static final int PRIMITIVE_ARRAY = 0x23;

  /** By the tag of a root, the bytes behind its object. */
  private static final Map<Integer, Integer> ROOTS =
      Map.of(0xff, 0, 1, ID, 2, 8, 3, 8, 4, 4, 5, 0, 6, 4, 7, 0, 8, 8);

  private record Layout(long parent, byte[] fieldTypes) {}

  private record Item(int tag, long type, int position, int size) {}

  /**
   * References count 8 bytes, which is more than they take in a small heap.
   *
   * @param objects by the name of their class
   */
  record Figures(long bytes, long logBytes, Map<String, Integer> objects) {}

  private final ByteBuffer dump;
  private final Map<Long, String> texts = new HashMap<>();
  private final Map<Long, String> names = new HashMap<>();
  private final Map<Long, Layout> layouts = new HashMap<>();
  private final Map<Long, Item> unvisited = new HashMap<>();
  private final ArrayDeque<Long> reached = new ArrayDeque<>();
  private final List<Item> ofLogs = new ArrayList<>();

  private LiveHeap(ByteBuffer dump) {
    this.dump = dump;
  }

  static Figures read(Path file) throws IOException {
    LiveHeap heap = new LiveHeap(ByteBuffer.wrap(Files.readAllBytes(file)));
    heap.readRecords();
    Map<String, Integer> objects = new HashMap<>();
    long bytes = heap.visitReached(objects);
    heap.ofLogs.forEach(heap::follow);
    return new Figures(bytes, heap.visitReached(new HashMap<>()), objects);
  }

  private void readRecords() {
    skip("JAVA PROFILE 1.0.2\0".length() + 4 + 8);
    while (dump.hasRemaining()) {
      int tag = dump.get();
      int length = skip(4).getInt();
      int end = dump.position() + length;
      if (tag == TEXT) {
        texts.put(dump.getLong(), new String(dump.array(), dump.position(), length - ID, UTF_8));
      } else if (tag == CLASS_NAME) {
        names.put(skip(4).getLong(), texts.get(skip(4).getLong()));
      }
      while (tag == HEAP_SEGMENT && dump.position() < end) {
        readItem(dump.get() & 0xff, dump.getLong());
      }
      dump.position(end);
    }
  }

  private void readItem(int tag, long id) {
    switch (tag) {
      case CLASS -> readClass(id);
      case INSTANCE -> add(id, tag, skip(4).getLong(), dump.getInt());
      case OBJECT_ARRAY -> {
        int length = skip(4).getInt();
        add(id, tag, dump.getLong(), length * ID);
      }
      case PRIMITIVE_ARRAY -> add(id, tag, 0, skip(4).getInt() * SIZES[dump.get()]);
      default -> {
        reached.add(id);
        skip(ROOTS.get(tag));
      }
    }
  }

  private void add(long id, int tag, long type, int size) {
    unvisited.put(id, new Item(tag, type, dump.position(), size));
    skip(size);
  }

  private void readClass(long id) {
    long parent = skip(4).getLong();
    skip(5 * ID + 4 + 2); // its loader and the like, its size, and an empty constant pool
    for (int statics = dump.getChar(); statics > 0; statics--) {
      readValue(skip(ID).get());
    }
    byte[] types = new byte[dump.getChar()];
    for (int i = 0; i < types.length; i++) {
      types[i] = skip(ID).get();
    }
    layouts.put(id, new Layout(parent, types));
  }

  private long visitReached(Map<String, Integer> objects) {
    long bytes = 0;
    while (!reached.isEmpty()) {
      Item item = unvisited.remove(reached.removeLast());
      if (item != null) {
        String name = names.getOrDefault(item.type(), "primitive arrays");
        objects.merge(name, 1, Integer::sum);
        bytes += HEADER + item.size();
        if (OF_LOGS.contains(name)) {
          ofLogs.add(item);
        } else {
          follow(item);
        }
      }
    }
    return bytes;
  }

  private void follow(Item item) {
    dump.position(item.position());
    if (item.tag() == OBJECT_ARRAY) {
      for (int i = 0; i < item.size() / ID; i++) {
        readValue(REFERENCE);
      }
    } else {
      for (Layout layout = layouts.get(item.type());
          layout != null;
          layout = layouts.get(layout.parent())) {
        for (byte type : layout.fieldTypes()) {
          readValue(type);
        }
      }
    }
  }

  private void readValue(int type) {
    if (type == REFERENCE) {
      reached.add(dump.getLong());
    } else {
      skip(SIZES[type]);
    }
  }

  private ByteBuffer skip(int bytes) {
    return dump.position(dump.position() + bytes);
  }
}
