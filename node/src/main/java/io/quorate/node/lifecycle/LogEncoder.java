package io.quorate.node.lifecycle;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import io.quorate.raftqueue.system.GroupNames;
import io.quorate.raftqueue.system.PlainText;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Writes the log of a node in UTF-8, as text or as one JSON object on each line. Messages and
 * exceptions have names from clients in them, so both pass {@link PlainText}.
 */
public final class LogEncoder extends EncoderBase<ILoggingEvent> {
  private static final DateTimeFormatter TEXT_TIME = time("yyyy-MM-dd HH:mm:ss.SSS");

  /** As RabbitMQ writes it, so that the parsers of its log go on working. */
  private static final DateTimeFormatter JSON_TIME = time("yyyy-MM-dd HH:mm:ss.SSSSSSxxx");

  private boolean isJson;

  private static DateTimeFormatter time(String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.ROOT).withZone(ZoneId.systemDefault());
  }

  /** Logback calls this with the setting {@code log.format}. */
  public void setFormat(String format) {
    isJson = format.equals("json");
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    String logger = event.getLoggerName().substring(event.getLoggerName().lastIndexOf('.') + 1);
    String message = GroupNames.replaceIn(String.valueOf(event.getFormattedMessage()));
    StringBuilder trace = new StringBuilder();
    appendTrace(trace, "", "", event.getThrowableProxy());
    String line =
        isJson
            ? json(event, logger, message, trace.toString())
            : "%s %-5s %s: %s\n%s"
                .formatted(
                    TEXT_TIME.format(event.getInstant()),
                    event.getLevel(),
                    logger,
                    PlainText.printable(message),
                    trace);
    return line.getBytes(StandardCharsets.UTF_8);
  }

  private static String json(ILoggingEvent event, String logger, String message, String trace) {
    return "{\"time\":\"%s\",\"level\":\"%s\",\"msg\":%s,\"logger\":%s,\"thread\":%s%s}\n"
        .formatted(
            JSON_TIME.format(event.getInstant()),
            level(event.getLevel()),
            PlainText.json(message),
            PlainText.json(logger),
            PlainText.json(event.getThreadName()),
            trace.isEmpty() ? "" : ",\"exception\":" + PlainText.json(trace));
  }

  /** In RabbitMQ's words. */
  private static String level(Level level) {
    return switch (level.toInt()) {
      case Level.ERROR_INT -> "error";
      case Level.WARN_INT -> "warning";
      case Level.INFO_INT -> "info";
      default -> "debug";
    };
  }

  private static void appendTrace(
      StringBuilder out, String indent, String title, @Nullable IThrowableProxy thrown) {
    if (thrown == null) {
      return;
    }
    out.append(indent).append(title).append(thrown.getClassName());
    String message = GroupNames.replaceIn(String.valueOf(thrown.getMessage()));
    out.append(": ").append(PlainText.printable(message)).append('\n');
    ThrowableProxyUtil.subjoinSTEPArray(out, indent.length() + 1, thrown);
    for (IThrowableProxy suppressed : thrown.getSuppressed()) {
      appendTrace(out, indent + "\t", "Suppressed: ", suppressed);
    }
    appendTrace(out, indent, "Caused by: ", thrown.getCause());
  }

  @Override
  public byte @Nullable [] headerBytes() {
    return null;
  }

  @Override
  public byte @Nullable [] footerBytes() {
    return null;
  }
}
