package io.quorate.stomp;

import com.google.protobuf.ByteString;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.wire.OctetText;
import io.quorate.stomp.Frame.Version;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a client's octets into frames. It looks at each octet once, in however many pieces a frame
 * arrives, and its memory grows with what has arrived, not with what is announced.
 */
final class FrameReader {

  /** Of the command and all headers. Such headers still fit into a frame of AMQP 0-9-1. */
  static final int MAX_HEAD_BYTES = 64 << 10;

  static final int MAX_HEADERS = 1_000;

  private static final int MAX_BODY_BYTES_BEFORE_LOGIN = 4 << 10;
  private static final byte[] NOTHING = {};

  private Version version = Version.V1_2;
  private int maxBodyBytes = MAX_BODY_BYTES_BEFORE_LOGIN;
  private byte[] buffer = NOTHING;
  // the current line or body begins at start, and does not end before scanned
  private int start;
  private int scanned;
  private int end;
  private @Nullable String command;
  private Map<String, String> headers = new LinkedHashMap<>();
  private int headBytes;
  private boolean isInBody;
  // -1: up to the first NUL
  private int bodyBytes;

  void onLogin(Version negotiated, int bodyLimit) {
    version = negotiated;
    maxBodyBytes = bodyLimit;
  }

  void add(ByteBuffer octets) {
    int size = octets.remaining();
    if (end + size > buffer.length) {
      int kept = end - start;
      byte[] larger = new byte[kept + Math.max(size, kept / 2)];
      System.arraycopy(buffer, start, larger, 0, kept);
      buffer = larger;
      scanned -= start;
      start = 0;
      end = kept;
    }
    octets.get(buffer, end, size);
    end += size;
  }

  /** Frees the memory of the octets that are not read yet. */
  void clear() {
    buffer = NOTHING;
    start = 0;
    scanned = 0;
    end = 0;
  }

  /** Null until another frame is complete. After an exception no frame can follow. */
  @Nullable Frame next() {
    while (!isInBody && scanned < end) {
      byte octet = buffer[scanned++];
      if (command == null && scanned == start + 1 && (octet == 0 || isLineEnd(octet))) {
        start = scanned; // heart-beats, and what clients put between frames
      } else if (++headBytes > MAX_HEAD_BYTES) {
        throw malformed("expected at most %d bytes of headers", MAX_HEAD_BYTES);
      } else if (octet == 0) {
        throw malformed("expected an empty line behind the headers, got the end of the frame");
      } else if (octet == '\n') {
        int length = scanned - 1 - start;
        boolean hasReturn = length > 0 && buffer[scanned - 2] == '\r';
        onLine(OctetText.decode(buffer, start, hasReturn ? length - 1 : length));
        start = scanned;
      }
    }
    Frame frame = isInBody && command != null ? readBody(command) : null;
    if (start == end) {
      clear();
    }
    return frame;
  }

  private static boolean isLineEnd(byte octet) {
    return octet == '\n' || octet == '\r';
  }

  private void onLine(String line) {
    int colon = line.indexOf(':');
    if (command == null) {
      command = line;
    } else if (line.isEmpty()) {
      isInBody = true;
      bodyBytes = announcedLength();
    } else if (colon < 0) {
      throw malformed("expected a header with a colon"); // the line may be a part of a password
    } else if (headers.size() == MAX_HEADERS) {
      throw malformed("expected at most %d headers", MAX_HEADERS);
    } else if (version == Version.V1_0) {
      headers.putIfAbsent(line.substring(0, colon), line.substring(colon + 1).stripLeading());
    } else if (command.equals("CONNECT")) {
      headers.putIfAbsent(line.substring(0, colon), line.substring(colon + 1));
    } else {
      headers.putIfAbsent(unescape(line.substring(0, colon)), unescape(line.substring(colon + 1)));
    }
  }

  private static String unescape(String text) {
    if (text.indexOf('\\') < 0) {
      return text;
    }
    StringBuilder plain = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next == '\\') {
        int escape = ++i < text.length() ? "nrc\\".indexOf(text.charAt(i)) : -1;
        if (escape < 0) {
          throw malformed("expected n, r, c or a backslash behind a backslash in a header");
        }
        next = "\n\r:\\".charAt(escape);
      }
      plain.append(next);
    }
    return plain.toString();
  }

  /** Some clients repeat the headers of a message in its ACK, so only that of SEND counts. */
  private int announcedLength() {
    String text = "SEND".equals(command) ? headers.get(Frame.CONTENT_LENGTH) : null;
    if (text == null) {
      return -1;
    }
    try {
      long length = Long.parseLong(text.strip());
      if (length >= 0) {
        return requireAllowed(length);
      }
    } catch (NumberFormatException e) {
      // refused below
    }
    throw malformed("expected a number of bytes as content-length, got '%.40s'", text);
  }

  private int requireAllowed(long length) {
    if (length > maxBodyBytes) {
      throw Refusals.messageTooLarge(length, maxBodyBytes);
    }
    return (int) length;
  }

  private @Nullable Frame readBody(String name) {
    if (bodyBytes >= 0) {
      scanned = Math.min(end, start + bodyBytes);
    } else {
      while (scanned < end && buffer[scanned] != 0) {
        scanned++;
      }
      requireAllowed(scanned - start);
    }
    if (scanned == end) {
      return null;
    }
    if (buffer[scanned] != 0) {
      throw malformed("expected the end of the frame behind a body of %d bytes", bodyBytes);
    }
    Frame frame = new Frame(name, headers, ByteString.copyFrom(buffer, start, scanned - start));
    start = ++scanned;
    command = null;
    headers = new LinkedHashMap<>();
    headBytes = 0;
    isInBody = false;
    return frame;
  }

  private static StompException malformed(String problem, Object... values) {
    return StompException.fatal("Malformed frame", problem, values);
  }

  /** The octets that it has read and not passed on. */
  int undecodedBytes() {
    return end - start + headBytes;
  }
}
