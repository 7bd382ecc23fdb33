package io.quorate.admin.grpc;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCalls;
import io.quorate.admin.Protos;
import io.quorate.admin.grpc.Replies.Call;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * The methods of one gRPC service, each with the action that answers it. An action can throw what
 * its future would fail with.
 */
final class Methods {

  /** Binds the methods that a service has in its .proto file. */
  interface Service {
    Methods bind(Replies replies);
  }

  private final Replies replies;
  private final ServerServiceDefinition.Builder definition;

  Methods(ServiceDescriptor descriptor, Replies replies) {
    this.replies = replies;
    this.definition = ServerServiceDefinition.builder(descriptor);
  }

  /** The action completes with the response. */
  <Q, R> Methods add(
      MethodDescriptor<Q, R> method, BiFunction<Q, Call, CompletableFuture<R>> action) {
    return addHandler(
        method,
        ServerCalls.asyncUnaryCall(
            (request, observer) ->
                replies.replyWith(observer, call -> action.apply(request, call))));
  }

  /** The action completes with a record, which {@link Protos} turns into the response. */
  <Q, R extends Message> Methods addCopying(
      MethodDescriptor<Q, R> method,
      BiFunction<Q, Call, CompletableFuture<? extends Record>> action) {
    R empty = emptyResponse(method);
    return add(method, action.andThen(later -> later.thenApply(done -> Protos.copy(done, empty))));
  }

  /** The response has no fields, so the result of the action does not count. */
  <Q, R> Methods addEmpty(
      MethodDescriptor<Q, R> method, BiFunction<Q, Call, CompletableFuture<?>> action) {
    R empty = emptyResponse(method);
    return add(method, action.andThen(later -> later.thenApply(done -> empty)));
  }

  /** The handler sends its responses itself, as that of a stream must. */
  <Q, R> Methods addHandler(MethodDescriptor<Q, R> method, ServerCallHandler<Q, R> handler) {
    definition.addMethod(method, handler);
    return this;
  }

  /** Fails if a method of the service has no action. */
  ServerServiceDefinition build() {
    return definition.build();
  }

  private static <R> R emptyResponse(MethodDescriptor<?, R> method) {
    return Objects.requireNonNull(
        ((PrototypeMarshaller<R>) method.getResponseMarshaller()).getMessagePrototype());
  }
}
