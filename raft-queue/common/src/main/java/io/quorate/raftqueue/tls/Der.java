package io.quorate.raftqueue.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An element of ASN.1 in the encoding DER (X.690), for which the JDK has no public class. Malformed
 * input causes an {@link IllegalArgumentException}.
 */
final class Der {

  static final int INTEGER = 0x02;
  static final int OCTET_STRING = 0x04;
  static final int NULL = 0x05;
  static final int OID = 0x06;
  static final int SEQUENCE = 0x30;

  /** The tag {@code [0]} around other elements. */
  static final int FIRST_OPTION = 0xa0;

  private final int tag;
  private final byte[] value;

  private Der(int tag, byte[] value) {
    this.tag = tag;
    this.value = value;
  }

  /** The first element of the bytes. */
  static Der parse(byte[] bytes) {
    return new Der(SEQUENCE, bytes).child(0);
  }

  /** Writes an element. */
  static byte[] encode(int tag, byte[]... parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    out.write(tag);
    if (length >= 0x80) {
      int count = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + 7) / 8;
      out.write(0x80 | count);
      for (int i = count - 1; i > 0; i--) {
        out.write(length >> (8 * i));
      }
    }
    out.write(length);
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  int tag() {
    return tag;
  }

  byte[] value() {
    return value.clone();
  }

  int intValue() {
    require(tag == INTEGER && value.length <= Integer.BYTES);
    return new BigInteger(value).intValue();
  }

  /** An object identifier, such as 2.5.4.3. */
  String oid() {
    require(tag == OID);
    StringBuilder text = new StringBuilder();
    BigInteger number = BigInteger.ZERO;
    for (byte part : value) {
      number = number.shiftLeft(7).or(BigInteger.valueOf(part & 0x7f));
      if (part >= 0) {
        if (text.isEmpty()) { // the first two numbers are stored as one
          int first = number.min(BigInteger.valueOf(80)).intValue() / 40;
          text.append(first);
          number = number.subtract(BigInteger.valueOf(40L * first));
        }
        text.append('.').append(number);
        number = BigInteger.ZERO;
      }
    }
    return text.toString();
  }

  Der child(int index) {
    List<Der> all = children();
    require(index < all.size());
    return all.get(index);
  }

  List<Der> children() {
    List<Der> all = new ArrayList<>();
    int at = 0;
    while (at < value.length) {
      require(at + 2 <= value.length);
      int childTag = value[at++] & 0xff;
      int length = value[at++] & 0xff;
      if (length >= 0x80) {
        int count = length & 0x7f;
        require(count >= 1 && count <= 3 && at + count <= value.length);
        length = new BigInteger(1, value, at, count).intValue();
        at += count;
      }
      require(at + length <= value.length);
      all.add(new Der(childTag, Arrays.copyOfRange(value, at, at + length)));
      at += length;
    }
    return all;
  }

  private static void require(boolean isWellFormed) {
    if (!isWellFormed) {
      throw new IllegalArgumentException("malformed DER");
    }
  }
}
