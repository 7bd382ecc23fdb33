package io.quorate.bridge.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.quorate.frontend.server.ProxySettings;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rule alone: nothing here looks a name up or connects. */
class AllowListTest {

  private static AllowList of(String entry) {
    return new AllowList(List.of(AllowList.Entry.parse(entry)));
  }

  @ParameterizedTest
  @CsvSource({
    "mq.example.com:5671, mq.example.com, 203.0.113.7, 5671, true",
    "MQ.example.com, mq.example.com, 2001:db8::7, 1, true",
    "mq.example.com:5671, mq.example.com, 203.0.113.7, 5672, false",
    "*.example.com:*, a.b.example.com, 203.0.113.7, 443, true",
    "*.example.com, badexample.com, 203.0.113.7, 443, false",
    "*, any.example, 203.0.113.7, 443, true",
    "*, any.example, 127.0.0.1, 443, false",
    "*, any.example, 0.0.0.0, 443, false",
    "*, any.example, 10.1.2.3, 443, false",
    "*, any.example, 100.64.0.1, 443, false",
    "*, any.example, 169.254.0.9, 443, false",
    "*, any.example, ::1, 443, false",
    "*, any.example, ::ffff:192.168.0.1, 443, false",
    "*, any.example, 64:ff9b::a00:1, 443, false",
    "*, any.example, fd12::1, 443, false",
    "*, any.example, fe80::1, 443, false",
    "localhost, localhost, 127.0.0.1, 5672, false",
    "127.0.0.1:5672, localhost, 127.0.0.1, 5672, true",
    "127.0.0.1, 127.0.0.2, 127.0.0.2, 5672, false",
    "10.0.0.0/8:5672, rabbit, 10.9.9.9, 5672, true",
    "10.0.0.0/8:5672, rabbit, 10.9.9.9, 22, false",
    "0.0.0.0/0, rabbit, 192.168.0.1, 5672, true",
    "0.0.0.0/0, rabbit, 169.254.0.9, 80, false",
    "169.254.0.9:5672, rabbit, 169.254.0.9, 5672, true",
    "[fd12::]/16:5672, rabbit, fd12::1, 5672, true",
    "[::1]:5672, ::1, ::1, 5672, true",
    "fd12::/16, rabbit, fd12::1, 1, true",
    "::1, ::1, ::1, 1, true"
  })
  void anEntryAllows(String entry, String host, String literal, int port, boolean isAllowed) {
    var address = ProxySettings.Network.parse(literal).address();
    assertThat(of(entry).allows(host, address, port)).isEqualTo(isAllowed);
  }

  @Test
  void aNameThatNoEntryCouldAllowIsNotLookedUp() {
    assertThat(new AllowList(List.of()).mayAllow("mq.example.com", 5672)).isFalse();
    assertThat(of("a.example.com").mayAllow("mq.example.com", 5672)).isFalse();
    assertThat(of("10.0.0.0/8:5671").mayAllow("mq.example.com", 5672)).isFalse();
    assertThat(of("10.0.0.0/8:5672").mayAllow("mq.example.com", 5672)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a:0", "a:70000", "10.0.0/8", "10.0.0.0/33", "amqp://a", "a*", "1.2"})
  void anInvalidEntryIsRefused(String entry) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> of(entry))
        .withMessageContaining("expected");
  }
}
