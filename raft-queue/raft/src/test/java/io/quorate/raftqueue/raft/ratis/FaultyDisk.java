package io.quorate.raftqueue.raft.ratis;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.util.CodeInjectionForTesting;

/** Runs code before each force of the log segments in a directory, until it is closed. */
public final class FaultyDisk implements AutoCloseable {
  public static final String FAILURE = "fdatasync was made to fail";

  /**
   * @param fault what it throws is the failure of the force
   */
  public FaultyDisk(Path directory, Callable<?> fault) {
    CodeInjectionForTesting.put(
        SegmentedRaftLogOutputStream.FORCE,
        (segment, unused, none) -> {
          if (((Path) segment).startsWith(directory)) {
            FaultyDisk.<RuntimeException>run(fault);
          }
          return true;
        });
  }

  public static FaultyDisk failing(Path directory) {
    return new FaultyDisk(
        directory,
        () -> {
          throw new IOException(FAILURE);
        });
  }

  @SuppressWarnings("unchecked") // Ratis's interface declares no exception
  private static <E extends Exception> void run(Callable<?> fault) throws E {
    try {
      fault.call();
    } catch (Exception e) {
      throw (E) e;
    }
  }

  @Override
  public void close() {
    CodeInjectionForTesting.remove(SegmentedRaftLogOutputStream.FORCE);
  }
}
