package io.quorate.frontend.transform;

import dev.cel.common.values.NullValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Changes values in maps and lists by a path of names. A path that meets a list goes on in each of
 * its elements.
 */
final class Tree {

  /** The units of work for a map that is added: a long path adds many to each element of a list. */
  private static final int NEW_MAP = 200;

  private Tree() {}

  static List<String> rest(List<String> path) {
    return path.subList(1, path.size());
  }

  /** Removes what is at a path, if anything is. */
  static void remove(@Nullable Object node, List<String> path) {
    if (node instanceof List<?> list) {
      list.forEach(element -> remove(element, path));
    } else if (node instanceof Map<?, ?> map) {
      if (path.size() == 1) {
        map.remove(path.get(0));
      } else {
        remove(map.get(path.get(0)), rest(path));
      }
    }
  }

  /**
   * Sets the value at a path; missing maps on the way are added.
   *
   * @param value null removes what is there
   */
  @SuppressWarnings("unchecked")
  static void set(@Nullable Object node, List<String> path, @Nullable Object value, Work work)
      throws Transformation.FailedException {
    if (value == null) {
      remove(node, path);
    } else if (node instanceof List<?> list) {
      for (Object element : list) {
        set(element, path, value, work);
      }
    } else if (node instanceof Map<?, ?>) {
      Map<String, @Nullable Object> map = (Map<String, @Nullable Object>) node;
      if (path.size() == 1) {
        map.put(path.get(0), value);
      } else {
        Object next = map.get(path.get(0));
        if (next == null || next instanceof NullValue) {
          work.add(NEW_MAP);
          map.put(path.get(0), new LinkedHashMap<>());
        }
        set(map.get(path.get(0)), rest(path), value, work);
      }
    } else {
      throw new Transformation.FailedException(
          "cannot set " + String.join(".", path) + " in a value that is no object");
    }
  }

  /**
   * What a value leaves of a number of characters; negative if it is larger. It stops counting
   * then: a list can have the same large text in each element.
   */
  static int room(@Nullable Object node, int characters) {
    int room = characters - 1;
    if (node instanceof String text) {
      room -= text.length();
    } else if (node instanceof List<?> list) {
      for (Object element : list) {
        if (room >= 0) {
          room = room(element, room);
        }
      }
    } else if (node instanceof Map<?, ?> map) {
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        if (room >= 0) {
          room = room(entry.getValue(), room - String.valueOf(entry.getKey()).length());
        }
      }
    }
    return room;
  }

  /** A copy with what is at some paths, and nothing else. */
  static @Nullable Object keep(@Nullable Object node, List<List<String>> paths) {
    if (paths.stream().anyMatch(List::isEmpty)) {
      return node;
    }
    if (node instanceof List<?> list) {
      List<@Nullable Object> kept = new ArrayList<>();
      list.forEach(element -> kept.add(keep(element, paths)));
      return kept;
    }
    Map<String, @Nullable Object> kept = new LinkedHashMap<>();
    if (node instanceof Map<?, ?> map) {
      map.forEach(
          (name, value) -> {
            List<List<String>> within =
                paths.stream().filter(path -> path.get(0).equals(name)).map(Tree::rest).toList();
            if (!within.isEmpty()) {
              kept.put(String.valueOf(name), keep(value, within));
            }
          });
    }
    return kept;
  }
}
