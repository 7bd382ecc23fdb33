package io.quorate.admin.cli.command;

import com.google.protobuf.Value;
import io.quorate.admin.Structs;
import java.util.regex.Pattern;

/**
 * Decides whether a typed value is a text, an integer or a boolean. A key that the broker reads has
 * the type that the broker expects. With any other key, a value is no text only if it is printed
 * again as it was typed. The console has the same lists of settings in {@code format.ts}.
 */
public final class TypedValues {

  /** Settings that are names, as keys of policies. Most are also arguments, with {@code x-}. */
  static final String TEXT_SETTINGS =
      "alternate-exchange|dead-letter-(exchange|routing-key)|deduplication-header|transform"
          + "|history-stream|federation-upstream(-set|-pattern)?|hash-(header|property)";

  private static final Pattern TEXT_OF_POLICY = Pattern.compile(TEXT_SETTINGS);
  private static final Pattern TEXT_ARGUMENT = Pattern.compile("(x-)?(" + TEXT_SETTINGS + ")");
  private static final Pattern TEXT_HEADER = Pattern.compile("x-(producer|stream-filter-value)");

  private static final Pattern TEXT_OF_BRIDGE =
      Pattern.compile(
          "((src|dest)-)?(queue|exchange(-key)?|address|consumer-(name|tag)|cacertfile"
              + "|secrets-file|upstream)");

  /** These keys take a list of texts, or a single one. */
  private static final Pattern TEXTS_OF_BRIDGE = Pattern.compile("dest-(headers|secrets)");

  /** Settings that are numbers, as arguments without their {@code x-}. */
  static final String NUMBER_SETTINGS =
      "message-ttl|expires|consumer-timeout|max-(in-memory-)?(length|bytes)|max-length-bytes"
          + "|delivery-limit|max-(delivery-rate|priority|hops|unacked)"
          + "|tenant-max-(unacked|length|delivery-rate)|delayed-retry-(min|max)"
          + "|cache-(size|ttl)|queue-version|quorum-(initial|target)-group-size"
          + "|initial-cluster-size|stream-(max-segment|filter)-size-bytes|stream-partition-order";

  private static final Pattern NUMBER_KEY =
      Pattern.compile("x-(" + NUMBER_SETTINGS + "|delay|sequence(-floor)?|producer-epoch)");

  /** The API carries numbers as doubles, which have every integer of 15 digits. */
  private static final Pattern DIGITS = Pattern.compile("-?[0-9]{1,15}");

  private static final Pattern PLAIN_INTEGER = Pattern.compile("0|-?[1-9][0-9]{0,14}");

  private TypedValues() {}

  /** The value of an argument of a queue or an exchange. */
  public static Value ofArgument(String key, String text) {
    return TEXT_ARGUMENT.matcher(key).matches() ? Structs.value(text) : ofHeader(key, text);
  }

  /** The value of a header, or of the argument of a binding, which is compared with headers. */
  public static Value ofHeader(String key, String text) {
    return TEXT_HEADER.matcher(key).matches()
        ? Structs.value(text)
        : guess(text, NUMBER_KEY.matcher(key).matches() ? DIGITS : PLAIN_INTEGER);
  }

  public static boolean isTextOfPolicy(String key) {
    return TEXT_OF_POLICY.matcher(key).matches();
  }

  /** Whether the value of a key of a bridge is written in JSON. */
  public static boolean isJsonOfBridge(String key, String text) {
    return !TEXT_OF_BRIDGE.matcher(key).matches() && (text.startsWith("[") || text.startsWith("{"));
  }

  /** The value of a key of a bridge, unless it is JSON. The broker reads all of these keys. */
  public static Value ofBridge(String key, String text) {
    return TEXT_OF_BRIDGE.matcher(key).matches() || TEXTS_OF_BRIDGE.matcher(key).matches()
        ? Structs.value(text)
        : guess(text, DIGITS);
  }

  private static Value guess(String text, Pattern integer) {
    if (integer.matcher(text).matches()) {
      return Structs.value(Long.parseLong(text));
    }
    return text.equals("true") || text.equals("false")
        ? Structs.value(text.equals("true"))
        : Structs.value(text);
  }
}
