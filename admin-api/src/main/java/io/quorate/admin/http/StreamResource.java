package io.quorate.admin.http;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.service.Clients;
import io.quorate.admin.service.ConnectionView;
import io.quorate.admin.service.ConsumerView.QueueName;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.StreamClients;
import io.quorate.admin.service.StreamClients.ConnectionDetails;
import io.quorate.admin.service.StreamClients.StreamConsumerView;
import io.quorate.admin.service.StreamClients.StreamPublisherView;
import io.quorate.admin.service.StreamOperations;
import io.quorate.admin.service.SuperStreamChanges;
import io.quorate.admin.v1.ListOffsetsResponse;
import io.quorate.admin.v1.NamedConsumer;
import io.quorate.raftqueue.api.stream.StreamTracking;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The clients of the stream protocol, stored offsets, and super streams. */
record StreamResource(Services services) implements Routes.Resource {

  /**
   * @param writers the last id of each publisher's reference
   */
  record TrackingView(@Nullable Map<String, Long> offsets, @Nullable Map<String, Object> writers) {}

  @Override
  public void addTo(Routes routes) {
    addClients(routes);
    String superStream = "/stream/super-streams/:vhost/:name";
    routes
        .put(superStream, Operation.DECLARE_QUEUE, "declares a super stream")
        .body("partitions integer?", "binding-keys string?", "arguments object?")
        .done(this::declare);
    routes
        .delete(superStream, Operation.DELETE_QUEUE, "deletes a super stream with its partitions")
        .done(call -> superStream(call).delete());
    routes
        .get(
            "/stream/:vhost/:queue/tracking",
            Operation.LIST_OFFSETS,
            "stored offsets and ids of publishers")
        .query("type string")
        .oneLater(
            TrackingView.class,
            call -> stream(call).tracking().thenApply(one -> describe(call, one)));
    routes
        .get(
            "/quorate/v1/streams/:vhost/:queue/consumers",
            Operation.LIST_OFFSETS,
            "the named consumers of a stream, with their lag")
        .listLater(
            NamedConsumer.class,
            call -> stream(call).offsets().thenApply(ListOffsetsResponse::getConsumersList));
  }

  private void addClients(Routes routes) {
    String connection = "/stream/connections/:vhost/:connection";
    for (String path : List.of("/stream/connections", "/stream/connections/:vhost")) {
      routes
          .get(path, Operation.LIST_CONNECTIONS, "connections of the stream protocol")
          .listLater(ConnectionView.class, this::connections);
    }
    routes
        .get(connection, Operation.LIST_CONNECTIONS, "a connection of the stream protocol")
        .oneLater(ConnectionView.class, this::connection);
    routes.delete(connection, Operation.CLOSE_CONNECTIONS, "closes it").done(this::close);
    for (String path :
        List.of("/stream/consumers", "/stream/consumers/:vhost", connection + "/consumers")) {
      routes
          .get(path, Operation.LIST_CONSUMERS, "consumers of the stream protocol")
          .listLater(StreamConsumerView.class, this::consumers);
    }
    for (String path :
        List.of(
            "/stream/publishers",
            "/stream/publishers/:vhost",
            "/stream/publishers/:vhost/:queue",
            connection + "/publishers")) {
      routes
          .get(path, Operation.LIST_PUBLISHERS, "publishers of the stream protocol")
          .listLater(StreamPublisherView.class, this::publishers);
    }
  }

  // ---- clients

  private CompletableFuture<List<ConnectionView>> connections(Call call) {
    return services.clients().connections(call.user(), one -> isMeant(call, one), call.gathering());
  }

  private CompletableFuture<?> close(Call call) {
    String reason = call.headers().getOrDefault("x-reason", Clients.CLOSED);
    return services
        .clients()
        .close(call.user(), one -> isMeant(call, one), 1, reason, call.statsMs())
        .thenApply(closed -> first(call, closed));
  }

  private CompletableFuture<ConnectionView> connection(Call call) {
    return connections(call).thenApply(found -> first(call, found));
  }

  private static ConnectionView first(Call call, List<ConnectionView> found) {
    return call.gathering().first(found, () -> HttpError.notFound("connection_not_found"));
  }

  private CompletableFuture<List<StreamConsumerView>> consumers(Call call) {
    return requireNamed(call)
        .thenCompose(found -> new StreamClients(services).consumers(call.user(), call.gathering()))
        .thenApply(
            all ->
                all.stream()
                    .filter(one -> isMeant(call, one.queue(), one.connectionDetails()))
                    .toList());
  }

  private CompletableFuture<List<StreamPublisherView>> publishers(Call call) {
    return requireNamed(call)
        .thenCompose(found -> new StreamClients(services).publishers(call.user(), call.gathering()))
        .thenApply(
            all ->
                all.stream()
                    .filter(one -> isMeant(call, one.queue(), one.connectionDetails()))
                    .toList());
  }

  /** Fails with 404 without the connection or the stream that the path names. */
  private CompletableFuture<?> requireNamed(Call call) {
    if (call.path().containsKey("connection")) {
      return connection(call);
    }
    return call.path().containsKey("queue")
        ? QueueResource.find(call, call.path("queue"))
        : CompletableFuture.completedFuture(true);
  }

  private static boolean isMeant(Call call, ConnectionView one) {
    return one.protocol().equals("stream")
        && call.matches("vhost", one.vhost())
        && call.matches("connection", one.name());
  }

  private static boolean isMeant(Call call, QueueName stream, ConnectionDetails connection) {
    return call.matches("vhost", stream.vhost())
        && call.matches("queue", stream.name())
        && call.matches("connection", connection.name());
  }

  // ---- streams

  private StreamOperations stream(Call call) {
    return services.stream(call.user(), call.vhost(), call.path("queue"));
  }

  private static TrackingView describe(Call call, StreamTracking tracking) {
    String type =
        Call.requireOneOf(
            "type", call.query().getOrDefault("type", "all"), List.of("all", "offset", "writer"));
    Map<String, Object> writers = new TreeMap<>();
    tracking
        .lastIds()
        .forEach((name, id) -> writers.put(name, new BigInteger(Long.toUnsignedString(id))));
    return new TrackingView(
        type.equals("writer") ? null : new TreeMap<>(tracking.offsets()),
        type.equals("offset") ? null : writers);
  }

  private SuperStreamChanges superStream(Call call) {
    return new SuperStreamChanges(services, call.user(), call.vhost(), call.path("name"));
  }

  private CompletableFuture<?> declare(Call call) {
    JsonItem body = call.body();
    return superStream(call)
        .declare(
            body.integer("partitions", 0),
            body.texts("binding-keys"),
            body.item("arguments").table(),
            false);
  }
}
