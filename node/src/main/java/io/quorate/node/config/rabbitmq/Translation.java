package io.quorate.node.config.rabbitmq;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The keys of RabbitMQ's configuration, and what they mean here. Each rule takes the keys that it
 * knows; the others have no effect. A key is refused only if ignoring it would lose messages or
 * widen rights.
 */
public final class Translation {

  /** The text of one of Quorate's settings, and the place of the key that it comes from. */
  public record Value(String setting, String text, String source) {}

  private final Predicate<String> isSet;
  private final boolean isDirectoryUnmarked;
  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private final Set<String> taken = new HashSet<>();
  private final Map<String, Value> values = new LinkedHashMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();

  /** By problem, the value of a setting that solves it. */
  private final Map<String, Value> remedies = new LinkedHashMap<>();

  /**
   * @param isSet whether the operator has set the setting of this name
   */
  Translation(Predicate<String> isSet, boolean isDirectoryUnmarked) {
    this.isSet = isSet;
    this.isDirectoryUnmarked = isDirectoryUnmarked;
  }

  public List<Value> values() {
    return List.copyOf(values.values());
  }

  /** One line for each key that has no effect, or another one than in RabbitMQ. */
  public List<String> warnings() {
    List<String> all = new ArrayList<>(warnings);
    entries.values().stream()
        .filter(entry -> !taken.contains(entry.key()))
        .forEach(entry -> all.add(entry.source() + ": " + entry.key() + " has no effect here"));
    return all;
  }

  /** The reasons not to start that remain with the values that the node has. */
  public List<String> problems(Predicate<Value> isInEffect) {
    return problems.stream()
        .filter(one -> Optional.ofNullable(remedies.get(one)).filter(isInEffect).isEmpty())
        .toList();
  }

  /** A later entry overrides an earlier one. */
  void add(Entry entry) {
    entries.put(entry.key(), entry);
  }

  /** A list of Erlang's terms replaces the whole list of an earlier source. */
  void replaceList(String key, String source) {
    entries
        .values()
        .removeIf(one -> one.key().startsWith(key + ".") && !one.source().equals(source));
  }

  /**
   * The first of these keys that is there. A later one with another value has no effect, and is
   * reported.
   */
  Optional<Entry> take(String... keys) {
    List<Entry> found = Arrays.stream(keys).map(entries::get).filter(Objects::nonNull).toList();
    found.stream().filter(one -> one.is(found.get(0).value())).forEach(one -> taken.add(one.key()));
    return found.stream().findFirst();
  }

  /** The key itself and those that continue it after a dot, in the order of the files. */
  List<Entry> takeAll(String key) {
    List<Entry> found =
        entries.values().stream()
            .filter(entry -> entry.key().equals(key) || entry.key().startsWith(key + "."))
            .toList();
    found.forEach(entry -> taken.add(entry.key()));
    return found;
  }

  /** Gives a setting the value of the first of these keys that is there. */
  void copy(String setting, String... keys) {
    take(keys).ifPresent(entry -> set(setting, entry.value(), entry));
  }

  void set(String setting, String text, Entry from) {
    values.put(setting, new Value(setting, text, from.source()));
  }

  /** Lowers the number of a key to what its setting permits, so that the node still starts. */
  void cap(String key, long most) {
    Entry entry = entries.get(key);
    if (entry != null
        && entry.value().matches("[0-9]+")
        && new BigInteger(entry.value()).compareTo(BigInteger.valueOf(most)) > 0) {
      warn(entry, "is " + most + " here, the most that Quorate permits");
      add(new Entry(key, Long.toString(most), entry.source()));
    }
  }

  /** Whether the operator has set this setting by its own name. */
  boolean isSet(String setting) {
    return isSet.test(setting);
  }

  /** Whether the node has a data directory that lacks the mark of a new one. */
  boolean isDirectoryUnmarked() {
    return isDirectoryUnmarked;
  }

  /** Whether the operator or an earlier rule has set this setting. */
  boolean has(String setting) {
    return isSet(setting) || values.containsKey(setting);
  }

  void warn(Entry entry, String text) {
    warn(entry.source() + ": " + entry.key() + " " + text);
  }

  void warn(String text) {
    warnings.add(text);
  }

  void refuse(Entry entry, String reason) {
    problem(refusal(entry, reason));
  }

  /** Refuses a key unless a setting has the same value. */
  void refuseUnlessSame(Entry entry, String setting, String reason) {
    refuse(entry, reason);
    remedies.put(refusal(entry, reason), new Value(setting, entry.value(), entry.source()));
  }

  private static String refusal(Entry entry, String reason) {
    return entry.source() + ": " + entry.key() + " cannot be ignored: " + reason;
  }

  /** Refuses the keys with a prefix that no rule has taken, unless they match a pattern. */
  void refuseOthers(String prefix, String harmless) {
    entries.values().stream()
        .filter(entry -> entry.key().startsWith(prefix) && !taken.contains(entry.key()))
        .filter(entry -> !entry.key().matches(harmless))
        .forEach(entry -> refuse(entry, "Quorate has no equivalent"));
  }

  void problem(String text) {
    problems.add(text);
  }
}
