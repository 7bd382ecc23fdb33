package io.quorate.frontend.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.quorate.raftqueue.thread.LoopProgress;
import io.quorate.raftqueue.thread.Progress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The progress of the event loops that have had a channel. The others have no thread yet. */
final class LoopWatch {
  private final Map<EventLoop, LoopProgress> loops = new ConcurrentHashMap<>();

  /** Counts each read of a channel as a step: one round over many busy sockets can take seconds. */
  void add(Channel channel) {
    LoopProgress progress = loops.computeIfAbsent(channel.eventLoop(), LoopProgress::new);
    channel
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelReadComplete(ChannelHandlerContext context) {
                progress.step();
                context.fireChannelReadComplete();
              }
            });
  }

  List<Progress> loops() {
    return List.copyOf(loops.values());
  }
}
