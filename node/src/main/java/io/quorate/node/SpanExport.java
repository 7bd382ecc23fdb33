package io.quorate.node;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.exporter.internal.FailedExportException;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporterBuilder;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.HttpResponse;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.quorate.frontend.core.MonitoringSettings;
import io.quorate.frontend.core.metrics.MessageTracer;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.settings.SettingValues;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends spans to an OpenTelemetry collector, from a thread of the library. While the collector is
 * slow or gone, spans are dropped. Only this class loads the library. Thread-safe.
 */
final class SpanExport implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("Node");
  private static final String PATH = "/v1/traces";
  private static final int MAX_WAITING = 4_096;
  private static final Duration DELAY = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final String endpoint;
  private final SdkTracerProvider provider;
  private final Tracer tracer;
  private final Counter exported;
  private final Counter dropped;

  /** The library would drop spans without telling how many. */
  private final Semaphore room = new Semaphore(MAX_WAITING);

  private final AtomicBoolean isFailing = new AtomicBoolean();

  /**
   * @param node its name in RabbitMQ's form
   */
  SpanExport(SettingValues settings, String cluster, String node, MeterRegistry registry) {
    String base = settings.get(MonitoringSettings.OTEL_ENDPOINT).replaceFirst("/$", "");
    this.endpoint = base.endsWith(PATH) ? base : base + PATH;
    this.exported = registry.counter("quorate.spans", "outcome", "exported");
    this.dropped = registry.counter("quorate.spans", "outcome", "dropped");
    OtlpHttpSpanExporterBuilder http =
        OtlpHttpSpanExporter.builder().setEndpoint(endpoint).setTimeout(TIMEOUT);
    for (String header : settings.get(MonitoringSettings.OTEL_HEADERS).split(",", -1)) {
      if (!header.isEmpty()) {
        String[] parts = header.split("=", 2);
        http.addHeader(parts[0].strip(), decode(parts[1].strip()));
      }
    }
    this.provider =
        SdkTracerProvider.builder()
            .addResource(
                Resource.builder()
                    .put("service.name", "quorate")
                    .put("service.namespace", cluster)
                    .put("service.instance.id", node)
                    .put("service.version", Release.THIS.version())
                    .build())
            .addSpanProcessor(
                BatchSpanProcessor.builder(new Counted(http.build()))
                    .setScheduleDelay(DELAY)
                    .setMaxQueueSize(MAX_WAITING)
                    .build())
            .build();
    this.tracer = provider.get("io.quorate");
  }

  /** Does not block. */
  void add(MessageTracer.Span span) {
    if (!room.tryAcquire()) {
      dropped.increment();
      return;
    }
    SpanContext parent =
        SpanContext.createFromRemoteParent(
            span.traceId(), span.parentId(), TraceFlags.getSampled(), TraceState.getDefault());
    Span made =
        tracer
            .spanBuilder(span.name())
            .setParent(Context.root().with(Span.wrap(parent)))
            .setSpanKind(
                span.step() == MessageTracer.Step.PUBLISH ? SpanKind.SERVER : SpanKind.INTERNAL)
            .setStartTimestamp(span.start())
            .startSpan();
    span.attributes().forEach((name, value) -> set(made, name, value));
    String error = span.error();
    if (error != null) {
      made.setStatus(StatusCode.ERROR, error);
    }
    made.end(span.end());
  }

  private static void set(Span span, String name, Object value) {
    if (value instanceof Long number) {
      span.setAttribute(name, number);
    } else if (value instanceof Boolean flag) {
      span.setAttribute(name, flag);
    } else {
      span.setAttribute(name, value.toString());
    }
  }

  /** Logs one line when the collector fails, and one when it is back. */
  private void onAnswered(int spans, CompletableResultCode result) {
    room.release(spans);
    boolean isSent = result.isSuccess();
    (isSent ? exported : dropped).increment(spans);
    if (isFailing.getAndSet(!isSent) != isSent) {
      return;
    }
    if (isSent) {
      LOG.info("the collector at {} takes spans again", endpoint);
    } else {
      LOG.warn(
          "spans are dropped: the collector at {} {}", endpoint, why(result.getFailureThrowable()));
    }
  }

  private static String why(@Nullable Throwable failure) {
    if (failure instanceof FailedExportException.HttpExportException http) {
      HttpResponse response = http.getResponse();
      return response == null
          ? "does not answer: " + http.getCause()
          : "answers with status " + response.getStatusCode();
    }
    return "does not take them: " + failure;
  }

  private final class Counted implements SpanExporter {
    private final SpanExporter http;

    Counted(SpanExporter http) {
      this.http = http;
    }

    @Override
    public CompletableResultCode export(Collection<SpanData> spans) {
      int count = spans.size();
      CompletableResultCode result = send(spans);
      return result.whenComplete(() -> onAnswered(count, result));
    }

    private CompletableResultCode send(Collection<SpanData> spans) {
      try {
        return http.export(spans);
      } catch (RuntimeException e) {
        return CompletableResultCode.ofExceptionalFailure(e);
      }
    }

    @Override
    public CompletableResultCode flush() {
      return http.flush();
    }

    @Override
    public CompletableResultCode shutdown() {
      return http.shutdown();
    }
  }

  /** The stop of a node does not wait long for a collector. */
  @Override
  public void close() {
    provider.shutdown().join(DELAY.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * As in OpenTelemetry's variable, {@code %20} is a space. What is no printable character stays as
   * it is.
   */
  static String decode(String value) {
    return Pattern.compile("(?i)%(?!7f)([2-7][0-9a-f])")
        .matcher(value)
        .replaceAll(
            code ->
                Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 16))));
  }
}
