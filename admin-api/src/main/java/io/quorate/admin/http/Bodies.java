package io.quorate.admin.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.admin.definitions.DefinitionsText;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.nio.charset.Charset;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The text of a request. It is JSON whatever its content type says: {@code curl -d} calls every
 * body a form. Only a file of definitions can be in a real form, as {@code curl -F} sends it.
 */
final class Bodies {

  private static final String CONTENT_TYPE = "content-type";
  private static final Pattern FILE_FIELD =
      Pattern.compile("(?im)^content-disposition:.*;\\s*name=\"?file\"?\\s*(;|$)");

  private Bodies() {}

  /** Hides the content type from Vert.x, which would decode forms and refuse invalid ones. */
  static void read(RoutingContext context, BodyHandler reader) {
    MultiMap headers = context.request().headers();
    String type = headers.get(CONTENT_TYPE);
    context.put(CONTENT_TYPE, type == null ? "" : type);
    headers.remove(CONTENT_TYPE);
    reader.handle(context);
  }

  /** The size of the body; {@code limit} if it comes in chunks. Netty has checked the header. */
  static long expectedBytes(HttpServerRequest request, long limit) {
    String length = request.getHeader("content-length");
    return request.getHeader("transfer-encoding") != null
        ? limit
        : length == null ? 0 : Long.parseLong(length.strip());
  }

  /** Throws if the bytes are no text: a replaced byte would change a name or a password. */
  static String text(RoutingContext context, boolean isFile) {
    if (context.body().isEmpty()) {
      return "";
    }
    byte[] body = context.body().buffer().getBytes();
    String type = context.get(CONTENT_TYPE);
    if (isFile && type.toLowerCase(Locale.ROOT).startsWith("multipart/")) {
      return DefinitionsText.decode(fileOfForm(body, parameter(type, "boundary")));
    }
    Charset named = charset(parameter(type, "charset"));
    return named.equals(UTF_8) ? DefinitionsText.decode(body) : new String(body, named);
  }

  private static @Nullable String parameter(String type, String name) {
    Matcher found =
        Pattern.compile("(?i);\\s*" + name + "=(?:\"([^\"]*)|([^;\\s]*))").matcher(type);
    return !found.find() ? null : found.group(1) != null ? found.group(1) : found.group(2);
  }

  private static Charset charset(@Nullable String name) {
    try {
      return name == null ? UTF_8 : Charset.forName(name);
    } catch (IllegalArgumentException e) {
      return UTF_8; // RabbitMQ does not read the name at all
    }
  }

  /** The field {@code file} of a form (RFC 7578), as bytes: the file has its own encoding. */
  private static byte[] fileOfForm(byte[] body, @Nullable String boundary) {
    String form = "\r\n" + new String(body, ISO_8859_1);
    String delimiter = "\r\n--" + boundary;
    int start = boundary == null ? -1 : form.indexOf(delimiter);
    while (start >= 0) {
      int end = form.indexOf(delimiter, start + delimiter.length());
      int headersEnd = form.indexOf("\r\n\r\n", start);
      if (headersEnd < 0 || end < headersEnd) {
        break;
      } else if (FILE_FIELD.matcher(form).region(start, headersEnd).find()) {
        return form.substring(Math.min(headersEnd + 4, end), end).getBytes(ISO_8859_1);
      }
      start = end;
    }
    throw HttpError.badRequest(
        "the form has no definitions: expected the field 'file', as in curl -F file=@NAME.json");
  }
}
