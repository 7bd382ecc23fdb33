package io.quorate.admin.grpc;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Comparator;

/** The last queue of a page. Valid on every node. */
record PageToken(String vhost, String name) {

  /** Before the first queue. */
  static final PageToken START = new PageToken("", "");

  static final Comparator<QueueDefinition> ORDER =
      Comparator.comparing(QueueDefinition::vhost).thenComparing(QueueDefinition::name);

  private static final int FORMAT = 1;

  static PageToken after(QueueDefinition queue) {
    return new PageToken(queue.vhost(), queue.name());
  }

  boolean isBefore(QueueDefinition queue) {
    int order = vhost.compareTo(queue.vhost());
    return order < 0 || (order == 0 && name.compareTo(queue.name()) < 0);
  }

  String encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeByte(FORMAT);
      out.writeUTF(vhost);
      out.writeUTF(name);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  static PageToken decode(String token) {
    if (token.isEmpty()) {
      return START;
    }
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(token);
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
      if (in.readUnsignedByte() == FORMAT) {
        PageToken decoded = new PageToken(in.readUTF(), in.readUTF());
        if (in.read() < 0) {
          return decoded;
        }
      }
    } catch (IOException | IllegalArgumentException e) {
      throw invalidToken();
    }
    throw invalidToken();
  }

  private static RuntimeException invalidToken() {
    return Replies.invalid(
        "invalid page_token: expected next_page_token of the previous page, or an empty token for"
            + " the first page");
  }
}
