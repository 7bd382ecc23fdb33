package io.quorate.node.config;

import io.quorate.node.config.rabbitmq.RabbitMqConfiguration;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.Suggestions;
import io.quorate.raftqueue.system.TextFile;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Settings from a file with one {@code name = value} per line. A {@code #} at the start of a line
 * or after a space begins a comment. A value can be in quotes; there are no escapes.
 */
final class ConfigurationFile {

  private static final long LIMIT_BYTES = 1024 * 1024;

  private static final Pattern QUOTED =
      Pattern.compile("(?:\"([^\"]*)\"|'([^']*)'|[“„‘]([^“”’]*)[”“’])(?:\\h*#.*)?");
  private static final Pattern OPENING_QUOTE = Pattern.compile("[\"'“„‘]");
  private static final Pattern LIST_SYNTAX = Pattern.compile("^\\[[^:]*]$|,\\h*[\"']|[\"']\\h*,");
  private static final Pattern FOREIGN_COMMENT = Pattern.compile("\\h(;|//)");
  private static final Pattern COMMENT = Pattern.compile("\\h#");

  /** A password may have been chosen with " #1" in it, but hardly with " # ". */
  private static final Pattern CLEAR_COMMENT = Pattern.compile("\\h#+(?:\\h|$)");

  private final Configuration.Builder builder;
  private final Map<String, Integer> seen = new HashMap<>();

  private ConfigurationFile(Configuration.Builder builder) {
    this.builder = builder;
  }

  static void read(Path file, Configuration.Builder builder) {
    if (Files.notExists(file)) {
      builder.problem("configuration file " + file + " does not exist");
      return;
    }
    if (file.toFile().length() > LIMIT_BYTES) {
      builder.problem("configuration file " + file + " is too large: expected at most 1 MiB");
      return;
    }
    List<String> lines;
    try {
      lines = TextFile.read(file).lines().map(TextFile::strip).toList();
    } catch (TextFile.UnreadableException e) {
      builder.problem("configuration file " + e.getMessage());
      return;
    }
    ConfigurationFile reader = new ConfigurationFile(builder);
    for (int number = 1; number <= lines.size(); number++) {
      String line = lines.get(number - 1);
      if (!line.isEmpty() && !line.startsWith("#")) {
        reader.readLine(line, file + " line " + number, number);
      }
    }
  }

  private void readLine(String line, String source, int number) {
    int equals = line.indexOf('=');
    String name = TextFile.strip(line.substring(0, Math.max(0, equals)));
    if (!name.matches("[\\p{L}\\p{N}_.-]+")) {
      // The rest of the line can be a password.
      builder.problem(
          "%s: expected 'name = value', or a comment that begins with '#', got '%s'"
              .formatted(source, line.replaceFirst("(?s)([\\h:=]).+", "$1…")));
      return;
    }
    Integer before = seen.putIfAbsent(name, number);
    if (before != null) {
      builder.problem(source + ": duplicate setting " + name + ", already set in line " + before);
      return;
    }
    String rest = line.substring(equals + 1);
    Setting<?> setting = Settings.named(name);
    if (setting == null) {
      builder.problem(source + ": " + explainUnknown(name, TextFile.strip(upTo(COMMENT, rest))));
    } else {
      builder.set(setting, value(setting, rest, source), source);
    }
  }

  /** The value in the part of a line after its '='. */
  private String value(Setting<?> setting, String rest, String source) {
    String whole = TextFile.strip(rest);
    Matcher quoted = QUOTED.matcher(whole);
    String value;
    if (quoted.matches()) {
      value = quoted.replaceFirst("$1$2$3");
    } else if (setting.secret()) {
      String uncommented = upTo(CLEAR_COMMENT, rest);
      if (COMMENT.matcher(rest).find()) {
        builder.warn(
            "%s: the '#' %s. Put the value in quotes to make this clear"
                .formatted(
                    source,
                    uncommented.equals(rest)
                        ? "and the text after it are a part of " + setting.name()
                        : "begins a comment, which is no part of " + setting.name()));
      }
      return TextFile.strip(uncommented);
    } else {
      value = TextFile.strip(upTo(COMMENT, rest));
    }
    // A node that left a directory with such a name would start empty.
    if (Configuration.isPath(setting) && !value.equals(whole) && new File(whole).exists()) {
      builder.problem(
          ("%s: %s is ambiguous, since %s exists with the quotes or the comment in its name."
                  + " Rename it, or put its whole name in further quotes")
              .formatted(source, setting.name(), new File(whole).getAbsolutePath()));
    }
    if (!quoted.matches() && !hasOwnSyntax(setting)) {
      refuseForeignSyntax(value, source + ": " + setting.name());
    }
    return value;
  }

  /** Whether brackets, quotes or semicolons belong to the value, which its own parser checks. */
  private static boolean hasOwnSyntax(Setting<?> setting) {
    String form = setting.type().description();
    return form.contains("Erlang term") || form.endsWith("; ...");
  }

  /** What other formats permit would become a part of a path or of a user's name. */
  private void refuseForeignSyntax(String value, String place) {
    if (LIST_SYNTAX.matcher(value).find()) {
      builder.problem(place + ": expected a list with commas, without brackets or inner quotes");
    } else if (OPENING_QUOTE.matcher(value).lookingAt()) {
      builder.problem(place + ": expected a closing quote at the end");
    } else if (FOREIGN_COMMENT.matcher(value).find()) {
      builder.problem(place + ": expected '#' before a comment, or quotes around the value");
    }
  }

  private static String upTo(Pattern comment, String text) {
    Matcher start = comment.matcher(text);
    return start.find() ? text.substring(0, start.start()) : text;
  }

  private static String explainUnknown(String name, String value) {
    String asVariable = name.toLowerCase(Locale.ROOT).replaceFirst("^quorate_", "");
    String suggestion =
        Suggestions.suggest(asVariable, Settings.all().stream().map(Setting::name).toList());
    List<String> settings = RabbitMqConfiguration.settingsFor(name, value);
    if (!settings.isEmpty()) {
      return "'%s' is a key of RabbitMQ: expected %s, or this file in rabbitmq.dir"
          .formatted(name, String.join(", ", settings));
    }
    return suggestion.isEmpty() && RabbitMqConfiguration.isKey(name)
        ? "'%s' looks like a key of RabbitMQ, and Quorate has no setting for it".formatted(name)
        : "unknown setting '%s'.%s".formatted(name, suggestion);
  }
}
