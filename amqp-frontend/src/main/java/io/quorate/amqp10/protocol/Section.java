package io.quorate.amqp10.protocol;

import io.quorate.frontend.wire.WireWriter;

/** The sections of a message, by their descriptors, which rise in their order (3.2). */
public final class Section {

  public static final int HEADER = 0x70;
  public static final int DELIVERY_ANNOTATIONS = 0x71;
  public static final int MESSAGE_ANNOTATIONS = 0x72;
  public static final int PROPERTIES = 0x73;
  public static final int APPLICATION_PROPERTIES = 0x74;
  public static final int DATA = 0x75;
  public static final int SEQUENCE = 0x76;
  public static final int VALUE = 0x77;
  public static final int FOOTER = 0x78;

  private Section() {}

  /** Reads where a section begins, and moves to its value. */
  public static int begin(ValueReader in) {
    if (in.octet() != ValueReader.DESCRIBED) {
      throw ValueReader.malformed("a section of a message without a descriptor");
    }
    return Descriptors.read(in);
  }

  /** Moves behind the value of a section without reading what is in it. */
  public static void skip(ValueReader in) {
    in.skip();
  }

  /** Writes the descriptor of a section; its value follows. */
  public static void write(WireWriter out, int section) {
    out.putByte(ValueReader.DESCRIBED);
    out.putByte(0x53);
    out.putByte(section);
  }
}
