package io.quorate.admin.grpc;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.CallMemory;
import io.quorate.admin.service.Services;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets the calls that carry messages or definitions take their memory from the node's budget. Other
 * calls never wait for it, so that an operator can look at a node whose budget is used up.
 *
 * @param uploads bounds these calls, since each holds a window of bytes while it waits
 */
record MemoryInterceptor(Services services, Semaphore uploads) implements ServerInterceptor {
  private static final Set<String> WITH_FILE =
      Set.of("ImportDefinitions", "DiffDefinitions", "ApplyDefinitions", "RestoreVhost");
  private static final Set<String> WITH_MESSAGES =
      Set.of("PublishMessage", "GetTransformedMessage", "RestoreQueue", "RestoreMessages");

  private static boolean isAmong(Set<String> methods, ServerCall<?, ?> call) {
    return methods.contains(String.valueOf(call.getMethodDescriptor().getBareMethodName()));
  }

  private static boolean hasLargeRequest(ServerCall<?, ?> call) {
    return isAmong(WITH_FILE, call) || isAmong(WITH_MESSAGES, call);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    int permits = hasLargeRequest(call) ? 1 : 0;
    if (!uploads.tryAcquire(permits)) {
      call.close(Replies.tooManyCalls(services.settings()), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    Context.current().addListener(ended -> uploads.release(permits), Runnable::run);
    CountedCall<Q, R> counted = new CountedCall<>(call, services);
    return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
        next.startCall(counted, headers)) {
      @Override
      public void onMessage(Q message) {
        counted.receivedBytes.addAndGet(((Message) message).getSerializedSize());
        super.onMessage(message);
      }

      @Override
      public void onHalfClose() {
        counted.onReceived();
        super.onHalfClose();
      }

      @Override
      public void onCancel() {
        counted.memory.end();
        super.onCancel();
      }

      @Override
      public void onComplete() {
        counted.memory.end();
        super.onComplete();
      }
    };
  }

  private static final class CountedCall<Q, R>
      extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
    final CallMemory memory;
    final AtomicLong receivedBytes = new AtomicLong();
    private final AtomicLong reservedBytes = new AtomicLong();
    private final long maxRequestBytes;
    private volatile boolean isReceived;
    private boolean isClosed;

    CountedCall(ServerCall<Q, R> call, Services services) {
      super(call);
      this.memory = new CallMemory(services.broker().memory(), isAmong(WITH_FILE, call));
      this.maxRequestBytes = services.settings().get(AdminSettings.REQUEST_BYTES);
    }

    /** The size of the next part is not known, so it counts as the largest one. */
    @Override
    public void request(int parts) {
      if (isReceived || !hasLargeRequest(this)) {
        super.request(parts);
        return;
      }
      long bytes = receivedBytes.get() + maxRequestBytes;
      memory
          .reserve(bytes - reservedBytes.getAndSet(bytes))
          .thenRun(
              () -> {
                super.request(parts);
                if (!isReceived) {
                  memory.awaitRequest(bytes, receivedBytes::get, this::closeStalled);
                }
              });
    }

    void onReceived() {
      isReceived = true;
      memory.onReceived(receivedBytes.get());
    }

    private void closeStalled() {
      if (isReceived) {
        return;
      }
      close(
          Status.RESOURCE_EXHAUSTED.withDescription(
              "the request is too slow while others wait for its memory"),
          new Metadata());
      memory.end();
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!isClosed) {
        isClosed = true;
        super.close(status, trailers);
      }
    }

    @Override
    public void sendMessage(R message) {
      if (getMethodDescriptor()
          .getType()
          .serverSendsOneMessage()) { // streams wait for their reader
        // gRPC cannot take a reply back, and a client that does not read it must not stop others.
        memory.onReply(((Message) message).getSerializedSize(), memory::end);
      }
      super.sendMessage(message);
    }
  }
}
