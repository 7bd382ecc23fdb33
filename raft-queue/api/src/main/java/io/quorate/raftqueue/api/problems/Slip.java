package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.settings.Suggestions;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.system.TextFile;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Something that a person has typed, which is valid but hardly meant.
 *
 * @param isRefused whether nobody means it; otherwise it gets a warning
 */
public record Slip(String text, boolean isRefused) {

  private static final Pattern SEPARATOR = Pattern.compile("[\\s\\h,;|]+");

  /** The tags that give no right, sorted. A near miss of a tag that gives one is refused. */
  public static List<Slip> ofTags(Collection<String> tags) {
    return tags.stream()
        .filter(tag -> !UserDefinition.TAGS.contains(tag))
        .sorted()
        .map(Slip::ofTag)
        .toList();
  }

  private static Slip ofTag(String tag) {
    List<String> words = SEPARATOR.splitAsStream(tag).toList();
    if (words.size() > 1 && words.stream().allMatch(Slip::resemblesTag)) {
      return new Slip(
          "the tag '%s' gives no right: expected %d separate tags"
              .formatted(PlainText.printable(tag), words.size()),
          true);
    }
    Optional<String> meant = Suggestions.nearMiss(tag, UserDefinition.TAGS);
    String expected =
        meant
            .map(one -> "did you mean '" + one + "'?")
            .orElse("expected one of " + UserDefinition.TAGS);
    return new Slip(
        "the tag '%s' gives no right: %s".formatted(PlainText.printable(tag), expected),
        meant.isPresent());
  }

  private static boolean resemblesTag(String word) {
    return UserDefinition.TAGS.contains(word)
        || Suggestions.nearMiss(word, UserDefinition.TAGS).isPresent();
  }

  /**
   * A space at the start or the end of a text, where no list shows it.
   *
   * @param subject such as {@code the name of the queue}
   */
  public static Optional<Slip> ofOuterSpace(String subject, String text) {
    String meant = TextFile.strip(text);
    return meant.equals(text)
        ? Optional.empty()
        : Optional.of(
            new Slip(
                "%s begins or ends with a space: expected '%s', got '%s'"
                    .formatted(subject, PlainText.printable(meant), PlainText.printable(text)),
                true));
  }

  public Slip asWarning() {
    return new Slip(text, false);
  }
}
