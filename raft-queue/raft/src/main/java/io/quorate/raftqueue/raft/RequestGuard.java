package io.quorate.raftqueue.raft;

import org.jspecify.annotations.Nullable;

/** Decides which process of another node may send Raft requests. Thread-safe, and never blocks. */
public interface RequestGuard {
  /** Admits every process. */
  RequestGuard NONE =
      new RequestGuard() {
        @Override
        public byte[] stamp(int receiver) {
          return new byte[0];
        }

        @Override
        public @Nullable String findRefusal(int sender, byte[] stamp) {
          return null;
        }
      };

  /** Returns what a request carries for the guard of its receiver. */
  byte[] stamp(int receiver);

  /** Returns why a request is refused, or null. */
  @Nullable String findRefusal(int sender, byte[] stamp);
}
