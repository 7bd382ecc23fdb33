package io.quorate.raftqueue.fetch;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Takes the bytes of one file in their order. Its creator closes it, and removes what a failed
 * fetch has left. A failure of the target ends the fetch at once, unless it is a {@link
 * WrongBytesException}.
 */
public interface FetchTarget {
  /** Keeps nothing, for a fetch that only verifies. */
  FetchTarget NOWHERE =
      new FetchTarget() {
        @Override
        public void write(ByteBuffer data) {}

        @Override
        public void restart() {}

        @Override
        public void finish() {}
      };

  /** What the target has got or kept is not the wanted file. The fetch begins again. */
  final class WrongBytesException extends IOException {
    private static final long serialVersionUID = 1L;

    public WrongBytesException(String message) {
      super(message);
    }
  }

  /** Moves past the next bytes as far as the target has them already, and returns their number. */
  default long skipPresent() throws IOException {
    return 0;
  }

  /** Takes all remaining bytes of the buffer, which it may keep. */
  void write(ByteBuffer data) throws IOException;

  /** Writes out what has piled up, so that other writers on the same disk wait little. */
  default void force() throws IOException {}

  /** Goes back to the first byte. */
  void restart() throws IOException;

  /** All bytes have come, and have the wanted digest if there is one. */
  void finish() throws IOException;
}
