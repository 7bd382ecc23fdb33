package io.quorate.amqp10.protocol;

import io.quorate.frontend.wire.WireWriter;

/**
 * The section {@code header} of a message (specification 3.2.1).
 *
 * @param priority {@link Performative#NONE} without one
 * @param ttl in milliseconds; {@link Performative#NONE} without one
 * @param deliveryCount of earlier, unsuccessful deliveries
 */
public record Header(
    boolean durable, int priority, long ttl, boolean firstAcquirer, long deliveryCount) {

  /** Of a message without this section. */
  public static final Header NONE = new Header(false, FieldReader.NONE, FieldReader.NONE, false, 0);

  public static Header read(ValueReader in) {
    FieldReader fields = new FieldReader(in);
    Header header =
        new Header(
            fields.flag("durable", false),
            (int) fields.unsigned("priority", FieldReader.NONE),
            fields.unsigned("ttl", FieldReader.NONE),
            fields.flag("first-acquirer", false),
            fields.unsigned("delivery-count", 0));
    fields.end();
    return header;
  }

  public void write(WireWriter out) {
    FieldWriter fields = new FieldWriter(out, Section.HEADER);
    fields.flag(durable);
    fields.value(priority == FieldReader.NONE ? null : Unsigned.octet(priority));
    fields.uint(ttl);
    fields.flag(firstAcquirer);
    fields.uint(deliveryCount);
    fields.end();
  }
}
