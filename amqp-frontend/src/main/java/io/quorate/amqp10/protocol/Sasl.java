package io.quorate.amqp10.protocol;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.WireWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The frames of a login (specification 5.3.3). */
public final class Sasl {

  static final int MECHANISMS = 0x40;
  static final int INIT = 0x41;
  static final int OUTCOME = 0x44;

  /** The client has logged in. */
  public static final int OK = 0;

  /** The login is refused. */
  public static final int REFUSED = 1;

  /** The client's choice of a mechanism, with its first response. */
  public record Init(String mechanism, byte[] response) {}

  private Sasl() {}

  public static void writeMechanisms(WireWriter out, List<String> mechanisms) {
    FieldWriter fields = new FieldWriter(out, MECHANISMS);
    fields.symbols(mechanisms);
    fields.end();
  }

  public static void writeOutcome(WireWriter out, int code) {
    FieldWriter fields = new FieldWriter(out, OUTCOME);
    fields.octet(code);
    fields.end();
  }

  /** Reads {@code sasl-init}, the only frame that a client may send. */
  public static Init readInit(ValueReader in) {
    int descriptor = in.octet() == ValueReader.DESCRIBED ? Descriptors.read(in) : 0;
    if (descriptor != INIT) {
      throw ValueReader.malformed("expected sasl-init, got descriptor 0x%02x", descriptor);
    }
    FieldReader fields = new FieldReader(in);
    String mechanism = fields.requiredSymbol("mechanism");
    @Nullable ByteString response = fields.binary("initial-response");
    fields.end();
    return new Init(mechanism, response == null ? new byte[0] : response.toByteArray());
  }
}
