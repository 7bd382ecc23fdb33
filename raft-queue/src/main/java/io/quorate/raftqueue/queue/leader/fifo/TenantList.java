package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.link.v1.LargestTenants;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.TenantStats;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueTenants;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.messages.Tenants;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Answers a request for the largest tenants of a queue, and reads their names from messages. */
final class TenantList implements Peeks.Reader {

  private record Unnamed(long id, TenantStats.Builder figures) {}

  private final FifoLeader queue;
  private final TenantSettings settings;
  private final FrontendSession frontend;
  private final long requestId;
  private final LargestTenants.Builder largest = LargestTenants.newBuilder();

  /** By the position of the message that has the name. */
  private final Map<Long, Unnamed> unnamed = new TreeMap<>();

  private final List<TenantStats.Builder> listed = new ArrayList<>();

  private TenantList(
      FifoLeader queue, TenantSettings settings, FrontendSession frontend, long requestId) {
    this.queue = queue;
    this.settings = settings;
    this.frontend = frontend;
    this.requestId = requestId;
  }

  /** False if the request has to wait. */
  static boolean serve(FifoLeader queue, FrontendSession frontend, long requestId, int max) {
    TenantSettings settings = queue.settings().tenants();
    Tenants tenants = queue.states.tenants();
    QueueState state = queue.state();
    if (tenants == null || settings == null || state == null) {
      frontend.reply(
          Reply.newBuilder()
              .setId(requestId)
              .setLargestTenants(LargestTenants.getDefaultInstance()));
      return true;
    } else if (!tenants.prepareFigures()) {
      queue.schedule(queue::touch, 1);
      return false;
    }
    TenantList list = new TenantList(queue, settings, frontend, requestId);
    list.largest.setCount(tenants.count());
    tenants.largest(Math.min(max, QueueTenants.MAX_LISTED)).forEach(one -> list.add(state, one));
    queue.shared.peeks().add(list);
    return true;
  }

  @Override
  public FrontendSession frontend() {
    return frontend;
  }

  @Override
  public void read(Runnable onEnd) {
    Runnable reply =
        () -> {
          listed.forEach(largest::addTenants);
          frontend.reply(Reply.newBuilder().setId(requestId).setLargestTenants(largest));
          onEnd.run();
        };
    QueueState state = queue.state();
    if (state == null) {
      reply.run();
    } else {
      List<Long> positions = List.copyOf(unnamed.keySet());
      queue.context.state().store().peek(state.messages(), positions, this::onMessage, reply);
    }
  }

  private void add(QueueState state, Tenants.Backlog tenant) {
    long arrivedMs = state.arrivals().timeMs(tenant.oldest());
    TenantStats.Builder figures =
        TenantStats.newBuilder()
            .setIsWithoutKey(tenant.id() == 0)
            .setReady(tenant.ready())
            .setUnacked(tenant.unacked())
            .setOldestMs(arrivedMs == 0 ? 0 : Math.max(0, queue.clusterTimeMs() - arrivedMs))
            .setIsFull(queue.rules.lanes.roomOf(tenant.id(), settings) == 0);
    QueueArgument cap = tenant.cap() == null ? capOfQueue() : tenant.cap();
    if (cap != null && tenant.ready() > 0) {
      figures.setHeldBy(cap.policyKey());
    }
    listed.add(figures);
    if (tenant.id() != 0) {
      unnamed.put(tenant.newest(), new Unnamed(tenant.id(), figures));
    }
  }

  private @Nullable QueueArgument capOfQueue() {
    if (queue.caps.isUsedUp()) {
      return QueueArgument.MAX_UNACKED;
    }
    return queue.rate.isUsedUp() ? QueueArgument.MAX_DELIVERY_RATE : null;
  }

  private boolean onMessage(long position, @Nullable Message message) {
    Unnamed tenant = unnamed.get(position);
    Object name = message == null ? null : settings.nameOf(message, queue.context::header);
    if (tenant != null && name != null && PublishOptions.tenant(name) == tenant.id()) {
      int[] shown =
          TenantSettings.show(name).codePoints().limit(QueueTenants.MAX_NAME_LENGTH).toArray();
      tenant.figures().setName(new String(shown, 0, shown.length));
    }
    return true;
  }
}
