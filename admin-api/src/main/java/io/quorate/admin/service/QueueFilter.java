package io.quorate.admin.service;

import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.problems.QueueProblem;
import io.quorate.raftqueue.api.problems.QueueProblems;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Conditions for queues, such as {@code ready>1000 consumers=0 vhost:shop orders}. All of them have
 * to hold. A word that is no condition is a part of the name.
 *
 * <p>The broker's own queues match only with {@code internal:yes}, so that a tool that purges or
 * deletes all listed queues does not reach them.
 */
public final class QueueFilter {

  private static final Map<String, ToDoubleFunction<QueueStats>> FIGURES =
      new TreeMap<>(
          Map.of(
              "messages",
              QueueStats::messages,
              "ready",
              QueueStats::ready,
              "unacked",
              QueueStats::unacked,
              "consumers",
              QueueStats::consumers,
              "bytes",
              QueueStats::bytes,
              "oldest",
              stats -> stats.ages().oldestMs() / 1000.0,
              "in",
              stats -> stats.published().perSecond(),
              "out",
              stats -> stats.delivered().perSecond()));

  private static final List<String> TEXTS =
      List.of("vhost", "type", "policy", "state", "problem", "internal");

  /** Words, which can have spaces between quotation marks. */
  private static final Pattern WORDS = Pattern.compile("(?:[^\\s\"]|\"[^\"]*\"?)+");

  private static final Pattern CONDITION = Pattern.compile("(\\w+)(>=|<=|!=|>|<|=|:)(.*)");

  private static final int MAX_CHARACTERS = 1_000;

  private final Catalog catalog;
  private final QueueProblems problems;
  private final List<Predicate<QueueDefinition>> definitions = new ArrayList<>();
  private final List<Predicate<Figures>> states = new ArrayList<>();
  private final List<Predicate<QueueStats>> figures = new ArrayList<>();

  private boolean isForInternal;

  private QueueFilter(Catalog catalog, QueueProblems problems) {
    this.catalog = catalog;
    this.problems = problems;
  }

  /**
   * Reads conditions.
   *
   * @throws RefusedException COMMAND_INVALID with what was expected
   */
  public static QueueFilter parse(String text, Catalog catalog, QueueProblems problems) {
    if (text.length() > MAX_CHARACTERS) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid filter: expected at most %d characters, got %d"
              .formatted(MAX_CHARACTERS, text.length()));
    }
    QueueFilter filter = new QueueFilter(catalog, problems);
    Matcher words = WORDS.matcher(text);
    while (words.find()) {
      filter.add(words.group().replace("\"", ""));
    }
    return filter;
  }

  private void add(String word) {
    Matcher condition = CONDITION.matcher(word);
    if (!condition.matches()) {
      addName(word);
      return;
    }
    String field = condition.group(1).toLowerCase(Locale.ROOT);
    String operator = condition.group(2);
    String value = condition.group(3);
    ToDoubleFunction<QueueStats> figure = FIGURES.get(field);
    if (figure != null) {
      addFigure(word, figure, operator, value);
    } else if (TEXTS.contains(field)) {
      addText(word, field, operator, value);
    } else if (operator.equals(":") || operator.equals("=")) {
      addName(word); // names can have these characters
    } else {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid filter '%s': expected one of %s, got '%s'"
              .formatted(word, String.join(", ", FIGURES.keySet()), field));
    }
  }

  private void addName(String word) {
    String part = word.toLowerCase(Locale.ROOT);
    definitions.add(queue -> queue.name().toLowerCase(Locale.ROOT).contains(part));
  }

  private void addFigure(
      String word, ToDoubleFunction<QueueStats> figure, String operator, String value) {
    double wanted;
    try {
      wanted = Double.parseDouble(value);
    } catch (NumberFormatException e) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid filter '%s': expected a number, got '%s'".formatted(word, value));
    }
    figures.add(stats -> isTrue(figure.applyAsDouble(stats), operator, wanted));
  }

  private static boolean isTrue(double number, String operator, double wanted) {
    return switch (operator) {
      case ">" -> number > wanted;
      case ">=" -> number >= wanted;
      case "<" -> number < wanted;
      case "<=" -> number <= wanted;
      case "!=" -> number != wanted;
      default -> number == wanted;
    };
  }

  private void addText(String word, String field, String operator, String value) {
    if (operator.contains("<") || operator.contains(">")) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid filter '%s': expected %s:VALUE or %s!=VALUE".formatted(word, field, field));
    }
    boolean isWanted = !operator.equals("!=");
    if (field.equals("internal")) {
      isForInternal = isFirst(word, value, "yes", "no") == isWanted;
      return;
    }
    if (field.equals("state")) {
      if (!List.of("down", "paused", "running").contains(value)) {
        throw new RefusedException(
            Reason.COMMAND_INVALID,
            "invalid filter '%s': expected down, paused or running, got '%s'"
                .formatted(word, value));
      }
      states.add(queue -> queue.state().equals(value) == isWanted);
      return;
    }
    if (field.equals("problem")) {
      Predicate<List<QueueProblem>> condition = problemCondition(word, value);
      states.add(queue -> condition.test(queue.problems(problems)) == isWanted);
      return;
    }
    Function<QueueDefinition, @Nullable String> text =
        switch (field) {
          case "vhost" -> QueueDefinition::vhost;
          case "type" -> QueueDefinition::type;
          default -> this::policy;
        };
    definitions.add(queue -> value.equals(text.apply(queue)) == isWanted);
  }

  private static Predicate<List<QueueProblem>> problemCondition(String word, String value) {
    if (value.equals("yes") || value.equals("no")) {
      return found -> found.isEmpty() == value.equals("no");
    }
    List<String> kinds =
        Arrays.stream(QueueProblem.Kind.values()).map(QueueProblem.Kind::label).toList();
    if (!kinds.contains(value)) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid filter '%s': expected yes, no or one of %s, got '%s'"
              .formatted(word, String.join(", ", kinds), value));
    }
    return found -> found.stream().anyMatch(one -> one.kind().label().equals(value));
  }

  private static boolean isFirst(String word, String value, String first, String second) {
    if (!value.equals(first) && !value.equals(second)) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid filter '%s': expected %s or %s, got '%s'".formatted(word, first, second, value));
    }
    return value.equals(first);
  }

  private @Nullable String policy(QueueDefinition queue) {
    PolicyDefinition policy = catalog.policy(queue, false);
    return policy == null ? "" : policy.name();
  }

  /** Whether a queue is among those that are searched: of users, or of the broker. */
  public boolean isInScope(QueueDefinition queue) {
    return queue.has(QueueRole.Rule.IS_LISTED) != isForInternal;
  }

  /** Whether the definition of a queue is as wanted. */
  public boolean mayMatch(QueueDefinition queue) {
    if (!isInScope(queue)) {
      return false;
    }
    for (Predicate<QueueDefinition> condition : definitions) {
      if (!condition.test(queue)) {
        return false;
      }
    }
    return true;
  }

  /** Whether the statistics of queues are needed too. */
  public boolean needsFigures() {
    return !figures.isEmpty() || !states.isEmpty();
  }

  /** Whether the statistics of a queue are as wanted. */
  public boolean matches(Figures queue) {
    QueueStats stats = queue.stats();
    return states.stream().allMatch(condition -> condition.test(queue))
        && figures.stream().allMatch(condition -> stats != null && condition.test(stats));
  }

  /** Whether a queue does not match, but might if its leader replied. */
  public boolean isUndecided(Figures queue) {
    return queue.stats() == null && !matches(queue);
  }
}
