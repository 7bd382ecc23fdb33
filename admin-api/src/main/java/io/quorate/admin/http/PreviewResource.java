package io.quorate.admin.http;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.service.Operation;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.RoutedMessage;
import io.quorate.raftqueue.api.problems.PolicyReach;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.pattern.PolicyPatternCost;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Which queues a message or a policy would reach. Changes nothing. */
final class PreviewResource implements Routes.Resource {

  record RouteView(List<String> queues, int queueCount) {

    static RouteView of(List<QueueDefinition> found) {
      return new RouteView(
          found.stream().map(QueueDefinition::name).sorted().limit(MAX_NAMES).toList(),
          found.size());
    }
  }

  /** Names in a reply; the reply has the count of all. */
  private static final int MAX_NAMES = 100;

  @Override
  public void addTo(Routes routes) {
    routes
        .get(
            "/quorate/v1/exchanges/:vhost/:exchange/route",
            Operation.PREVIEW_ROUTE,
            "the queues that would get a message; headers are an object in JSON")
        .query("routing_key string", "headers string")
        .oneLater(RouteView.class, PreviewResource::route);
    routes
        .get(
            "/quorate/v1/policies/:vhost/matches",
            Operation.PREVIEW_POLICY,
            "the queues and exchanges that a policy would apply to; keys are separated by commas")
        .query(
            "pattern string",
            "apply-to string",
            "name string",
            "priority integer",
            "keys string",
            "operator boolean")
        .publishedAs("Matches")
        .one(PolicyReach.Summary.class, PreviewResource::matches);
  }

  private static CompletableFuture<RouteView> route(Call call) {
    String exchange = call.exchange("exchange");
    String key = call.query("routing_key");
    Map<String, Object> headers = headers(call);
    RoutedMessage message = () -> headers;
    return call.find(
            () -> call.catalog().route(call.vhost(), exchange, key, message), "exchange_not_found")
        .thenApply(
            queues ->
                RouteView.of(
                    queues.stream()
                        .distinct()
                        .flatMap(queue -> Stream.ofNullable(call.catalog().queue(queue.id())))
                        .toList()));
  }

  private static Map<String, Object> headers(Call call) {
    String text = call.query("headers");
    try {
      return text.isBlank() ? Map.of() : JsonItem.of(JsonParser.parseString(text)).table();
    } catch (JsonParseException e) {
      throw HttpError.badRequest("invalid headers: expected an object in JSON");
    }
  }

  private static PolicyReach.Summary matches(Call call) {
    String pattern = call.query("pattern");
    String problem = NamePattern.problem(pattern);
    problem = problem == null ? PolicyPatternCost.problem(pattern) : problem;
    if (problem != null) {
      throw HttpError.badRequest("invalid pattern: " + problem);
    }
    String appliesTo =
        Call.requireOneOf(
            "apply-to", call.query().getOrDefault("apply-to", "all"), PolicyDefinition.TARGETS);
    // Where a policy applies depends on its keys, and not on their values.
    Map<String, Object> keys =
        Stream.of(call.query("keys").split(","))
            .distinct()
            .collect(Collectors.toMap(key -> key, key -> ""));
    PolicyDefinition policy =
        new PolicyDefinition(
            call.vhost(),
            call.query("name"),
            call.flag("operator"),
            pattern,
            appliesTo,
            priority(call),
            keys);
    return call.services().policies().preview(call.user(), policy);
  }

  private static int priority(Call call) {
    String text = call.query().getOrDefault("priority", "0");
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw HttpError.badRequest("invalid priority: expected an integer of 32 bits, got " + text);
    }
  }
}
