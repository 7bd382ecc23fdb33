package io.quorate.amqp.connection;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.amqp.Errors;
import io.quorate.amqp.protocol.FrameDecoder;
import io.quorate.amqp.protocol.FrameHandler;
import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.MethodCodec;
import io.quorate.amqp.protocol.ProtocolConstants;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp.protocol.method.ChannelOpen;
import io.quorate.amqp.protocol.method.ChannelOpenOk;
import io.quorate.amqp.protocol.method.ConnectionBlocked;
import io.quorate.amqp.protocol.method.ConnectionClose;
import io.quorate.amqp.protocol.method.ConnectionCloseOk;
import io.quorate.amqp.protocol.method.ConnectionUnblocked;
import io.quorate.amqp.protocol.method.ConnectionUpdateSecret;
import io.quorate.amqp.protocol.method.ConnectionUpdateSecretOk;
import io.quorate.frontend.core.connection.CatalogGate.Need;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection of a client: hands its frames to the {@link Handshake} and then to its channels. Its
 * {@link ClientEndpoint} ends it. All methods run on the connection's thread.
 */
public final class Connection implements ClientEndpoint.Protocol, FrameHandler {

  private static final Logger log = LoggerFactory.getLogger(Connection.class);

  private final Transport transport;
  private final FrameDecoder decoder;
  private final ChannelEndpoint.Factory channelFactory;
  private final ClientEndpoint endpoint;
  private final Handshake handshake;
  private final Map<Integer, ChannelEndpoint> channels = new HashMap<>();

  /**
   * @param decoder is fed with the client's octets, and passes frames to this connection
   */
  public Connection(
      FrontendContext context,
      Transport transport,
      Peer peer,
      FrameDecoder decoder,
      ChannelEndpoint.Factory channelFactory) {
    this.transport = transport;
    this.decoder = decoder;
    this.channelFactory = channelFactory;
    this.endpoint = new ClientEndpoint(context, transport, peer, this);
    this.handshake = new Handshake(this, endpoint);
  }

  @Override
  public ClientEndpoint endpoint() {
    return endpoint;
  }

  // ---- for channels

  public Transport transport() {
    return transport;
  }

  public String user() {
    return endpoint.owner().name();
  }

  public String vhost() {
    return endpoint.owner().vhost();
  }

  /** See {@link ConnectionUser#access}. */
  public Access access() {
    return endpoint.owner().access();
  }

  /** Whether the client announced a capability. */
  public boolean clientSupports(String capability) {
    return handshake.clientSupports(capability);
  }

  /** Calls {@link ChannelEndpoint#flush} once at the end of the current burst. */
  public void requestFlush(ChannelEndpoint channel) {
    endpoint.requestFlush(channel::flush);
  }

  /** The channel is closed on both sides: its number is free. */
  public void removeChannel(int number, ChannelEndpoint channel) {
    if (channels.remove(number, channel)) {
      endpoint.removeChannel(number);
    }
  }

  // ---- input

  @Override
  public void onProtocolHeader() {
    handshake.start();
  }

  @Override
  public void onUnsupportedProtocolHeader(byte[] received) {
    log.info("connection {} closed: its protocol is not AMQP 0-9-1", this);
    transport.writeProtocolHeader();
    endpoint.drop();
  }

  @Override
  public void resumeInput() {
    decoder.resume(this);
  }

  @Override
  public void onFrame(int type, int number, ByteBuffer payload) {
    try {
      switch (type) {
        case ProtocolConstants.FRAME_METHOD -> {
          int frameBytes = payload.remaining();
          Method method = MethodCodec.read(payload);
          onMethod(number, method, frameBytes);
          if (number != 0 && method.methodType().synchronous()) {
            flowControl().chargeRequest();
          }
        }
        case ProtocolConstants.FRAME_HEADER -> {
          if (endpoint.isReceiving()) {
            channelOfContent(number).onContentHeader(payload);
          }
        }
        case ProtocolConstants.FRAME_BODY -> onBody(number, ByteString.copyFrom(payload));
        default -> {
          // a heartbeat, which the transport counts
        }
      }
    } catch (RuntimeException e) {
      onFailure(e);
    }
  }

  @Override
  public void onAssembledBody(int number, ByteBuffer payload) {
    try {
      onBody(number, UnsafeByteOperations.unsafeWrap(payload));
    } catch (RuntimeException e) {
      onFailure(e);
    }
  }

  private void onBody(int number, ByteString part) {
    if (endpoint.isReceiving()) {
      channelOfContent(number).onContentBody(part);
    }
  }

  /** The input cannot be decoded any further. */
  public void onMalformedInput(ProtocolException error) {
    if (endpoint.state() == ClientEndpoint.State.HANDSHAKE) { // specification 4.2.3: without a word
      log.warn("connection {} closed: {}", this, error.replyText());
      endpoint.drop();
    } else {
      close(error);
    }
  }

  // ---- methods

  private static Need needOf(Method method) {
    return switch (method.methodType()) {
      case BASIC_PUBLISH, TX_COMMIT -> Need.PUBLISH;
      case BASIC_ACK,
          BASIC_NACK,
          BASIC_REJECT,
          BASIC_CANCEL,
          BASIC_QOS,
          CONFIRM_SELECT,
          TX_SELECT,
          TX_ROLLBACK,
          CHANNEL_OPEN,
          CHANNEL_CLOSE,
          CHANNEL_CLOSE_OK,
          CONNECTION_CLOSE ->
          Need.NOTHING;
      default -> Need.REQUEST;
    };
  }

  private void onMethod(int number, Method method, int frameBytes) {
    Need need = needOf(method);
    if (!endpoint.gate().admits(need)) {
      endpoint
          .gate()
          .hold(
              need,
              () -> onMethod(number, method, frameBytes),
              refusal -> Errors.fromBroker(refusal).at(method.methodType()));
      return;
    }
    switch (endpoint.state()) {
      case HANDSHAKE -> {
        if (number != 0) {
          throw Errors.notOpenYet(method, number);
        }
        if (method instanceof ConnectionClose close) {
          leave(close);
        } else {
          handshake.onMethod(method);
        }
      }
      case OPEN -> {
        if (number == 0) {
          onConnectionMethod(method);
        } else if (method instanceof ChannelOpen) {
          openChannel(number);
        } else {
          channel(number, method).onMethod(method, frameBytes);
        }
      }
      case CLOSING -> {
        if (number == 0 && method instanceof ConnectionCloseOk) {
          endpoint.drop();
        } else if (number == 0 && method instanceof ConnectionClose) {
          // both sides close at once: neither has to wait for the other
          transport.writeMethod(0, new ConnectionCloseOk());
          endpoint.drop();
        }
      }
      case LEAVING, CLOSED -> {
        // discarded after connection.close
      }
    }
  }

  private void onConnectionMethod(Method method) {
    if (method instanceof ConnectionClose close) {
      leave(close);
    } else if (method instanceof ConnectionUpdateSecret update) {
      updateSecret(new String(update.newSecret(), StandardCharsets.UTF_8));
    } else {
      throw Errors.wrongConnectionMethod(method);
    }
  }

  private void updateSecret(String secret) {
    events()
        .post(
            endpoint.owner().renew(secret),
            (login, error) -> {
              endpoint.owner().onRenewed(login);
              transport.writeMethod(0, new ConnectionUpdateSecretOk());
              endpoint.onAccessChanged();
            });
  }

  private void openChannel(int number) {
    if (channels.containsKey(number)) {
      throw Errors.channelOpenedTwice();
    }
    // As in RabbitMQ, the maximum limits how many channels are open, and not their numbers.
    if (channels.size() >= handshake.channelMax()) {
      throw Errors.tooManyChannels(handshake.channelMax());
    }
    endpoint.addChannel(
        number,
        () -> {
          channels.put(number, channelFactory.open(this, number));
          transport.writeMethod(number, new ChannelOpenOk());
        });
  }

  private ChannelEndpoint channel(int number, Method method) {
    ChannelEndpoint channel = channels.get(number);
    if (channel == null) {
      throw Errors.channelNotOpen(method);
    }
    return channel;
  }

  private ChannelEndpoint channelOfContent(int number) {
    ChannelEndpoint channel = channels.get(number);
    if (channel == null) {
      throw Errors.methodExpected();
    }
    return channel;
  }

  /** The handshake is complete. */
  void onOpened() {
    endpoint.onOpened();
    if (clientSupports("connection.blocked")) {
      flowControl().enableBlockedNotices();
    }
  }

  @Override
  public void notifyBlocked(@Nullable String reason) {
    transport.writeMethod(
        0, reason == null ? new ConnectionUnblocked() : new ConnectionBlocked(reason));
  }

  @Override
  public void onWritable() {
    channels.values().forEach(ChannelEndpoint::onWritable);
  }

  @Override
  public void onAccessChanged() {
    channels.values().forEach(ChannelEndpoint::onAccessChanged);
  }

  @Override
  public String protocolName() {
    return "AMQP 0-9-1";
  }

  @Override
  public ClientConnection describe() {
    return handshake.describe(
        new TreeMap<>(channels).values().stream().map(ChannelEndpoint::describe).toList());
  }

  // ---- the end

  @Override
  public void onFailure(RuntimeException failure) {
    if (failure instanceof ProtocolException error) {
      close(error);
    } else if (failure instanceof RefusedException) {
      close(Errors.fromBroker(failure));
    } else {
      log.error("connection {}: internal error, closing it", this, failure);
      close(Errors.internalError());
    }
  }

  @Override
  public void closeByOperator(String reason) {
    close(Errors.closedByOperator(reason));
  }

  @Override
  public void onTokenExpired() {
    close(Errors.credentialExpired());
  }

  /** Closes the connection because of an error. */
  public void close(ProtocolException error) {
    endpoint.close(
        error.replyText(),
        () -> {
          if (handshake.isAwaitingHeader()) {
            return false;
          }
          transport.writeMethod(
              0,
              new ConnectionClose(
                  error.replyCode().code(), error.replyText(), error.classId(), error.methodId()));
          return true;
        });
  }

  private void leave(ConnectionClose method) {
    endpoint.leave(
        method.replyCode() + " " + method.replyText(),
        () -> transport.writeMethod(0, new ConnectionCloseOk()));
  }

  @Override
  public CompletableFuture<?> release() {
    List<CompletableFuture<?>> all = new ArrayList<>();
    channels.forEach(
        (number, channel) -> {
          all.add(channel.release());
          endpoint.removeChannel(number);
        });
    channels.clear();
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new));
  }

  @Override
  public String toString() {
    return endpoint.peer().address() + " '" + handshake.clientName() + "'";
  }
}
