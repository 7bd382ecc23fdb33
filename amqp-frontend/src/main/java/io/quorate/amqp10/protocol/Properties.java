package io.quorate.amqp10.protocol;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.WireWriter;
import java.util.Date;
import org.jspecify.annotations.Nullable;

/**
 * The section {@code properties} of a message (specification 3.2.4).
 *
 * @param messageId an {@link Unsigned}, a {@code UUID}, octets or a text, as the correlation id
 * @param absoluteExpiryTime of the message, as a timestamp
 */
public record Properties(
    @Nullable Object messageId,
    @Nullable ByteString userId,
    @Nullable String to,
    @Nullable String subject,
    @Nullable String replyTo,
    @Nullable Object correlationId,
    @Nullable String contentType,
    @Nullable String contentEncoding,
    @Nullable Object absoluteExpiryTime,
    @Nullable Date creationTime,
    @Nullable String groupId) {

  /** Of a message without this section. */
  public static final Properties NONE =
      new Properties(null, null, null, null, null, null, null, null, null, null, null);

  public static Properties read(ValueReader in) {
    FieldReader fields = new FieldReader(in);
    Properties properties =
        new Properties(
            fields.any(),
            fields.binary("user-id"),
            fields.string("to"),
            fields.string("subject"),
            fields.string("reply-to"),
            fields.any(),
            fields.symbol("content-type"),
            fields.symbol("content-encoding"),
            fields.any(),
            fields.any() instanceof Date time ? time : null,
            fields.string("group-id"));
    fields.end();
    return properties;
  }

  public void write(WireWriter out) {
    FieldWriter fields = new FieldWriter(out, Section.PROPERTIES);
    fields.value(messageId);
    fields.binary(userId);
    fields.string(to);
    fields.string(subject);
    fields.string(replyTo);
    fields.value(correlationId);
    fields.symbol(contentType);
    fields.symbol(contentEncoding);
    fields.value(absoluteExpiryTime);
    fields.value(creationTime);
    fields.string(groupId);
    fields.end();
  }
}
