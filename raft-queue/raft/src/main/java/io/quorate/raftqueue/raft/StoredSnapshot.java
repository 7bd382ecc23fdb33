package io.quorate.raftqueue.raft;

import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * The latest snapshot of a leader, for a follower that fetches what it lacks of it.
 *
 * @param term of its last entry
 * @param md5 the digest of the file
 * @param isCurrent whether it is still the latest. Its files may be gone as soon as it is not
 */
public record StoredSnapshot(
    long term, long index, Path file, Path attachments, String md5, BooleanSupplier isCurrent) {}
