package io.quorate.raftqueue.raft.ratis.stream;

import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes the stream of a leader whose entries a migrated node would misread. */
final class OldStream extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(OldStream.class);

  /** Shared by all such streams of a node, since the leader connects again and again. */
  private final AtomicBoolean isReported;

  OldStream(AtomicBoolean isReported) {
    this.isReported = isReported;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    if (!isReported.getAndSet(true)) {
      LOG.warn(
          "refusing entries from {}: that node runs an earlier build, and this node has migrated"
              + " its data. Stop that node and start it with this release",
          context.channel().remoteAddress());
    }
    context.close();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ReferenceCountUtil.release(message);
  }
}
