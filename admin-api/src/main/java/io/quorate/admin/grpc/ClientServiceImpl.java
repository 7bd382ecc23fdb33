package io.quorate.admin.grpc;

import static io.quorate.admin.service.Clients.text;

import com.google.gson.JsonObject;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.Clients;
import io.quorate.admin.v1.Channel;
import io.quorate.admin.v1.ClientServiceGrpc;
import io.quorate.admin.v1.CloseConnectionsRequest;
import io.quorate.admin.v1.CloseConnectionsResponse;
import io.quorate.admin.v1.Connection;
import io.quorate.admin.v1.Consumer;
import io.quorate.admin.v1.ListChannelsRequest;
import io.quorate.admin.v1.ListChannelsResponse;
import io.quorate.admin.v1.ListConnectionsRequest;
import io.quorate.admin.v1.ListConnectionsResponse;
import io.quorate.admin.v1.ListConsumersRequest;
import io.quorate.admin.v1.ListConsumersResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.QueueDefinition;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/** Lists the clients of all nodes, and closes connections. */
final class ClientServiceImpl extends ClientServiceGrpc.ClientServiceImplBase {

  private static final int MAX_ITEMS = 10_000;

  private final Replies replies;
  private final Broker broker;
  private final Clients clients;
  private final Executor executor;

  ClientServiceImpl(Replies replies, Broker broker, Clients clients, Executor executor) {
    this.replies = replies;
    this.broker = broker;
    this.clients = clients;
    this.executor = executor;
  }

  /** The first items of a list, and whether there are more. */
  private record Items<T>(List<T> list, boolean isTruncated) {

    /**
     * @param order by which text they are sorted
     * @param requested the maximum, or 0
     */
    static <T> Items<T> of(
        List<JsonObject> found,
        Function<JsonObject, String> order,
        int requested,
        Function<JsonObject, T> describe) {
      int max = requested <= 0 ? MAX_ITEMS : Math.min(requested, MAX_ITEMS);
      return new Items<>(
          found.stream().sorted(Comparator.comparing(order)).limit(max).map(describe).toList(),
          found.size() > max);
    }
  }

  // ---- connections

  @Override
  public void listConnections(
      ListConnectionsRequest request, StreamObserver<ListConnectionsResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            clients
                .list(call.user(), Clients.CONNECTIONS, call.statsMs())
                .thenApply(
                    found -> {
                      Items<Connection> connections =
                          Items.of(
                              found.stream()
                                  .filter(is("vhost", request.getVhost()))
                                  .filter(is("user", request.getUser()))
                                  .toList(),
                              one -> text(one, "vhost") + "\n" + text(one, "name"),
                              request.getMaxItems(),
                              ClientServiceImpl::toConnection);
                      return ListConnectionsResponse.newBuilder()
                          .addAllConnections(connections.list())
                          .setTruncated(connections.isTruncated())
                          .build();
                    }));
  }

  private static Predicate<JsonObject> is(String field, String wanted) {
    return one -> wanted.isEmpty() || text(one, field).equals(wanted);
  }

  private static Connection toConnection(JsonObject json) {
    return Connection.newBuilder()
        .setName(text(json, "name"))
        .setUser(text(json, "user"))
        .setVhost(text(json, "vhost"))
        .setNode(node(json))
        .setState(text(json, "state"))
        .setClient(
            firstText(json.getAsJsonObject("client_properties"), "connection_name", "product"))
        .setProtocol(text(json, "protocol"))
        .setEncrypted(json.get("ssl").getAsBoolean())
        .setChannels(json.get("channels").getAsInt())
        .setConnectedAtMs(json.get("connected_at").getAsLong())
        .setReceivedBytesPerSecond(rate(json, "recv_oct_details"))
        .setSentBytesPerSecond(rate(json, "send_oct_details"))
        .build();
  }

  /** The first of these fields that the client has set; empty if there is none. */
  private static String firstText(JsonObject json, String... fields) {
    for (String field : fields) {
      if (json.has(field) && json.get(field).isJsonPrimitive()) {
        return json.get(field).getAsString();
      }
    }
    return "";
  }

  private static double rate(JsonObject json, String field) {
    return json.getAsJsonObject(field).get("rate").getAsDouble();
  }

  /** Of {@code quorate-2@host}. */
  private static int node(JsonObject json) {
    String name = text(json, "node");
    return Integer.parseInt(name.substring(name.indexOf('-') + 1, name.indexOf('@')));
  }

  @Override
  public void closeConnections(
      CloseConnectionsRequest request, StreamObserver<CloseConnectionsResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          if (request.getNamesCount() == 0 && request.getUser().isEmpty()) {
            throw Replies.invalid("missing names: expected connections, or a user");
          }
          String reason = request.getReason().isEmpty() ? Clients.CLOSED : request.getReason();
          return clients
              .close(
                  call.user(),
                  isNamed(request),
                  request.getUser().isEmpty() ? request.getNamesCount() : Integer.MAX_VALUE,
                  request.getPlan() ? null : reason,
                  call.statsMs())
              .thenApply(
                  closed ->
                      CloseConnectionsResponse.newBuilder()
                          .addAllConnections(
                              closed.stream().map(one -> text(one, "name")).sorted().toList())
                          .build());
        });
  }

  private static Predicate<JsonObject> isNamed(CloseConnectionsRequest request) {
    Set<String> names = new HashSet<>(request.getNamesList());
    return one -> {
      String name = text(one, "name");
      return names.contains(name)
          || names.contains(name.split(" ", 2)[0])
          || text(one, "user").equals(request.getUser());
    };
  }

  // ---- channels

  @Override
  public void listChannels(
      ListChannelsRequest request, StreamObserver<ListChannelsResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            clients
                .list(call.user(), Clients.CHANNELS, call.statsMs())
                .thenApply(
                    found -> {
                      Items<Channel> channels =
                          Items.of(
                              found.stream().filter(is("vhost", request.getVhost())).toList(),
                              one -> text(one, "vhost") + "\n" + text(one, "name"),
                              request.getMaxItems(),
                              ClientServiceImpl::toChannel);
                      return ListChannelsResponse.newBuilder()
                          .addAllChannels(channels.list())
                          .setTruncated(channels.isTruncated())
                          .build();
                    }));
  }

  private static Channel toChannel(JsonObject json) {
    return Channel.newBuilder()
        .setConnection(text(json.getAsJsonObject("connection_details"), "name"))
        .setNumber(json.get("number").getAsInt())
        .setUser(text(json, "user"))
        .setVhost(text(json, "vhost"))
        .setNode(node(json))
        .setPrefetch(json.get("prefetch_count").getAsInt())
        .setConsumers(json.get("consumer_count").getAsInt())
        .setUnacked(json.get("messages_unacknowledged").getAsInt())
        .setUnconfirmed(json.get("messages_unconfirmed").getAsInt())
        .setConfirms(json.get("confirm").getAsBoolean())
        .setTransactional(json.get("transactional").getAsBoolean())
        .build();
  }

  // ---- consumers

  @Override
  public void listConsumers(
      ListConsumersRequest request, StreamObserver<ListConsumersResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            consumers(request, call)
                .thenApply(
                    consumers ->
                        ListConsumersResponse.newBuilder()
                            .addAllConsumers(
                                consumers.list().stream()
                                    .map(ClientServiceImpl::toConsumer)
                                    .toList())
                            .setTruncated(consumers.isTruncated())
                            .build()));
  }

  private CompletableFuture<Items<JsonObject>> consumers(
      ListConsumersRequest request, Replies.Call call) {
    if (request.getQueue().isEmpty()) {
      Predicate<JsonObject> isListed = is("vhost", request.getVhost());
      long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(call.statsMs());
      return clients
          .list(call.user(), Clients.CONSUMERS, call.statsMs())
          .thenApply(
              found ->
                  sorted(
                      found.stream()
                          .filter(one -> isListed.test(one.getAsJsonObject("queue")))
                          .toList(),
                      request))
          .thenCompose(
              listed ->
                  clients
                      .withOldest(
                          listed.list(),
                          executor,
                          TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime()))
                      .thenApply(consumers -> new Items<>(consumers, listed.isTruncated())));
    }
    String vhost = Replies.vhost(request.getVhost());
    Authorization.requireVisible(call.user(), vhost);
    return broker
        .refreshCatalog()
        .thenCompose(
            refreshed -> {
              QueueDefinition queue = broker.catalog().queue(vhost, request.getQueue());
              if (queue == null) {
                throw Replies.noQueue(broker.catalog(), call.user(), vhost, request.getQueue());
              }
              return clients
                  .consumersOf(call.user(), queue, call.statsMs())
                  .thenApply(found -> sorted(found, request));
            });
  }

  private static Items<JsonObject> sorted(List<JsonObject> found, ListConsumersRequest request) {
    return Items.of(
        found,
        one -> {
          JsonObject queue = one.getAsJsonObject("queue");
          return text(queue, "vhost") + "\n" + text(queue, "name");
        },
        request.getMaxItems(),
        consumer -> consumer);
  }

  private static Consumer toConsumer(JsonObject json) {
    JsonObject queue = json.getAsJsonObject("queue");
    JsonObject channel = json.getAsJsonObject("channel_details");
    Consumer.Builder consumer =
        Consumer.newBuilder()
            .setVhost(text(queue, "vhost"))
            .setQueue(text(queue, "name"))
            .setTag(text(json, "consumer_tag"))
            .setConnection(text(channel, "connection_name"))
            .setClient(firstText(channel, "user_provided_name"))
            .setChannel(channel.get("number").getAsInt())
            .setUser(text(channel, "user"))
            .setNode(node(channel))
            .setPrefetch(json.get("prefetch_count").getAsInt())
            .setUnacked(json.get("messages_unacknowledged").getAsInt())
            .setAutoAck(!json.get("ack_required").getAsBoolean())
            .setExclusive(json.get("exclusive").getAsBoolean());
    if (json.has("oldest_unacknowledged_ms")) {
      consumer.setOldestUnackedMs(json.get("oldest_unacknowledged_ms").getAsLong());
    }
    return consumer.build();
  }
}
