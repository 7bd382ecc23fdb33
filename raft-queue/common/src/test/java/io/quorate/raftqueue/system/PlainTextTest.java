package io.quorate.raftqueue.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

class PlainTextTest {
  @Test
  void escapesWhatControlsTheDisplayAndKeepsAllOtherText() {
    assertThat(PlainText.printable("a\nb\033[2J\u0085\u2028\u202e\u2066\udb40\udc41\ud800"))
        .isEqualTo("a\\u000ab\\u001b[2J\\u0085\\u2028\\u202e\\u2066\\udb40\\udc41\\ud800");
    assertThat(PlainText.label("App\\Jobs\\update ü שלום 😀"))
        .isEqualTo("App\\Jobs\\update ü שלום 😀");
    assertThat(PlainText.json("\"\\\n\ud800")).isEqualTo("\"\\\"\\\\\\u000a\ufffd\"");
  }

  @Property(seed = "43")
  void aLabelNamesOneText(@ForAll("names") String name) {
    String label = PlainText.label(name);

    String read =
        Pattern.compile("\\\\u([0-9a-f]{4})")
            .matcher(label)
            .replaceAll(
                one -> Matcher.quoteReplacement("" + (char) Integer.parseInt(one.group(1), 16)));

    assertThat(read).isEqualTo(name);
    assertThat(PlainText.printable(label)).isEqualTo(label);
  }

  @Provide
  Arbitrary<String> names() {
    return Arbitraries.of("\\", "u", "000a", "005c", "202e", "\n", "\u202e", "a")
        .list()
        .ofMaxSize(8)
        .map(parts -> String.join("", parts));
  }
}
