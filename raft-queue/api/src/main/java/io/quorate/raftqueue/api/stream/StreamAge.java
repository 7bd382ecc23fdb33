package io.quorate.raftqueue.api.stream;

import java.math.BigInteger;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Ages as {@code x-max-age} and {@code x-stream-offset} have them, such as {@code 10m}. */
public final class StreamAge {

  /** For error texts. */
  public static final String EXPECTED = "a number above 0 and one of Y, M, D, h, m, s, such as 7D";

  public static final long INVALID = -1;

  private static final long DAY_MS = 86_400_000;
  private static final Map<String, Long> UNITS =
      Map.of(
          "Y",
          365 * DAY_MS,
          "M",
          30 * DAY_MS,
          "D",
          DAY_MS,
          "h",
          3_600_000L,
          "m",
          60_000L,
          "s",
          1_000L);
  private static final Pattern FORM = Pattern.compile("([0-9]{1,100})([YMDhms])");

  /** Longer ages count as this one, so that a time plus or minus an age cannot overflow. */
  private static final BigInteger MAX_MS = BigInteger.valueOf(Long.MAX_VALUE / 4);

  private StreamAge() {}

  /** In milliseconds, or {@link #INVALID}. */
  public static long parseMs(String text) {
    Matcher age = FORM.matcher(text);
    if (!age.matches()) {
      return INVALID;
    }
    BigInteger unit = BigInteger.valueOf(UNITS.getOrDefault(age.group(2), 0L));
    long ms = new BigInteger(age.group(1)).multiply(unit).min(MAX_MS).longValue();
    return ms > 0 ? ms : INVALID;
  }
}
