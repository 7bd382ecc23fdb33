package io.quorate.node.reference;

/** A generated page of the manual, in the Markdown that the repository and the site both render. */
final class Page {
  private final StringBuilder text = new StringBuilder();

  Page(String title, String source) {
    text.append("# ").append(title).append('\n');
    block(
        """
        <!-- Generated from %s. To update this page:
             mvn -pl node -am test -Dtest=ReferencePagesTest -Dsurefire.failIfNoSpecifiedTests=false -Ddocs.update=true -->"""
            .formatted(source));
  }

  Page block(String markdown) {
    text.append('\n').append(markdown).append('\n');
    return this;
  }

  Page table(String... columns) {
    text.append('\n');
    row(columns);
    text.append('|').append("---|".repeat(columns.length));
    text.append('\n');
    return this;
  }

  Page row(String... cells) {
    text.append("| ").append(String.join(" | ", cells)).append(" |\n");
    return this;
  }

  /** A text from the code stays text, whichever characters of Markdown it has. */
  static String plain(String text) {
    return text.replaceAll("[\\\\`*_\\[\\]|]", "\\\\$0").replace("&", "&amp;").replace("<", "&lt;");
  }

  /** In a table, the two renderers disagree about a bar between backticks. */
  static String code(String text) {
    return text.contains("|") ? "<code>" + plain(text) + "</code>" : "`" + text + "`";
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
