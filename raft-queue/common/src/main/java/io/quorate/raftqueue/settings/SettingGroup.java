package io.quorate.raftqueue.settings;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The settings that one class declares, in the order of the reference. Filled while that class is
 * initialized.
 */
public final class SettingGroup {

  private final List<Setting<?>> declared = new ArrayList<>();

  /**
   * Declares a setting.
   *
   * @param name lower case, a dot after the area: {@code amqp.frame-max}
   * @param defaultText as a user would write it
   * @param documentation the limit or timeout, and what happens when it is reached
   */
  public <T> Setting<T> declare(
      String name, ValueType<T> type, String defaultText, String documentation) {
    return declare(new Setting<>(name, type, defaultText, documentation));
  }

  public <T> Setting<T> declare(Setting<T> setting) {
    declared.add(setting);
    return setting;
  }

  public List<Setting<?>> all() {
    return Collections.unmodifiableList(declared);
  }
}
