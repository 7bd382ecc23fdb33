package io.quorate.raftqueue.settings;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** The values of all settings: those that were set, and the defaults of the others. Immutable. */
public final class SettingValues {

  public static final SettingValues DEFAULTS = new SettingValues(Map.of());

  private final Map<Setting<?>, Object> values;

  private SettingValues(Map<Setting<?>, Object> values) {
    this.values = values;
  }

  /** These values, each of the type of its setting; the others have their defaults. */
  public static SettingValues of(Map<Setting<?>, Object> values) {
    return new SettingValues(Map.copyOf(values));
  }

  /** Reads the default anew each time: a component keeps what it needs often. */
  @SuppressWarnings("unchecked") // only with() puts values there
  public <T> T get(Setting<T> setting) {
    Object value = values.get(setting);
    return value == null ? setting.type().parse(setting.defaultText()) : (T) value;
  }

  /** A size in bytes that fits into an array. */
  public int size(Setting<Long> setting) {
    return Math.toIntExact(get(setting));
  }

  public int millis(Setting<Duration> setting) {
    return Math.toIntExact(get(setting).toMillis());
  }

  /** These values with another one; its range is not checked. */
  public <T> SettingValues with(Setting<T> setting, T value) {
    Map<Setting<?>, Object> changed = new HashMap<>(values);
    changed.put(setting, value);
    return new SettingValues(Map.copyOf(changed));
  }
}
