package io.quorate.admin.grpc;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Refuses a request with a field or an enum value that this node does not know. Protobuf would skip
 * it, so the node would do something else than a newer client has asked for. Nodes do not call this
 * API, and a client of an earlier release sends only what this one knows.
 */
final class UnknownFields implements ServerInterceptor {

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new ForwardingServerCallListener<>() {
      private ServerCall.Listener<Q> handler = next.startCall(call, headers);

      @Override
      protected ServerCall.Listener<Q> delegate() {
        return handler;
      }

      @Override
      public void onMessage(Q request) {
        Optional<String> unknown = unknownIn((Message) request).findFirst();
        if (unknown.isEmpty()) {
          handler.onMessage(request);
          return;
        }
        call.close(refusal(unknown.get()), new Metadata());
        handler.onCancel(); // an import gives up its file
        handler = new ServerCall.Listener<>() {};
      }
    };
  }

  private static Status refusal(String unknown) {
    return Status.INVALID_ARGUMENT.withDescription(
        "%s: the client is newer than this node, which runs Quorate %s; upgrade the node, or leave out the new option"
            .formatted(unknown, Release.THIS.version()));
  }

  private static Stream<String> unknownIn(Message message) {
    String type = message.getDescriptorForType().getName();
    return Stream.concat(
        message.getUnknownFields().asMap().keySet().stream()
            .map(number -> "unknown field %d of %s".formatted(number, type)),
        message.getAllFields().entrySet().stream().flatMap(UnknownFields::unknownIn));
  }

  private static Stream<String> unknownIn(Map.Entry<FieldDescriptor, Object> field) {
    List<?> values = field.getValue() instanceof List<?> all ? all : List.of(field.getValue());
    return values.stream().flatMap(value -> unknownIn(field.getKey(), value));
  }

  private static Stream<String> unknownIn(FieldDescriptor field, Object value) {
    if (value instanceof EnumValueDescriptor choice
        && choice.getType().findValueByNumber(choice.getNumber()) == null) {
      return Stream.of("unknown value %d of '%s'".formatted(choice.getNumber(), field.getName()));
    }
    return value instanceof Message inner ? unknownIn(inner) : Stream.empty();
  }
}
