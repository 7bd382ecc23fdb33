package io.quorate.frontend.server;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Heartbeats of a connection (specification 4.2.7): sends one when nothing was written for half the
 * interval, and closes the connection of a peer that was silent for two intervals. Silence does not
 * count while flow control stops reading.
 */
final class Heartbeats {

  // ticks come every half interval
  private static final int SILENT_TICKS = 4;

  private final EventLoop loop;
  private final Runnable send;
  private final Runnable onTimeout;
  private final List<Future<?>> ticks = new ArrayList<>();
  private boolean wrote;
  private boolean read;
  private boolean reading = true;
  private int silentTicks;

  Heartbeats(EventLoop loop, Runnable send, Runnable onTimeout) {
    this.loop = loop;
    this.send = send;
    this.onTimeout = onTimeout;
  }

  /**
   * @param sendSeconds the interval of this node; 0 if it sends no heartbeats
   * @param receiveSeconds the interval of the client; 0 if it may be silent
   */
  void start(int sendSeconds, int receiveSeconds) {
    tick(sendSeconds, this::sendIfSilent);
    tick(receiveSeconds, this::checkInput);
  }

  private void tick(int intervalSeconds, Runnable task) {
    if (intervalSeconds > 0) {
      long halfMs = Math.max(500, intervalSeconds * 1000L / 2);
      ticks.add(loop.scheduleAtFixedRate(task, halfMs, halfMs, TimeUnit.MILLISECONDS));
    }
  }

  void stop() {
    ticks.forEach(running -> running.cancel(false));
    ticks.clear();
  }

  void onWritten() {
    wrote = true;
  }

  void onRead() {
    read = true;
  }

  void setReading(boolean reads) {
    reading = reads;
  }

  private void sendIfSilent() {
    if (!wrote) {
      send.run();
    }
    wrote = false;
  }

  private void checkInput() {
    silentTicks = read || !reading ? 0 : silentTicks + 1;
    read = false;
    if (silentTicks >= SILENT_TICKS) {
      stop();
      onTimeout.run();
    }
  }
}
