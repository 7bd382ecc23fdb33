package io.quorate.chaos.check;

import io.quorate.chaos.check.Disturbances.Fault;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * No node logs an error or a stack trace, except about its disk during and shortly after a fault of
 * it. Ordinary events, such as a disconnected client, are no errors.
 */
final class NodeLogChecker extends Checker {

  /** The first line of an entry. */
  private static final Pattern ENTRY = Pattern.compile("\\d{4}-\\d\\d-\\d\\d \\S+ [A-Z]+ .*");

  private static final Pattern FATAL =
      Pattern.compile("# A fatal error.*|.*\\bOutOfMemoryError\\b.*");
  private static final Pattern ERROR_OR_TRACE =
      Pattern.compile(
          "\\S+ \\S+ ERROR\\b.*|\\s+at [\\w.$/<>]+\\(.*\\)|Caused by: .*|Exception in thread .*");

  /** Errors about the disk, by the classes that log them. */
  private static final Pattern DISK_ERROR =
      Pattern.compile(
          "\\S+ \\S+ ERROR (Node|RatisGroup|OpenSegment|SegmentedRaftLog\\w*|SnapshotStore"
              + "|SnapshotInstallationHandler|PageDirectory|DiskPages|PageRepairer"
              + "|PageWriter|SegmentCopier): .*");

  /** The next starts of a node find what the fault has left. */
  private static final long AFTERMATH = 60 * Times.SECOND;

  private final Path logs;

  /** Checks the files in {@code logs/}, such as {@code node-1.log}. */
  NodeLogChecker(Path folder) {
    this.logs = folder.resolve("logs");
  }

  @Override
  void check(History history, Findings findings) {
    if (Files.isDirectory(logs)) {
      try (Stream<Path> files = Files.list(logs)) {
        for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
          findings.count("logs");
          int node = Integer.parseInt("0" + file.getFileName().toString().replaceAll("\\D", ""));
          check(file, diskFaults(history, node), findings);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    findings.require("logs");
  }

  /**
   * The parts of a node's log, in bytes, that may contain errors about its disk. They follow from
   * recorded sizes of the log, since faults change the clocks of nodes.
   */
  private static List<Interval> diskFaults(History history, int node) {
    List<Operation> sizes =
        history.phases("log-size").stream().filter(size -> size.node() == node).toList();
    List<Interval> parts = new ArrayList<>();
    for (Fault fault : history.disturbances().faults()) {
      if (fault.kind().matches("(disk|corrupt|power).*") && fault.nodes().contains(node)) {
        Interval during = fault.during();
        parts.add(
            new Interval(
                sizes.stream()
                    .filter(size -> size.start() <= during.from())
                    .mapToLong(Operation::count)
                    .max()
                    .orElse(0),
                sizes.stream()
                    .filter(size -> size.start() >= during.to() + AFTERMATH)
                    .mapToLong(size -> size.count() - 1)
                    .findFirst()
                    .orElse(Long.MAX_VALUE)));
      }
    }
    return parts;
  }

  private static void check(Path file, List<Interval> diskFaults, Findings findings)
      throws IOException {
    long position = 0;
    boolean isExpected = false; // with its stack trace
    try (BufferedReader lines = Files.newBufferedReader(file, StandardCharsets.ISO_8859_1)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (ENTRY.matcher(line).matches()) {
          long start = position;
          isExpected =
              DISK_ERROR.matcher(line).matches()
                  && diskFaults.stream().anyMatch(part -> part.contains(start));
        }
        if (FATAL.matcher(line).matches()
            || (!isExpected && ERROR_OR_TRACE.matcher(line).matches())) {
          findings.violation(file.getFileName() + ": " + line);
        }
        position += line.length() + 1;
      }
    }
  }
}
