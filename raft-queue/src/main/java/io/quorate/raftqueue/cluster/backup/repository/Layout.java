package io.quorate.raftqueue.cluster.backup.repository;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The names in a repository. Nothing with another name is ever deleted. */
final class Layout {
  /** Has one file for each backup, which is named by its number, its time and its run. */
  static final String MANIFESTS = "manifests/";

  /** Has the bytes of all backups. A piece is named by the run that wrote it, and a number. */
  static final String PIECES = "pieces/";

  /** Has the files of a {@link RunClaim}, and the manifest that a run is about to publish. */
  static final String RUNS = "runs/";

  static final String CLAIM = ".claim";
  static final String ALIVE = ".alive";
  static final String PENDING = ".pending";

  /** A directory adds this to the name of a file while it is written. */
  static final String UNFINISHED = ".part";

  private static final String RUN = "[0-9a-f]{20}";
  private static final String TIME = "\\d{8}T\\d{6}\\.\\d{3}Z";
  private static final int DIGITS = 9;
  private static final String BACKUP = "\\d{" + DIGITS + "}-(" + TIME + ")-";
  private static final Pattern MANIFEST = Pattern.compile(BACKUP + RUN + "\\.txt");
  private static final Pattern OURS = Pattern.compile("(" + BACKUP + ")?" + RUN + "[-.].+");

  private static final DateTimeFormatter TIMES =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSSX", Locale.ROOT).withZone(ZoneOffset.UTC);

  private Layout() {}

  /** The name of a run. Names sort by the beginning of their runs. */
  static String newRun(Instant now) {
    return "%012x%08x".formatted(now.toEpochMilli(), new SecureRandom().nextInt());
  }

  /**
   * Names sort by the order of their runs, so a wrong clock cannot make an old backup the newest.
   *
   * @param previous the name of the newest manifest; null if there is none
   */
  static String manifestAfter(@Nullable String previous, Instant time, String run) {
    int start = MANIFESTS.length();
    long last = previous == null ? 0 : Long.parseLong(previous, start, start + DIGITS, 10);
    return String.format(
        Locale.ROOT, "%s%09d-%s-%s.txt", MANIFESTS, last + 1, TIMES.format(time), run);
  }

  /** The time of the backup for an entry of {@link #MANIFESTS}; null if it is no manifest. */
  static @Nullable Instant timeOf(String name) {
    Matcher manifest = MANIFEST.matcher(name);
    return manifest.matches() ? TIMES.parse(manifest.group(1), Instant::from) : null;
  }

  /** Whether a run has written an entry of one of the three folders. */
  static boolean isOurs(String name) {
    return OURS.matcher(name).matches();
  }
}
