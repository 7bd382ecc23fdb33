package io.quorate.bridge.run;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.quorate.bridge.BridgeSpec;
import io.quorate.raftqueue.api.admin.Bridges.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** What nodes tell each other of their bridges: packed JSON, which later releases can extend. */
final class Reports {

  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private Reports() {}

  static ByteString encode(Object value) {
    ByteString.Output bytes = ByteString.newOutput();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      JSON.writeValue(out, value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteString();
  }

  static List<Status> decodeStatus(ByteString bytes) {
    return bytes.isEmpty() ? List.of() : List.of(decode(bytes, Status[].class));
  }

  static BridgeSpec.Key decodeKey(ByteString bytes) {
    return decode(bytes, BridgeSpec.Key.class);
  }

  static List<BridgeSpec.Key> decodeKeys(ByteString bytes) {
    return List.of(decode(bytes, BridgeSpec.Key[].class));
  }

  private static <T> T decode(ByteString bytes, Class<T> type) {
    try (InputStream in = new GZIPInputStream(bytes.newInput())) {
      return JSON.readValue(in, type);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
