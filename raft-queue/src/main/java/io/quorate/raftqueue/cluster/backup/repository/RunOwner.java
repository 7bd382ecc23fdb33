package io.quorate.raftqueue.cluster.backup.repository;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The process of a run. It spares a run on the same machine the wait for a lease. No safety depends
 * on it.
 *
 * @param machine is the same for processes that see each other's ids; empty if that is unknown
 */
record RunOwner(String machine, long pid) {

  private static final Pattern TEXT = Pattern.compile("(\\d{1,18}) (.*)\n");

  static RunOwner ofThisProcess() {
    long pid = ProcessHandle.current().pid();
    try {
      String boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
      return new RunOwner(boot + " " + Files.readSymbolicLink(Path.of("/proc/self/ns/pid")), pid);
    } catch (IOException e) {
      return new RunOwner("", pid);
    }
  }

  String print() {
    return pid + " " + machine + "\n";
  }

  /**
   * Whether the process that another owner has printed is known to have ended. An id in use proves
   * nothing, because a new container can get the namespace and the ids of an earlier one.
   */
  boolean seesEnded(String other) {
    Matcher owner = TEXT.matcher(other);
    return !machine.isEmpty()
        && owner.matches()
        && owner.group(2).equals(machine)
        && ProcessHandle.of(Long.parseLong(owner.group(1))).isEmpty();
  }
}
