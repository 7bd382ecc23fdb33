package io.quorate.raftqueue.settings;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The values of all settings: those that were set, and the defaults of the others. They stay as
 * they are, except for the live settings of a node. Thread-safe.
 */
public final class SettingValues {

  public static final SettingValues DEFAULTS = new SettingValues(Map.of());

  private volatile Map<Setting<?>, Object> values;

  /** Each new connection reads dozens of them. */
  private final Map<Setting<?>, Object> parsedDefaults = new ConcurrentHashMap<>();

  private SettingValues(Map<Setting<?>, Object> values) {
    this.values = values;
  }

  /** These values, each of the type of its setting; the others have their defaults. */
  public static SettingValues of(Map<Setting<?>, Object> values) {
    return new SettingValues(Map.copyOf(values));
  }

  @SuppressWarnings("unchecked") // only with() and of() put values there
  public <T> T get(Setting<T> setting) {
    Object value = values.get(setting);
    return (T)
        (value == null
            ? parsedDefaults.computeIfAbsent(setting, one -> one.type().parse(one.defaultText()))
            : value);
  }

  /** A size in bytes that fits into an array. */
  public int size(Setting<Long> setting) {
    return Math.toIntExact(get(setting));
  }

  public int millis(Setting<Duration> setting) {
    return Math.toIntExact(get(setting).toMillis());
  }

  /** Changes a value for all who read it from now on. */
  public synchronized <T> void change(Setting<T> setting, T value) {
    values = with(setting, value).values;
  }

  /** These values with another one; its range is not checked. */
  public <T> SettingValues with(Setting<T> setting, T value) {
    Map<Setting<?>, Object> changed = new HashMap<>(values);
    changed.put(setting, value);
    return new SettingValues(Map.copyOf(changed));
  }
}
