package io.quorate.streams.protocol;

import io.quorate.frontend.wire.Decoder;
import io.quorate.frontend.wire.InputBuffer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the octets of a connection into frames. The input may be cut anywhere. A frame that is
 * complete in the input is passed on as a slice, without a copy. Not thread-safe.
 */
public final class FrameReader implements Decoder {

  /** Receives what was read, in order, on the thread that feeds the reader. */
  public interface Handler {

    /**
     * @param frame from its key on; valid during this call only
     */
    void onFrame(FieldReader frame);

    /** Whether later input has to wait; {@link FrameReader#resume} continues. */
    boolean isWaiting();
  }

  /** The largest frame before a client has logged in; it can hold a token. */
  private static final int INITIAL_MAX_SIZE = 64 << 10;

  /** A key and a version. */
  private static final int MIN_SIZE = 4;

  private final InputBuffer buffer = new InputBuffer();
  private int maxSize = INITIAL_MAX_SIZE;

  /** Of the frame that is being read, without these four octets. */
  private int size;

  private int sizeOctets;
  private boolean hasFailed;

  /** 0 while no frame may exceed the maximum size. */
  private int maxEntryBytes;

  private @Nullable PublishCutter cutter;

  /** Whether the first eight octets of a client are those of PeerProperties, as they must be. */
  public static boolean isFirst(long octets) {
    return octets >>> 56 == 0 && (int) octets == ((Command.PEER_PROPERTIES.key() << 16) | 1);
  }

  @Override
  public void setMaxSize(int octets) {
    maxSize = octets;
  }

  /** From now on a Publish frame can have any size. A large one is passed on as several frames. */
  public void cutLargeFrames(int maxEntryBytes) {
    this.maxEntryBytes = maxEntryBytes;
  }

  /** Whether further parts of a large frame are to come. */
  public boolean isWithinLargeFrame() {
    return cutter != null;
  }

  /** Drops all further input. */
  @Override
  public void fail() {
    hasFailed = true;
    cutter = null;
    buffer.clear();
  }

  /**
   * Consumes the input.
   *
   * @throws FrameException if a size is impossible; all further input is dropped
   */
  public void feed(ByteBuffer in, Handler handler) {
    ByteBuffer all = buffer.resume(in);
    while (all.hasRemaining()) {
      if (hasFailed) {
        all.position(all.limit());
      } else if (handler.isWaiting()) {
        buffer.hold(all);
      } else if (cutter != null) {
        readPart(cutter, all, handler);
      } else if (sizeOctets < Integer.BYTES) {
        readSize(all.get() & 0xff);
      } else {
        ByteBuffer frame = buffer.take(all, size);
        if (frame != null) {
          size = 0;
          sizeOctets = 0;
          handler.onFrame(new FieldReader(frame));
        }
      }
    }
  }

  /** The handler waits no more: reads the input that had to wait. */
  public void resume(Handler handler) {
    feed(ByteBuffer.allocate(0), handler);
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

  /** The octets that it has read and not passed on. */
  public int undecodedBytes() {
    return buffer.size() + (cutter == null ? 0 : cutter.heldBytes());
  }
}
