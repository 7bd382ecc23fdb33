package io.quorate.admin.cli.client;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the start of the command line, which is most of a command's time. Only for a process
 * that runs nothing else: the properties hold for the whole JVM.
 */
public final class Startup {

  /** Each one turns off something that is slow to set up, and of no use for a few calls. */
  private static final String[][] PROPERTIES = {
    {"io.netty.transport.noNative", "true"}, // gRPC would unpack and load the epoll library
    {"io.netty.jfr.enabled", "false"},
    {"io.netty.leakDetection.level", "disabled"},
    {"io.netty.allocator.type", "unpooled"},
    {"io.grpc.netty.useCustomAllocator", "false"},
    {"io.netty.machineId", "00:00:00:00:00:00"}, // for channel ids, from all network interfaces
    {"io.netty.processId", "1"},
    {"picocli.converters.excludes", "java.sql.*,java.time.*"},
    {"picocli.disable.closures", "true"}
  };

  private static @Nullable Thread transport;

  private Startup() {}

  /** Loads gRPC and Netty in another thread, while this one parses the arguments. */
  public static void prepare() {
    for (String[] property : PROPERTIES) {
      System.getProperties().putIfAbsent(property[0], property[1]);
    }
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    Logger.getLogger("").setLevel(Level.OFF);
    transport = new Thread(Startup::loadTransport, "load-transport");
    transport.setDaemon(true);
    transport.start();
  }

  private static void loadTransport() {
    AdminClient.loadClasses();
    ByteBufAllocator.DEFAULT.directBuffer().release();
    new DefaultHttp2Connection(false).close(ImmediateEventExecutor.INSTANCE.newPromise());
    new DefaultHttp2FrameReader().close();
    new DefaultHttp2FrameWriter().close();
  }

  /** Two threads that initialize Netty's classes at the same time can deadlock. */
  static void awaitTransport() {
    try {
      if (transport != null) {
        transport.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
