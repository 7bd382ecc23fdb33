package io.quorate.node.config;

import io.quorate.raftqueue.settings.Setting;

/** The reference of all settings, for the terminal. */
public final class Reference {

  private static final int WIDTH = 88;

  private Reference() {}

  /** For {@code --help-config}. */
  public static String text() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        Settings of quorate-node. A later source overrides an earlier one:
          1. the defaults below
          2. the file of --config: lines with 'name = value', or with a comment after '#'
          3. environment variables: QUORATE_AMQP_PORT=5672
          4. flags: --amqp-port 5672, or --set amqp.port=5672
        """);
    for (Settings.Area area : Settings.areas()) {
      out.append("\n# ").append(area.title()).append("\n\n");
      for (Setting<?> setting : area.settings()) {
        out.append((setting.name() + " = " + setting.defaultText()).strip()).append('\n');
        wrap(out, setting.documentation());
        wrap(out, "Value: " + setting.type().description() + ".");
      }
    }
    return out.toString();
  }

  private static void wrap(StringBuilder out, String text) {
    int column = 0;
    for (String word : text.split(" ", -1)) {
      if (column == 0 || column + 1 + word.length() > WIDTH) {
        out.append(column == 0 ? "    " : "\n    ").append(word);
        column = 4 + word.length();
      } else {
        out.append(' ').append(word);
        column += 1 + word.length();
      }
    }
    out.append('\n');
  }
}
