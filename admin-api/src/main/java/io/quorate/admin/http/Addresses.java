package io.quorate.admin.http;

import io.vertx.ext.web.RoutingContext;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Looks at the address of a request before Vert.x decodes it and merges its slashes. */
final class Addresses {

  private static final Pattern BAD_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");

  /** Up to the name of an exchange, if that is empty: clients insert the default one's so. */
  private static final Pattern BEFORE_EMPTY_EXCHANGE =
      Pattern.compile(
          "^/api/(exchanges/[^/?]+/(?=/(publish|bindings/))|bindings/[^/?]+/e/(?=/[qe]/))");

  private Addresses() {}

  static void check(RoutingContext context, String prefix) {
    String address = context.request().uri();
    Matcher empty = BEFORE_EMPTY_EXCHANGE.matcher(address);
    if (BAD_ESCAPE.matcher(address).find()) {
      Responses.fail(
          context,
          HttpError.badRequest(
              "invalid address: expected two hexadecimal digits after %; write %25 for the sign"));
    } else if (address.startsWith(prefix)
        && empty.region(prefix.length(), address.length()).find()) {
      context.reroute(
          prefix + empty.group() + Call.DEFAULT_EXCHANGE + address.substring(empty.end()));
    } else {
      context.next();
    }
  }
}
