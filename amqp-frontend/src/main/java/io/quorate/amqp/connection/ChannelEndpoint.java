package io.quorate.amqp.connection;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.Method;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientChannel;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** Receives the frames of one channel. All calls are made on the connection's thread. */
public interface ChannelEndpoint {

  /** Opens a channel when the client asks for it. */
  @FunctionalInterface
  interface Factory {
    ChannelEndpoint open(Connection connection, int number);
  }

  /**
   * @param frameBytes size of the method's frame
   */
  void onMethod(Method method, int frameBytes);

  /**
   * @param payload of a content header frame; valid during this call only
   */
  void onContentHeader(ByteBuffer payload);

  void onContentBody(ByteString part);

  /** The rights of the user may have changed. */
  void onAccessChanged();

  /** The socket can be written to again. */
  void onWritable();

  /**
   * Sends what the channel gathered during a burst of input. Called once after each {@link
   * Connection#requestFlush}.
   */
  void flush();

  /** For administration. */
  ClientChannel describe();

  /** The connection ends. The future completes when the channel's deliveries are requeued. */
  CompletableFuture<Void> release();
}
