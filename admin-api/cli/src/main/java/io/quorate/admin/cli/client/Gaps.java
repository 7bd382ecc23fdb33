package io.quorate.admin.cli.client;

import com.google.protobuf.Message;
import io.quorate.admin.Incomplete;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the replies to one command lack. For one thread. */
public final class Gaps {

  private final Map<Class<?>, Set<String>> byType = new LinkedHashMap<>();

  /** A command that waits for something asks again, and goes by the latest reply of its type. */
  <R> R note(Object request, R reply) {
    if (reply instanceof Message message) {
      Set<String> missing = byType.computeIfAbsent(reply.getClass(), type -> new LinkedHashSet<>());
      if (!isFurtherPage(request)) {
        missing.clear();
      }
      missing.addAll(Incomplete.of(message));
    }
    return reply;
  }

  private static boolean isFurtherPage(Object request) {
    return request instanceof Message message
        && message.getAllFields().keySet().stream()
            .anyMatch(field -> field.getName().equals("page_token"));
  }

  void forget(Class<?> replyType) {
    byType.remove(replyType);
  }

  /** Returns the nodes and shards that were silent, and forgets them. */
  public List<String> take() {
    List<String> all = byType.values().stream().flatMap(Set::stream).distinct().toList();
    byType.clear();
    return all;
  }
}
