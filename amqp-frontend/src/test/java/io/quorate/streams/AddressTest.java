package io.quorate.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.quorate.raftqueue.settings.SettingValues;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressTest {

  @ParameterizedTest
  @CsvSource({
    "'', '', false, node, 1",
    "lb:2, :3, false, lb, 2",
    "lb, '', false, lb, 1",
    ":65535, '', false, node, 65535",
    "[::1]:2, '', false, ::1, 2",
    "lb:2, '', true, lb, 1",
    "lb:2, :3, true, lb, 3",
    "lb:2, secure, true, secure, 1"
  })
  void a_missing_part_is_the_one_that_was_reached(
      String plain, String encrypted, boolean isEncrypted, String host, int port) {
    SettingValues settings =
        SettingValues.DEFAULTS
            .with(StreamClientSettings.ADVERTISED_ADDRESS, plain)
            .with(StreamClientSettings.ADVERTISED_TLS_ADDRESS, encrypted);
    assertThat(new Address("node", 1).advertised(settings, isEncrypted))
        .isEqualTo(new Address(host, port));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lb:", "lb:0", "lb:65536", "::1", "tcp://lb:1", "a b"})
  void other_texts_are_refused(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> StreamClientSettings.ADVERTISED_ADDRESS.type().parse(text));
  }
}
