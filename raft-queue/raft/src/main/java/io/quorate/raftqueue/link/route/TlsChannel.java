package io.quorate.raftqueue.link.route;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.io.netty.buffer.UnpooledByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;

/**
 * The client's end of TLS on a blocking channel, for one thread that reads and one that writes.
 * Closing takes no lock that a blocked write holds, and sends nothing.
 */
final class TlsChannel implements ByteChannel {

  /** The records of one write to the channel below. */
  private static final int RECORDS_PER_WRITE = 8;

  private final ByteChannel below;
  private final SSLEngine engine;
  private final int recordBytes;

  // The reading thread only. Both are ready to be read from.
  private final ByteBuffer received;
  private final ByteBuffer decrypted;

  /** Guarded by itself. */
  private final ByteBuffer encrypted;

  private boolean isClosed;

  private TlsChannel(ByteChannel below, SSLEngine engine) {
    this.below = below;
    this.engine = engine;
    this.recordBytes = engine.getSession().getPacketBufferSize();
    this.received = ByteBuffer.allocateDirect(2 * recordBytes).flip();
    this.decrypted = ByteBuffer.allocateDirect(2 * recordBytes).flip();
    this.encrypted = ByteBuffer.allocateDirect(RECORDS_PER_WRITE * recordBytes);
  }

  /** Completes the handshake. If it fails, the channel below is closed. */
  static TlsChannel connect(ByteChannel below, SslContext tls) throws IOException {
    TlsChannel channel = new TlsChannel(below, tls.newEngine(UnpooledByteBufAllocator.DEFAULT));
    try {
      channel.shakeHands();
      return channel;
    } catch (IOException | RuntimeException e) {
      channel.close();
      if (e.getCause() instanceof CertificateException refusal) {
        throw new SSLException(refusal.getMessage(), e); // BoringSSL's own text names no cause
      }
      throw e;
    }
  }

  private void shakeHands() throws IOException {
    engine.beginHandshake();
    for (HandshakeStatus status = engine.getHandshakeStatus();
        status != HandshakeStatus.NOT_HANDSHAKING;
        status = engine.getHandshakeStatus()) {
      if (!serve(status) && !decrypt()) {
        throw new EOFException("closed during the TLS handshake");
      }
    }
  }

  /** Does what the engine needs besides input. Returns whether there was something. */
  private boolean serve(HandshakeStatus status) throws IOException {
    if (status == HandshakeStatus.NEED_WRAP) {
      write(ByteBuffer.allocate(0));
    } else if (status == HandshakeStatus.NEED_TASK) {
      runTasks();
    }
    return status == HandshakeStatus.NEED_WRAP || status == HandshakeStatus.NEED_TASK;
  }

  private void runTasks() {
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    while (!decrypted.hasRemaining()) {
      if ((!received.hasRemaining() && !receive()) || !decrypt()) {
        return -1;
      }
    }
    int count = Math.min(decrypted.remaining(), target.remaining());
    target.put(decrypted.slice(decrypted.position(), count));
    decrypted.position(decrypted.position() + count);
    return count;
  }

  /** Decrypts a record, or waits for more of it. Returns false at the end of the connection. */
  private boolean decrypt() throws IOException {
    SSLEngineResult result;
    try {
      result = engine.unwrap(received, decrypted.compact());
    } finally {
      decrypted.flip();
    }
    if (result.getStatus() == Status.BUFFER_OVERFLOW) {
      throw new SSLException("TLS record too large");
    }
    return result.getStatus() != Status.CLOSED
        && (serve(result.getHandshakeStatus())
            || result.getHandshakeStatus() == HandshakeStatus.FINISHED
            || result.bytesConsumed() + result.bytesProduced() > 0
            || receive());
  }

  private boolean receive() throws IOException {
    try {
      if (!received.compact().hasRemaining()) {
        throw new SSLException("TLS record too large");
      }
      return below.read(received) >= 0;
    } finally {
      received.flip();
    }
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    int start = source.position();
    synchronized (encrypted) {
      encrypted.clear();
      do {
        SSLEngineResult result = engine.wrap(source, encrypted);
        if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
          runTasks();
        } else if (result.getStatus() != Status.OK
            || (source.hasRemaining() && result.bytesProduced() == 0)) {
          throw new SSLException("TLS cannot send: " + result.getStatus());
        }
      } while (source.hasRemaining() && encrypted.remaining() >= recordBytes);
      encrypted.flip();
      while (encrypted.hasRemaining()) {
        below.write(encrypted);
      }
    }
    return source.position() - start;
  }

  @Override
  public boolean isOpen() {
    return below.isOpen();
  }

  @Override
  public void close() throws IOException {
    try {
      below.close();
    } finally {
      releaseEngine();
    }
  }

  private synchronized void releaseEngine() {
    if (!isClosed) {
      isClosed = true;
      ReferenceCountUtil.release(engine);
    }
  }
}
