package io.quorate.streams.protocol;

import io.quorate.frontend.wire.Decoder;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Cuts the octets of a connection into frames. */
public final class FrameReader extends Decoder<FrameReader.Handler> {

  public interface Handler extends Receiver {

    /**
     * @param frame from its key on; valid during this call only
     */
    void onFrame(FieldReader frame);
  }

  /** The largest frame before a client has logged in; it can hold a token. */
  private static final int INITIAL_MAX_SIZE = 64 << 10;

  /** A key and a version. */
  private static final int MIN_SIZE = 4;

  /** Of the frame that is being read, without these four octets. */
  private int size;

  private int sizeOctets;

  /** 0 while no frame may exceed the maximum size. */
  private int maxEntryBytes;

  private @Nullable PublishCutter cutter;

  public FrameReader() {
    super(INITIAL_MAX_SIZE);
  }

  /** Whether the first eight octets of a client are those of PeerProperties, as they must be. */
  public static boolean isFirst(long octets) {
    return octets >>> 56 == 0 && (int) octets == ((Command.PEER_PROPERTIES.key() << 16) | 1);
  }

  /** From now on a Publish frame can have any size. A large one is passed on as several frames. */
  public void cutLargeFrames(int maxEntryBytes) {
    this.maxEntryBytes = maxEntryBytes;
  }

  /** Whether further parts of a large frame are to come. */
  public boolean isWithinLargeFrame() {
    return cutter != null;
  }

  @Override
  public void fail() {
    super.fail();
    cutter = null;
  }

  @Override
  protected void decode(ByteBuffer in, Handler handler) {
    if (cutter != null) {
      readPart(cutter, in, handler);
    } else if (sizeOctets < Integer.BYTES) {
      readSize(in.get() & 0xff);
    } else {
      ByteBuffer frame = buffer.take(in, size);
      if (frame != null) {
        size = 0;
        sizeOctets = 0;
        handler.onFrame(new FieldReader(frame));
      }
    }
  }

  private void readPart(PublishCutter large, ByteBuffer in, Handler handler) {
    ByteBuffer part;
    try {
      part = large.take(in);
    } catch (FrameException e) {
      fail();
      throw e;
    }
    if (large.isComplete()) {
      cutter = null;
    }
    if (part != null) {
      handler.onFrame(new FieldReader(part));
    }
  }

  private void readSize(int octet) {
    size = (size << 8) | octet;
    if (++sizeOctets < Integer.BYTES || (size >= MIN_SIZE && size <= maxSize)) {
      return;
    }
    if (size > maxSize && maxEntryBytes > 0) {
      cutter = new PublishCutter(size, maxSize, Math.max(maxSize, maxEntryBytes));
      size = 0;
      sizeOctets = 0;
      return;
    }
    fail();
    if (size >= 0 && size < MIN_SIZE) {
      throw FrameException.unknown("expected %d octets at least, got %d", MIN_SIZE, size);
    }
    throw FrameException.tooLarge("frame", maxSize, size);
  }

  @Override
  public int undecodedBytes() {
    return buffer.size() + (cutter == null ? 0 : cutter.heldBytes());
  }
}
