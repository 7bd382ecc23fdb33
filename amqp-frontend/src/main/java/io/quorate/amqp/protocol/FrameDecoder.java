package io.quorate.amqp.protocol;

import static io.quorate.amqp.protocol.ProtocolConstants.FRAME_BODY;
import static io.quorate.amqp.protocol.ProtocolConstants.FRAME_END;
import static io.quorate.amqp.protocol.ProtocolConstants.FRAME_HEADER;
import static io.quorate.amqp.protocol.ProtocolConstants.FRAME_HEARTBEAT;
import static io.quorate.amqp.protocol.ProtocolConstants.FRAME_METHOD;
import static io.quorate.amqp.protocol.ProtocolConstants.FRAME_MIN_SIZE;

import io.quorate.frontend.wire.Decoder;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Decodes the octets of a connection into frames (specification 4.2.2, 4.2.3).
 *
 * <pre>
 * OPENING --8 octets, AMQP 0 0 9 1 or AMQP 1 1 0 9--> HEADER
 * OPENING --anything else--> FAILED
 * HEADER  --7 octets, type and size allowed--> PAYLOAD
 * HEADER  --unknown type, over frame-max, wrong channel--> FAILED
 * PAYLOAD --size octets and the end octet--> HEADER
 * PAYLOAD --another end octet--> FAILED
 * any     --fail()--> FAILED, where all input is dropped
 * FAILED  --octets of connection.close-ok--> FAILED, and that frame is passed to the handler
 * </pre>
 *
 * <p>After an error the boundaries of frames are unknown. The peer still answers {@code
 * connection.close} with {@code connection.close-ok}, which is always the same twelve octets: the
 * decoder searches the dropped input for them.
 */
public final class FrameDecoder extends Decoder<FrameHandler> {
  /** Octets of a frame besides its payload: type, channel, size and end octet. */
  public static final int FRAME_OVERHEAD = 8;

  private static final int HEADER_SIZE = 7;
  private static final byte[] PROTOCOL_HEADER = {
    'A',
    'M',
    'Q',
    'P',
    0,
    ProtocolConstants.MAJOR,
    ProtocolConstants.MINOR,
    ProtocolConstants.REVISION
  };

  /** The header of AMQP 0-9. Some clients still send it, since RabbitMQ treats it as 0-9-1. */
  private static final byte[] PROTOCOL_HEADER_0_9 = {'A', 'M', 'Q', 'P', 1, 1, 0, 9};

  /** The frame of {@code connection.close-ok}. */
  private static final byte[] CLOSE_OK = {
    FRAME_METHOD, 0, 0, 0, 0, 0, 4, 0, 10, 0, 51, (byte) FRAME_END
  };

  /** The position in the input; see the transitions above. */
  public enum State {
    /** Before or in the protocol header. */
    OPENING,
    /** Before or in the seven octets in front of a payload. */
    HEADER,
    /** In a payload, or before its end octet. */
    PAYLOAD,
    /** After an error: input other than the answer to connection.close is dropped. */
    FAILED
  }

  private State state;
  private final byte[] header = new byte[8];
  private int headerFilled;
  private int type;
  private int channel;
  private int size;
  private int closeOkSeen;
  private boolean closeOkHandedOver;

  private FrameDecoder(State state, int frameMax) {
    super(frameMax);
    this.state = state;
    setMaxSize(frameMax);
  }

  /**
   * A decoder for the input of a server: the protocol header comes first.
   *
   * @param frameMax as {@link #setMaxSize}
   */
  public static FrameDecoder forServer(int frameMax) {
    return new FrameDecoder(State.OPENING, frameMax);
  }

  /**
   * A decoder for the input of a client: frames only.
   *
   * @param frameMax as {@link #setMaxSize}
   */
  public static FrameDecoder forClient(int frameMax) {
    return new FrameDecoder(State.HEADER, frameMax);
  }

  /**
   * Sets the maximum frame, in octets. A handler may call it for later frames. As in RabbitMQ, a
   * frame may be larger by its overhead: some clients count payloads only.
   *
   * @param frameMax at least {@link ProtocolConstants#FRAME_MIN_SIZE}
   */
  @Override
  public void setMaxSize(int frameMax) {
    if (frameMax < FRAME_MIN_SIZE) {
      throw new IllegalArgumentException("frame-max " + frameMax + " is under " + FRAME_MIN_SIZE);
    }
    super.setMaxSize(frameMax);
  }

  /** The current state. */
  public State state() {
    return state;
  }

  /** Drops incomplete frames, and all further input other than {@code connection.close-ok}. */
  @Override
  public void fail() {
    super.fail();
    state = State.FAILED;
  }

  /**
   * @throws ProtocolException FRAME_ERROR for malformed frames, UNEXPECTED_FRAME for content on
   *     channel 0 and heartbeats on others
   */
  @Override
  protected void decode(ByteBuffer in, FrameHandler handler) {
    if (state == State.PAYLOAD) {
      payload(in, handler);
    } else if (state == State.HEADER) {
      header(in);
    } else {
      opening(in, handler);
    }
  }

  @Override
  protected void drop(ByteBuffer in, FrameHandler handler) {
    while (in.hasRemaining() && closeOkSeen < CLOSE_OK.length) {
      byte octet = in.get();
      if (octet != CLOSE_OK[closeOkSeen]) {
        // its first octet does not occur again in it: only a new start can match
        closeOkSeen = 0;
      }
      if (octet == CLOSE_OK[closeOkSeen]) {
        closeOkSeen++;
      }
    }
    in.position(in.limit());
    if (closeOkSeen == CLOSE_OK.length && !closeOkHandedOver) {
      closeOkHandedOver = true;
      handler.onFrame(FRAME_METHOD, 0, ByteBuffer.wrap(CLOSE_OK, HEADER_SIZE, 4).slice());
    }
  }

  private void opening(ByteBuffer in, FrameHandler handler) {
    while (in.hasRemaining() && headerFilled < PROTOCOL_HEADER.length) {
      byte octet = in.get();
      header[headerFilled++] = octet;
      // the first four octets tell whether it is AMQP; the version needs all eight
      if (headerFilled <= 4 && octet != PROTOCOL_HEADER[headerFilled - 1]) {
        unsupported(handler);
        return;
      }
    }
    if (headerFilled < PROTOCOL_HEADER.length) {
      return;
    }
    if (!Arrays.equals(header, PROTOCOL_HEADER) && !Arrays.equals(header, PROTOCOL_HEADER_0_9)) {
      unsupported(handler);
      return;
    }
    headerFilled = 0;
    state = State.HEADER;
    handler.onProtocolHeader();
  }

  private void unsupported(FrameHandler handler) {
    fail();
    handler.onUnsupportedProtocolHeader(Arrays.copyOf(header, headerFilled));
  }

  private void header(ByteBuffer in) {
    int taken = Math.min(HEADER_SIZE - headerFilled, in.remaining());
    in.get(header, headerFilled, taken);
    headerFilled += taken;
    if (headerFilled < HEADER_SIZE) {
      return;
    }
    headerFilled = 0;
    type = header[0] & 0xff;
    channel = (header[1] & 0xff) << 8 | header[2] & 0xff;
    long announced =
        (header[3] & 0xffL) << 24
            | (header[4] & 0xff) << 16
            | (header[5] & 0xff) << 8
            | header[6] & 0xff;
    checkHeader(announced);
    size = (int) announced;
    state = State.PAYLOAD;
  }

  private void checkHeader(long announced) {
    switch (type) {
      case FRAME_METHOD -> {}
      case FRAME_HEADER, FRAME_BODY -> {
        if (channel == 0) {
          throw failed(
              ReplyCode.UNEXPECTED_FRAME, "a content frame on channel 0, which carries none");
        }
      }
      case FRAME_HEARTBEAT -> {
        if (announced != 0) {
          throw failed(
              ReplyCode.FRAME_ERROR, "a heartbeat with " + announced + " octets, it must be empty");
        }
        if (channel != 0) {
          throw failed(
              ReplyCode.UNEXPECTED_FRAME,
              "a heartbeat on channel " + channel + ", it must be on channel 0");
        }
      }
      default ->
          throw failed(ReplyCode.FRAME_ERROR, "a frame of type " + type + ", not 1, 2, 3 or 8");
    }
    if (announced > maxSize) { // without its overhead, see setMaxSize
      throw failed(
          ReplyCode.FRAME_ERROR,
          "a frame of "
              + (announced + FRAME_OVERHEAD)
              + " octets on channel "
              + channel
              + ", over the frame-max of "
              + maxSize);
    }
  }

  private void payload(ByteBuffer in, FrameHandler handler) {
    boolean isAssembled = buffer.size() > 0;
    ByteBuffer frame = buffer.take(in, size + 1);
    if (frame != null) {
      checkEnd(frame.get(size));
      state = State.HEADER;
      if (isAssembled && type == FRAME_BODY) {
        handler.onAssembledBody(channel, frame.limit(size));
      } else {
        handler.onFrame(type, channel, frame.limit(size));
      }
    }
  }

  private void checkEnd(byte end) {
    if ((end & 0xff) != FRAME_END) {
      throw failed(
          ReplyCode.FRAME_ERROR,
          "a frame of type "
              + type
              + " on channel "
              + channel
              + " ends with 0x"
              + Integer.toHexString(end & 0xff)
              + ", not 0xce");
    }
  }

  private ProtocolException failed(ReplyCode code, String text) {
    fail();
    return ProtocolException.of(code, text);
  }
}
