package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.command.RootCommand;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Prints what a command waits for when that changes, and figures at most every two seconds. */
final class Notes {
  private final RootCommand root;
  private String last = "";
  private long nextNanos = System.nanoTime();

  Notes(RootCommand root) {
    this.root = root;
  }

  /** Returns its argument. */
  @Nullable String show(@Nullable String note) {
    if (note != null && !note.equals(last) && System.nanoTime() - nextNanos >= 0) {
      root.printNote(note);
      last = note;
      nextNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(2);
    }
    return note;
  }
}
