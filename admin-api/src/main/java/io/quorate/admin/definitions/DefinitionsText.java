package io.quorate.admin.definitions;

import com.fasterxml.jackson.core.ErrorReportConfiguration;
import com.fasterxml.jackson.core.JsonEncoding;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.io.ContentReference;
import com.fasterxml.jackson.core.io.IOContext;
import com.fasterxml.jackson.core.json.ByteSourceJsonBootstrapper;
import com.fasterxml.jackson.core.util.BufferRecycler;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.nio.charset.Charset;

/** Decodes a file with definitions. A replaced byte would give a queue or a user another name. */
public final class DefinitionsText {

  private DefinitionsText() {}

  /**
   * Jackson tells from the first bytes whether the JSON is UTF-8, UTF-16 or UTF-32.
   *
   * @throws RefusedException COMMAND_INVALID if it has another encoding
   */
  public static String decode(byte[] file) {
    try (IOContext context =
        new IOContext(
            StreamReadConstraints.defaults(),
            StreamWriteConstraints.defaults(),
            ErrorReportConfiguration.defaults(),
            new BufferRecycler(),
            ContentReference.unknown(),
            false)) {
      // Jackson's own reader would replace the invalid bytes of UTF-16.
      JsonEncoding encoding =
          new ByteSourceJsonBootstrapper(context, file, 0, file.length).detectEncoding();
      return TextFile.decode(file, Charset.forName(encoding.getJavaName()));
    } catch (IOException e) {
      throw new RefusedException(
          RefusedException.Reason.COMMAND_INVALID, String.valueOf(e.getMessage()));
    }
  }
}
