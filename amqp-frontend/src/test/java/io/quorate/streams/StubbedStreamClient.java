package io.quorate.streams;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.UsageCounts;
import io.quorate.frontend.core.events.Monitoring;
import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.core.socket.ClientSocket;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.frontend.transform.Transformations;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.frontend.wire.WireWriter;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.streams.protocol.FrameException;
import io.quorate.streams.protocol.FrameReader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/** A stream connection without a socket, whose timers a test runs. */
final class StubbedStreamClient implements ClientSocket {

  private static final Peer PEER = new Peer("", "test", () -> true, false, () -> null);

  final StreamConnection connection;
  private final FrameReader reader = new FrameReader();
  private final ByteArrayWriter written = new ByteArrayWriter();
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final List<Runnable> ticks = new ArrayList<>();

  StubbedStreamClient(FrontendContext context) {
    connection = new StreamConnection(context, this, PEER, reader, new Address("node", 5552));
  }

  static FrontendContext context(Broker broker, LongSupplier nanoClock) {
    return new FrontendContext(
        SettingValues.DEFAULTS,
        broker,
        new FrontendMetrics(new SimpleMeterRegistry()),
        nanoClock,
        prefix -> prefix + "1",
        new UsageCounts(),
        new Transformations(1_000),
        Monitoring.NONE);
  }

  /** One read from the socket. Returns the frames that it has caused, each from its key on. */
  List<ByteBuffer> send(byte[] octets) {
    try {
      reader.feed(ByteBuffer.wrap(octets), connection);
    } catch (FrameException e) {
      connection.onFailure(e);
    }
    connection.endpoint().onReadComplete();
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
    List<ByteBuffer> frames = new ArrayList<>();
    for (ByteBuffer all = ByteBuffer.wrap(written.toByteArray()); all.hasRemaining(); ) {
      int size = all.getInt();
      frames.add(all.slice(all.position(), size));
      all.position(all.position() + size);
    }
    written.clear();
    return frames;
  }

  /** Runs the timers of one second. */
  List<ByteBuffer> tick() {
    tasks.addAll(ticks);
    ticks.clear();
    return send(new byte[0]);
  }

  @Override
  public WireWriter writer(int octets) {
    return written;
  }

  @Override
  public void flush() {}

  @Override
  public boolean isWritable() {
    return true;
  }

  @Override
  public long unsentBytes() {
    return 0;
  }

  @Override
  public SocketFigures figures() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void setReading(boolean reading) {}

  @Override
  public void tune(int frameMaxBytes, int sendSeconds, int receiveSeconds) {
    reader.setMaxSize(frameMaxBytes);
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    if (delayMs == 0) {
      tasks.add(task);
    } else if (delayMs == 1_000) {
      ticks.add(task);
    }
  }

  @Override
  public void scheduleBeyondClose(long delayMs, Runnable task) {}

  @Override
  public void close() {
    reader.fail();
  }

  @Override
  public void closeAfterPeer(int timeoutMs) {
    reader.fail();
  }

  @Override
  public long sentBytes() {
    return 0;
  }

  @Override
  public long undecodedBytes() {
    return 0;
  }

  @Override
  public void abort(String reason) {
    close();
  }
}
