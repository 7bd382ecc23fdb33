package io.quorate.admin.http;

import static java.util.stream.Collectors.collectingAndThen;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Operation;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Bindings; adds and removes them by the rights of AMQP. */
final class BindingResource implements Routes.Resource {

  record BindingView(
      String source,
      String vhost,
      String destination,
      String destinationType,
      String routingKey,
      Map<String, Object> arguments,
      String propertiesKey) {}

  private record Ends(String vhost, String source, boolean toQueue, String destination) {
    static Ends of(BindingDefinition one) {
      return new Ends(one.vhost(), one.source(), one.toQueue(), one.destination());
    }
  }

  @Override
  public void addTo(Routes routes) {
    String ofExchange = "/exchanges/:vhost/:exchange/bindings/";
    routes
        .get(ofExchange + "source", Operation.LIST_BINDINGS, "bindings from an exchange")
        .list(BindingView.class, call -> ofExchange(call, true));
    routes
        .get(ofExchange + "destination", Operation.LIST_BINDINGS, "bindings to an exchange")
        .list(BindingView.class, call -> ofExchange(call, false));
    routes
        .get("/queues/:vhost/:queue/bindings", Operation.LIST_BINDINGS, "bindings to a queue")
        .list(BindingView.class, this::ofQueue);
    routes
        .get("/bindings", Operation.LIST_BINDINGS, "bindings of all virtual hosts")
        .list(BindingView.class, this::ofUsers);
    routes
        .get("/bindings/:vhost", Operation.LIST_BINDINGS, "bindings of a virtual host")
        .list(BindingView.class, this::ofUsers);
    String between = "/bindings/:vhost/e/:source/:kind/:destination";
    routes
        .get(
            between,
            Operation.LIST_BINDINGS,
            "bindings from an exchange to a queue (q) or an exchange (e)")
        .list(BindingView.class, call -> list(call, between(call)));
    routes
        .post(
            between,
            Operation.ADD_BINDING,
            "binds; the header Location ends with the properties key")
        .body("routing_key string?", "arguments object?")
        .reply(Map.of(201, Schema.NONE), this::bind);
    routes
        .get(between + "/:key", Operation.GET_BINDING, "a binding")
        .oneLater(
            BindingView.class, call -> find(call).thenApply(one -> describe(one, keys(call))));
    routes
        .delete(between + "/:key", Operation.REMOVE_BINDING, "unbinds")
        .done(call -> find(call).thenCompose(one -> call.operations().unbind(one)));
  }

  private List<BindingView> ofUsers(Call call) {
    return list(call, one -> !call.catalog().isInternal(one));
  }

  /**
   * No error without the queue: monitoring asks for each one of a list, and some are gone by then.
   */
  private List<BindingView> ofQueue(Call call) {
    return list(call, one -> one.toQueue() && one.destination().equals(call.path("queue")));
  }

  /** The broker's own bindings are shown only to a caller that names the broker's own exchange. */
  private List<BindingView> ofExchange(Call call, boolean isSource) {
    String name = call.exchange("exchange");
    Predicate<BindingDefinition> isEnd =
        one ->
            isSource ? one.source().equals(name) : !one.toQueue() && one.destination().equals(name);
    boolean isOwn = InternalQueues.isOwnExchange(call.catalog().exchange(call.vhost(), name));
    return list(call, isEnd.and(one -> isOwn || !call.catalog().isInternal(one)));
  }

  private static Predicate<BindingDefinition> between(Call call) {
    return one ->
        one.source().equals(call.exchange("source"))
            && one.toQueue() == isToQueue(call)
            && one.destination().equals(call.exchange("destination"));
  }

  /** Whether the path has {@code /q/}. */
  private static boolean isToQueue(Call call) {
    return switch (call.path("kind")) {
      case "q" -> true;
      case "e" -> false;
      default -> throw HttpError.notFound("expected q or e, got " + call.path("kind"));
    };
  }

  private List<BindingView> list(Call call, Predicate<BindingDefinition> isChosen) {
    List<BindingDefinition> chosen =
        call.vhosts().flatMap(vhost -> all(call, vhost.name()).stream()).filter(isChosen).toList();
    Map<Ends, PropertiesKeys> keys =
        chosen.stream()
            .collect(groupingBy(Ends::of, collectingAndThen(toList(), PropertiesKeys::new)));
    return chosen.stream()
        .map(one -> describe(one, Objects.requireNonNull(keys.get(Ends.of(one)))))
        .toList();
  }

  /** With those of the default exchange, which has one to each queue. */
  private static List<BindingDefinition> all(Call call, String vhost) {
    List<BindingDefinition> bindings = new ArrayList<>();
    for (QueueDefinition queue : call.catalog().queues()) {
      if (queue.vhost().equals(vhost)) {
        bindings.add(new BindingDefinition(vhost, "", true, queue.name(), queue.name(), Map.of()));
      }
    }
    bindings.addAll(call.catalog().bindings(vhost));
    return bindings;
  }

  private static CompletableFuture<BindingDefinition> find(Call call) {
    String sent =
        Stream.of(call.sentPath().split("/", -1))
            .reduce("", (last, part) -> part.isEmpty() ? last : part);
    return call.find(() -> keys(call).find(sent), "binding_not_found");
  }

  private static PropertiesKeys keys(Call call) {
    return new PropertiesKeys(all(call, call.vhost()).stream().filter(between(call)).toList());
  }

  private CompletableFuture<Reply> bind(Call call) {
    JsonItem body = call.body();
    BindingDefinition binding =
        new BindingDefinition(
            call.vhost(),
            call.exchange("source"),
            isToQueue(call),
            call.exchange("destination"),
            body.text("routing_key", ""),
            body.item("arguments").table());
    // An escaped key is read as such first, so the other bindings need not be searched.
    String key = new PropertiesKeys(List.of(binding)).keyOf(binding);
    String location = encoded(binding.destination()) + "/" + encoded(key);
    return call.operations()
        .bind(binding)
        .thenApply(done -> Reply.CREATED.withHeader("Location", location));
  }

  private BindingView describe(BindingDefinition one, PropertiesKeys keys) {
    return new BindingView(
        one.source(),
        one.vhost(),
        one.destination(),
        one.toQueue() ? "queue" : "exchange",
        one.routingKey(),
        one.arguments(),
        keys.keyOf(one));
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8)
        .replace("+", "%20")
        .replace("%7E", "~")
        .replace("*", "%2A");
  }
}
