package io.quorate.bridge.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.quorate.bridge.net.BridgeUri;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretsTest {

  @ParameterizedTest
  @CsvSource({
    "amqp://, amqp://, /,",
    "amqp:///%2F, amqp:///%2F, /,",
    "amqp://u:s3cret@my_host:1/a%20b, amqp://my_host:1/a%20b, a b, s3cret",
    "amqp://u:s3cret@+%2F@h, amqp://h, /, s3cret@+/",
    "amqps://u@[::1]/v?password=s3cret&heartbeat=5, amqps://[::1]/v, v,",
    "amqps://h?p%61ssword=s3cret, amqps://h, /,"
  })
  void aUriIsShownWithoutItsSecrets(String text, String shown, String vhost, String password) {
    BridgeUri uri = BridgeUri.parse(text);
    assertThat(uri).hasToString(shown);
    assertThat(uri.vhost()).isEqualTo(vhost);
    assertThat(uri.password()).isEqualTo(password);
    assertThat(uri.redacted()).doesNotContain("s3cret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "u:s3cret@h",
        "ftp://u:s3cret@h",
        "amqp://u:1/s3cret@h",
        "amqp://u:1?s3cret@h",
        "amqp://u:1?verify=s3cret@h",
        "amqp://u:s3cret%@h",
        "amqp://u:s3cret@h:99999",
        "amqp://u:s3cret@h/a/b"
      })
  void anErrorDoesNotRepeatTheUri(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> BridgeUri.parse(text))
        .withMessageNotContaining("s3cret");
  }

  @Test
  void aHiddenSecretReturnsOnlyToItsOwnAddress() {
    Map<String, Object> stored =
        Map.of("dest-uri", List.of("https://h/s3cret?s3cret"), "dest-secrets", List.of("s3cret"));
    Object hidden = Secrets.hide(stored);
    assertThat(hidden.toString()).doesNotContain("s3cret");
    assertThat(Secrets.restore(hidden, stored)).isEqualTo(stored);

    Map<String, Object> elsewhere =
        Map.of("dest-uri", "https://other", "dest-secrets", List.of(BridgeUri.HIDDEN));
    assertThat(Secrets.hasPlaceholder(Secrets.restore(elsewhere, stored))).isTrue();
  }
}
