package io.quorate.frontend.transform;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The transformations that the queues of a node use, by their text. Thread-safe. */
public final class Transformations {

  private static final int MAX_CACHED = 1_000;

  /**
   * @param problem why it is invalid
   */
  private record Parsed(@Nullable Transformation transformation, String problem) {

    static Parsed of(String text) {
      try {
        return new Parsed(Transformation.parse(text), "");
      } catch (IllegalArgumentException e) {
        return new Parsed(null, String.valueOf(e.getMessage()));
      }
    }
  }

  private final int maxBytes;
  private final Map<String, Parsed> parsed = new ConcurrentHashMap<>();

  /**
   * @param maxBytes see {@link Transformation#apply}
   */
  public Transformations(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Applies the transformation with a text, which is parsed once. */
  public Transformation.Content apply(String text, Transformation.Content message)
      throws Transformation.FailedException {
    if (parsed.size() >= MAX_CACHED) {
      parsed.clear();
    }
    Parsed found = parsed.computeIfAbsent(text, Parsed::of);
    Transformation transformation = found.transformation();
    if (transformation == null) {
      throw new Transformation.FailedException(found.problem());
    }
    return transformation.apply(message, maxBytes);
  }
}
