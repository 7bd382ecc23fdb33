package io.quorate.raftqueue.simulation;

import java.util.stream.IntStream;

/** The seeds that a simulation runs twice, to compare the traces. */
public final class RepeatedSeeds {
  private RepeatedSeeds() {}

  /** The given seeds, or as many from 1 on as {@code -Dquorate.determinism.seeds} asks for. */
  public static int[] or(int... usual) {
    Integer count = Integer.getInteger("quorate.determinism.seeds");
    return count == null ? usual : IntStream.rangeClosed(1, count).toArray();
  }
}
