package io.quorate.raftqueue.api.system;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Reads text as editors and shells save it: UTF-8, UTF-16 or UTF-32, with or without a byte order
 * mark. Other encodings are refused, because a guess would silently change names and passwords.
 */
public final class TextFile {

  private static final int MAX_BYTES = 256 << 20;

  /** Files that were joined with cat have a mark at the start of each part. */
  private static final Pattern BYTE_ORDER_MARKS = Pattern.compile("(?md)^\uFEFF+");

  /** A file gives no text. The message has the cause in the user's words. */
  public static final class UnreadableException extends IOException {
    private static final long serialVersionUID = 1;

    UnreadableException(String message) {
      super(message);
    }
  }

  private TextFile() {}

  /**
   * The text of a file, without byte order marks. Line ends stay as they are.
   *
   * @throws UnreadableException with a message that names the file
   */
  public static String read(Path file) throws UnreadableException {
    if (Files.isDirectory(file)) {
      throw new UnreadableException(
          file
              + ": expected a file, got a directory"
              + " (Docker creates one if the source of a mount does not exist)");
    }
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (IOException e) {
      throw new UnreadableException(file + ": " + reason(e));
    }
    if (bytes.length > MAX_BYTES) {
      throw new UnreadableException(
          "%s: expected a text file of at most %d MiB".formatted(file, MAX_BYTES >> 20));
    }
    return decode(bytes, file + ", ");
  }

  /**
   * The text in the bytes of a file, without byte order marks. Line ends stay as they are.
   *
   * @throws UnreadableException with a message that begins with the line
   */
  public static String decode(byte[] bytes) throws UnreadableException {
    return decode(bytes, "");
  }

  private static String decode(byte[] bytes, String source) throws UnreadableException {
    Charset charset = charsetOf(bytes);
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length);
    boolean isInvalid = charset.newDecoder().decode(in, out, true).isError();
    String text = out.flip().toString();
    if (isInvalid) {
      throw new UnreadableException(
          "%sline %d: the text is not %s (byte 0x%02X). Save the file as UTF-8"
              .formatted(source, (text + ".").lines().count(), charset.name(), in.get()));
    }
    return text.indexOf('\uFEFF') < 0 ? text : BYTE_ORDER_MARKS.matcher(text).replaceAll("");
  }

  /** Why an operation on a file failed, without the name of the file or of a Java class. */
  public static String reason(IOException failure) {
    if (failure instanceof NoSuchFileException) {
      return "no such file";
    }
    if (failure instanceof AccessDeniedException) {
      return "permission denied";
    }
    String reason = failure instanceof FileSystemException e ? e.getReason() : failure.getMessage();
    return reason == null ? "the operating system gave no reason" : reason;
  }

  /** Without a mark, the zero bytes of a first character from ASCII show the encoding. */
  private static Charset charsetOf(byte[] bytes) {
    ByteBuffer start = ByteBuffer.wrap(bytes);
    if (bytes.length >= 4) {
      int first = start.getInt(0);
      if (isMarkOrAscii(first)) {
        return Charset.forName("UTF-32BE");
      }
      if (isMarkOrAscii(Integer.reverseBytes(first))) {
        return Charset.forName("UTF-32LE");
      }
    }
    if (bytes.length >= 2) {
      char first = start.getChar(0);
      if (isMarkOrAscii(first)) {
        return UTF_16BE;
      }
      if (isMarkOrAscii(Character.reverseBytes(first))) {
        return UTF_16LE;
      }
    }
    return UTF_8;
  }

  private static boolean isMarkOrAscii(int character) {
    return character == 0xFEFF || (character > 0 && character < 0x80);
  }
}
