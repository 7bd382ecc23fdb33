package io.quorate.admin.cli;

import io.quorate.admin.cli.client.LocalPaths;
import io.quorate.admin.cli.command.Pair;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Lets a name begin with a dash: after {@code --}, or after the {@code =} of an option. Elsewhere
 * such a word is refused, because a misspelt {@code --plan} must not become a name.
 */
final class Dashes {

  /** No argument of a process can have this character. */
  private static final String MARK = "\0";

  /** Picocli would read the value in {@code --vhost=--plan} or {@code --vhost=-h} as an option. */
  private static final Pattern ATTACHED = Pattern.compile("^(--[a-z0-9-]+=)(?=-[-hV])");

  private Dashes() {}

  /** Prepares a parser that has all its commands, and returns the arguments for it. */
  static String[] prepare(CommandLine line, List<String> args) {
    line.registerConverter(String.class, Dashes::unmark)
        .registerConverter(Path.class, word -> LocalPaths.of(unmark(word)))
        .registerConverter(Pair.class, word -> Pair.parse(unmark(word)))
        // As a cluster of options, the name -high would print the help and exit with 0.
        .setPosixClusteredShortOptionsAllowed(args.contains("-hV") || args.contains("-Vh"));
    String[] marked = args.toArray(String[]::new);
    for (int i = 0; i < marked.length && !marked[i].equals("--"); i++) {
      marked[i] = ATTACHED.matcher(marked[i]).replaceFirst("$1" + MARK);
    }
    return marked;
  }

  /** The message of a refusal, with advice if a word may have been meant as a name. */
  static String explain(ParameterException refusal) {
    String text = unmark(String.valueOf(refusal.getMessage()));
    if (refusal instanceof MissingParameterException && text.contains(" but found '-")) {
      return text + "; write = between an option and a value that begins with a dash";
    }
    List<String> unmatched =
        refusal instanceof UnmatchedArgumentException e
            ? e.getUnmatched()
            : refusal.getCommandLine().getUnmatchedArguments();
    boolean takesNames =
        !refusal.getCommandLine().getCommandSpec().positionalParameters().isEmpty();
    if (takesNames && unmatched.stream().anyMatch(word -> word.startsWith("-"))) {
      return text + "; write -- before a name that begins with a dash";
    }
    return refusal instanceof MissingParameterException e
            && e.getMissing().stream().anyMatch(ArgSpec::isPositional)
        ? text + explainOptionalValue(e)
        : text;
  }

  /** An option whose value can be left out takes the next word, which may have been an operand. */
  private static String explainOptionalValue(MissingParameterException refusal) {
    for (OptionSpec option : refusal.getCommandLine().getCommandSpec().options()) {
      for (String word : option.originalStringValues()) {
        if (option.arity().min() < option.arity().max() && !word.equals(option.fallbackValue())) {
          return "; %s has taken '%s' as its %s, so write %s before %1$s"
              .formatted(
                  option.longestName(),
                  unmark(word),
                  option.paramLabel(),
                  refusal.getMissing().get(0).paramLabel());
        }
      }
    }
    return "";
  }

  private static String unmark(String word) {
    return word.replace(MARK + "-", "-");
  }
}
