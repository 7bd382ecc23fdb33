package io.quorate.frontend.core.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.PropertyEncoder;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.settings.SettingValues;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MessageTracerTest {
  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String PARENT = "b7ad6b7169203331";
  private static final String SAMPLED = "00-" + TRACE + "-" + PARENT + "-01";

  private final List<MessageTracer.Span> spans = new ArrayList<>();
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private long nanos;
  private final MessageTracer tracer =
      new MessageTracer(spans::add, SettingValues.DEFAULTS, registry, () -> nanos);

  private static Message message(Object header) {
    return Message.newBuilder()
        .setExchange("a\n\u202e")
        .setProperties(PropertyEncoder.withHeader(BasicFormat.NO_PROPERTIES, "traceparent", header))
        .build();
  }

  private boolean isTraced(Object header) {
    return tracer.onPublish("/", message(header), 1) != null;
  }

  @Test
  void onlyAValidSampledParentCounts() {
    assertThat(
            List.<Object>of(
                SAMPLED,
                SAMPLED.getBytes(StandardCharsets.UTF_8),
                "01" + SAMPLED.substring(2) + "-more"))
        .allMatch(this::isTraced);
    assertThat(
            List.<Object>of(
                SAMPLED.replace("-01", "-00"),
                SAMPLED.replace("-01", "-02"),
                SAMPLED.replace(TRACE, "0".repeat(32)),
                SAMPLED.replace(PARENT, "0".repeat(16)),
                SAMPLED.toUpperCase(Locale.ROOT),
                SAMPLED + "-more",
                SAMPLED + "\n",
                "ff" + SAMPLED.substring(2),
                List.of(SAMPLED),
                1))
        .noneMatch(this::isTraced);
  }

  @Test
  void aSpanLastsUntilTheAnswerAndShowsNamesAsText() {
    Completion answer = tracer.onPublish("/", message(SAMPLED), 1);
    nanos += 5_000;
    answer.done(Outcome.REJECTED);

    MessageTracer.Span span = spans.get(0);
    assertThat(List.of(span.traceId(), span.parentId())).containsExactly(TRACE, PARENT);
    assertThat(span.name()).isEqualTo("publish a\\u000a\\u202e");
    assertThat(Duration.between(span.start(), span.end())).hasNanos(5_000);
    assertThat(span.error()).contains("refused");
  }

  @Test
  void aSecondHasAThousandSpans() {
    assertThat(IntStream.range(0, 1_200).filter(i -> isTraced(SAMPLED)).count()).isEqualTo(1_000);
    assertThat(registry.counter("quorate.spans", "outcome", "over-limit").count()).isEqualTo(200);
    nanos += 1_000_000_000;
    assertThat(isTraced(SAMPLED)).isTrue();
  }
}
