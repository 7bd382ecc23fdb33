package io.quorate.admin.cli.client;

import com.google.protobuf.Message;
import io.quorate.admin.Incomplete;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What the replies to one command lack. For one thread. */
public final class Gaps {

  private final Map<Object, List<String>> byRequest = new LinkedHashMap<>();

  /** A command that repeats a request goes by the latest reply. */
  <R> R note(Object request, R reply) {
    List<String> missing = reply instanceof Message message ? Incomplete.of(message) : List.of();
    if (missing.isEmpty()) {
      byRequest.remove(request);
    } else {
      byRequest.put(request, missing);
    }
    return reply;
  }

  /** Returns the nodes and shards that were silent, and forgets them. */
  public List<String> take() {
    List<String> all = byRequest.values().stream().flatMap(List::stream).distinct().toList();
    byRequest.clear();
    return all;
  }
}
