package io.quorate.node.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogEncoderTest {
  private static final String NAME = "ü\"\\\n2026-01-01 ERROR forged\u0085\u202e";
  private static final String SHOWN = "ü\"\\\\u000a2026-01-01 ERROR forged\\u0085\\u202e";

  private static String encode(String format) {
    Exception thrown = new IllegalStateException(NAME, new IOException(NAME));
    thrown.addSuppressed(new IllegalArgumentException(NAME));
    LoggingEvent event =
        new LoggingEvent(
            "",
            new LoggerContext().getLogger("io.quorate.Part"),
            Level.WARN,
            "queue {}",
            thrown,
            new Object[] {NAME});
    LogEncoder encoder = new LogEncoder();
    encoder.setFormat(format);
    return new String(encoder.encode(event), StandardCharsets.UTF_8);
  }

  @Test
  void neitherAMessageNorAnExceptionForgesALineOfText() {
    List<String> lines = encode("text").lines().toList();

    assertThat(lines.get(0))
        .matches("[0-9-]{10} [0-9:.]{12} WARN  Part: queue \\Q" + SHOWN + "\\E");
    assertThat(lines.get(2)).startsWith("\tat " + LogEncoderTest.class.getName());
    assertThat(lines.subList(1, lines.size()))
        .filteredOn(line -> !line.matches("\t+(at |\\.\\.\\. ).*"))
        .containsExactly(
            "java.lang.IllegalStateException: " + SHOWN,
            "\tSuppressed: java.lang.IllegalArgumentException: " + SHOWN,
            "Caused by: java.io.IOException: " + SHOWN);
  }

  @Test
  void jsonHasTheExactMessageAndTheStackTraceInOneLine() {
    String line = encode("json");

    assertThat(line).hasLineCount(1).doesNotContain("\u0085", "\u202e");
    JsonObject read = JsonParser.parseString(line).getAsJsonObject();
    assertThat(read.get("msg").getAsString()).isEqualTo("queue " + NAME);
    assertThat(read.get("level").getAsString()).isEqualTo("warning");
    assertThat(read.get("exception").getAsString()).contains("\n\tat ", "\nCaused by: ");
  }
}
