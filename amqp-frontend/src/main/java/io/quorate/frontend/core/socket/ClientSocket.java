package io.quorate.frontend.core.socket;

import io.quorate.frontend.wire.WireWriter;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.concurrent.Executor;

/**
 * The socket of a client, for every protocol. All calls are made on the connection's thread, except
 * {@link #execute}, which is thread-safe. Writes to a closed socket are dropped silently.
 */
public interface ClientSocket extends Executor {

  /** Writes behind what was written before, with room for so many octets. */
  WireWriter writer(int octets);

  /** Sends what was written; called once per burst. */
  void flush();

  /** False while too many written bytes are not sent yet. */
  boolean isWritable();

  /** Bytes that were flushed and are not sent yet. */
  long unsentBytes();

  /** Grows while the client reads. */
  long sentBytes();

  /** Bytes that were read and wait in the decoders. */
  long undecodedBytes();

  /** Closes the socket without sending what was written. */
  void abort(String reason);

  /** For administration. */
  SocketFigures figures();

  /**
   * @param host IP address of this node
   * @param peerHost IP address of the client
   * @param connectedAtMs milliseconds since 1970
   */
  record SocketFigures(
      String host,
      int port,
      String peerHost,
      int peerPort,
      long connectedAtMs,
      QueueStats.Traffic receivedBytes,
      QueueStats.Traffic sentBytes) {
    /** Of the connection, as RabbitMQ has it. */
    public String name() {
      return "%s:%d -> %s:%d".formatted(peerHost, peerPort, host, port);
    }
  }

  /** Switches reading from the socket on or off. */
  void setReading(boolean reading);

  /**
   * Sets what was negotiated. The client has logged in.
   *
   * @param sendSeconds a heartbeat is sent when nothing else was for half of this time; 0 for none
   * @param receiveSeconds the connection is closed when nothing arrives for twice this time; 0 for
   *     no limit
   */
  void tune(int frameMaxBytes, int sendSeconds, int receiveSeconds);

  /** Runs the task later on the connection's thread, in the order of the calls; never throws. */
  @Override
  void execute(Runnable task);

  /** Runs the task after a delay on the connection's thread, unless the socket is closed then. */
  void schedule(long delayMs, Runnable task);

  /**
   * Runs the task after a delay on the connection's thread, even if the socket is closed then. The
   * task must not reference the connection, to let its memory go.
   */
  void scheduleBeyondClose(long delayMs, Runnable task);

  /** Sends what was written, then closes the socket. */
  void close();

  /**
   * Sends what was written, drops further input, and lets the client close the socket.
   *
   * @param timeoutMs after which the socket is closed here
   */
  void closeAfterPeer(int timeoutMs);
}
