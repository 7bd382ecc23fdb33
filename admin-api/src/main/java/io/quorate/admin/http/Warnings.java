package io.quorate.admin.http;

/**
 * The warnings of one call. Clients of RabbitMQ expect no body, so a header of the reply has their
 * number, and the first of them. Thread-safe.
 */
final class Warnings {

  static final String HEADER = "Quorate-Warnings";

  /** Proxies refuse replies with more than 4 KiB of headers. */
  private static final int MAX_HEADER = 2_000;

  private final StringBuilder first = new StringBuilder();
  private int count;

  synchronized void add(String warning) {
    count++;
    if (first.length() <= MAX_HEADER) {
      first.append("; ").append(warning, 0, Math.min(warning.length(), MAX_HEADER));
    }
  }

  synchronized boolean isEmpty() {
    return count == 0;
  }

  /** One line of ASCII. */
  synchronized String header() {
    String text = (count + first.toString()).replaceAll("[^ -~]", "?");
    return text.length() <= MAX_HEADER ? text : text.substring(0, MAX_HEADER) + "...";
  }
}
