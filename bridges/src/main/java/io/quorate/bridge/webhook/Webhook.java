package io.quorate.bridge.webhook;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Keys;
import io.quorate.bridge.net.BridgeUri;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where and how a webhook posts.
 *
 * @param headers of a message that the request has too
 * @param retries the pause after each failed attempt
 * @param authorities a file in {@code bridge.files}, as {@code secretsFile} is
 */
public record Webhook(
    BridgeUri uri,
    List<String> headers,
    List<String> secrets,
    @Nullable String secretsFile,
    @Nullable String authorities,
    Duration timeout,
    List<Duration> retries)
    implements Destination.Spec {

  /** Of requests at a time. Each needs a connection. */
  public static final int DEFAULT_WINDOW = 10;

  public static final int MAX_WINDOW = 256;

  private static final int DEFAULT_TIMEOUT_SECONDS = 15;
  private static final int MAX_TIMEOUT_SECONDS = 3_600;
  private static final int MAX_RETRY_SECONDS = 30 * 86_400;
  private static final List<Integer> DEFAULT_RETRY_SECONDS =
      List.of(5, 300, 1_800, 7_200, 18_000, 36_000, 86_400);

  /** Without the names by which a publisher could redirect, split or sign a request. */
  private static final Pattern HEADER =
      Pattern.compile(
          "(?i)(?!(host|connection|keep-alive|te|trailer|upgrade|expect|authorization|x-shovel"
              + "|x-message-id|(content|transfer|proxy|webhook)-.*)$)[a-z0-9_.-]{1,64}");

  /** Reads the keys of the destination. */
  public static Webhook read(Keys keys) {
    List<BridgeUri> uris = keys.uris("dest-uri");
    if (uris.size() > 1) {
      throw keys.invalid("dest-uri", "one HTTP address");
    }
    List<String> headers = texts(keys, "dest-headers");
    if (!headers.stream().allMatch(HEADER.asMatchPredicate())) {
      throw keys.invalid(
          "dest-headers",
          "names of letters, digits, '.', '_' and '-' that HTTP and the webhook do not use themselves");
    }
    List<String> secrets = texts(keys, "dest-secrets");
    try {
      new Signer(secrets);
    } catch (IllegalArgumentException e) {
      throw keys.invalid("dest-secrets: " + e.getMessage());
    }
    return new Webhook(
        uris.get(0),
        headers,
        secrets,
        keys.text("dest-secrets-file"),
        keys.text("dest-cacertfile"),
        seconds(keys.number("dest-timeout", 1, MAX_TIMEOUT_SECONDS, DEFAULT_TIMEOUT_SECONDS)),
        retries(keys));
  }

  private static List<String> texts(Keys keys, String key) {
    List<?> values = keys.list(key);
    if (!values.stream().allMatch(String.class::isInstance)) {
      throw keys.invalid(key, "a text or a list of texts");
    }
    return values.stream().map(String::valueOf).toList();
  }

  private static List<Duration> retries(Keys keys) {
    List<?> values =
        keys.get("dest-retry") == null ? DEFAULT_RETRY_SECONDS : keys.list("dest-retry");
    return values.stream()
        .map(
            value -> {
              if (value instanceof Number number
                  && number.doubleValue() > 0
                  && number.doubleValue() <= MAX_RETRY_SECONDS) {
                return seconds(number.doubleValue());
              }
              throw keys.invalid(
                  "dest-retry", "a list of seconds, above 0 and up to " + MAX_RETRY_SECONDS);
            })
        .toList();
  }

  private static Duration seconds(double seconds) {
    return Duration.ofMillis((long) Math.ceil(seconds * 1_000));
  }

  /** The last pause repeats. */
  Duration pauseAfter(int attempts) {
    return retries.isEmpty()
        ? Duration.ofSeconds(DEFAULT_RETRY_SECONDS.get(0))
        : retries.get(Math.min(attempts, retries.size()) - 1);
  }

  @Override
  public Destination create(Context context, BridgeSpec spec, Hooks hooks) {
    return new WebhookDestination(context, spec, this);
  }

  @Override
  public String toString() {
    return uri.toString(); // without the secrets
  }
}
