package io.quorate.admin;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.List;

/**
 * How a reply names the nodes and shards whose part it lacks, such as {@code node 3} or {@code
 * shard 1}.
 */
public final class Incomplete {

  /** The list of texts in a response of gRPC, and in a page of an HTTP list. */
  public static final String FIELD = "incomplete";

  /** The header of an HTTP reply, with commas between the texts. A whole reply does not have it. */
  public static final String HEADER = "Quorate-Incomplete";

  private Incomplete() {}

  /** What a response lacks; empty if it is whole. */
  public static List<String> of(Message response) {
    FieldDescriptor field = response.getDescriptorForType().findFieldByName(FIELD);
    return field == null
        ? List.of()
        : ((List<?>) response.getField(field)).stream().map(String::valueOf).toList();
  }

  /** The sentence for a user. */
  public static String describe(String missing) {
    return "the answer is incomplete, because there was no reply from " + missing;
  }
}
