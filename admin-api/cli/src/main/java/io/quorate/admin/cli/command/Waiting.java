package io.quorate.admin.cli.command;

import io.quorate.admin.cli.text.Durations;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options of a command whose work the cluster does in the background. */
public final class Waiting {

  @Spec(Spec.Target.MIXEE)
  @SuppressWarnings("NullAway.Init")
  private CommandSpec spec;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "Fail after this time. Otherwise the command waits until the end.")
  private @Nullable Duration limit;

  @Option(names = "--no-wait", description = "Only start the work.")
  private boolean isOnlyStarted;

  /** Whether the command waits. Ask before the work starts, since the options may be invalid. */
  public boolean isWanted() {
    if (isOnlyStarted && limit != null) {
      throw new ParameterException(spec.commandLine(), "expected either --wait or --no-wait");
    }
    return !isOnlyStarted;
  }

  /** Null for no limit. */
  public @Nullable Duration limit() {
    return limit;
  }
}
