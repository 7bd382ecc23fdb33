package io.quorate.raftqueue.api.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.pattern.NamePattern;
import java.lang.reflect.Proxy;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The table of rights, against RabbitMQ's as its documentation has it. */
class AccessTest {

  /** An operation, and the rights that it needs: {@code configure NAME}. */
  private record Row(String name, Consumer<Access> operation, List<String> rights) {}

  private static final List<Row> TABLE =
      List.of(
          new Row("declare", a -> a.declareExchange("e", Map.of()), List.of("configure e")),
          new Row(
              "declare a new exchange with an alternate one",
              a -> a.declareExchange("e", Map.of("alternate-exchange", "f")),
              List.of("configure e", "read e", "write f")),
          new Row(
              "declare an exchange that exists",
              a -> a.declareExchange("topics", Map.of("alternate-exchange", "known")),
              List.of("configure topics")),
          new Row(
              "declare an existing exchange with another alternate one",
              a -> a.declareExchange("topics", Map.of("alternate-exchange", "f")),
              List.of("configure topics", "read topics", "write f")),
          new Row("delete", a -> a.deleteExchange("e"), List.of("configure e")),
          new Row(
              "bind exchanges", a -> a.bindExchange("e", "f", "k"), List.of("write e", "read f")),
          new Row("declare", a -> a.declareQueue("q", Map.of()), List.of("configure q")),
          new Row(
              "declare a new queue with dead letters",
              a -> a.declareQueue("q", Map.of("x-dead-letter-exchange", "e")),
              List.of("configure q", "read q", "write e")),
          new Row(
              "declare a queue that exists",
              a -> a.declareQueue("known", deadLetters("k")),
              List.of("configure known")),
          new Row(
              "declare an existing queue with another key for its dead letters",
              a -> a.declareQueue("known", deadLetters("other")),
              List.of("configure known", "read known", "write e")),
          new Row(
              "change a queue whose transformation stays",
              a -> a.changeQueue("q", Map.of("x-transform", "a"), Map.of("x-transform", "a")),
              List.of("configure q")),
          new Row(
              "remove a transformation",
              a -> a.changeQueue("q", Map.of("x-transform", "a"), Map.of()),
              List.of("configure q", "read q")),
          new Row(
              "set a transformation, which displaces that of a policy",
              a -> a.changeQueue("q", Map.of(), Map.of("x-transform", "a")),
              List.of("configure q", "read q")),
          new Row("delete", a -> a.deleteQueue("q"), List.of("configure q")),
          new Row("bind", a -> a.bindQueue("q", "e", "k"), List.of("write q", "read e")),
          new Row("consume, get, purge", a -> a.readQueue("q"), List.of("read q")),
          new Row("publish", a -> a.publish("e"), List.of("write e")),
          new Row("publish to a queue", a -> a.publish(""), List.of("write amq.default")));

  private static final Set<String> NAMES = Set.of("q", "known", "e", "f", "topics", "amq.default");

  private static Map<String, Object> deadLetters(String routingKey) {
    return Map.of("x-dead-letter-exchange", "e", "x-dead-letter-routing-key", routingKey);
  }

  @Test
  void eachOperationNeedsItsRightsAndNoOther() {
    for (Row row : TABLE) {
      row.operation().accept(access(new HashSet<>(row.rights())));
      for (String missing : row.rights()) {
        Set<String> others = new HashSet<>();
        for (String name : NAMES) {
          others.addAll(Set.of("configure " + name, "write " + name, "read " + name));
        }
        others.remove(missing);
        String[] parts = missing.split(" ");
        assertThatThrownBy(() -> row.operation().accept(access(others)))
            .as("%s without %s", row.name(), missing)
            .isInstanceOf(RefusedException.class)
            .hasMessageMatching(
                "%s access to (queue|exchange) '%s' in vhost 'v' refused for user 'u'"
                    .formatted(parts[0], parts[1]));
      }
    }
  }

  @Test
  void anyRightIsEnoughToAskWhetherSomethingExists() {
    for (String right : List.of("configure", "write", "read")) {
      access(Set.of(right + " q")).inspectQueue("q");
      access(Set.of(right + " e")).inspectExchange("e");
    }
    assertThatThrownBy(() -> access(Set.of()).inspectQueue("q"))
        .hasMessage("configure access to queue 'q' in vhost 'v' refused for user 'u'");
    assertThatThrownBy(() -> access(Set.of()).inspectExchange("e"))
        .hasMessage("configure access to exchange 'e' in vhost 'v' refused for user 'u'");
  }

  @Test
  void topicPermissionsRestrictRoutingKeysOfTopicExchanges() {
    TopicPermissions own = new TopicPermissions("^{username}\\.", "^{vhost}$");
    Permissions permissions =
        new Permissions(
            NamePattern.ALL,
            NamePattern.ALL,
            NamePattern.ALL,
            Map.of("topics", own, "direct", own, "delayed-topics", own));
    Access access = access("a.b-c", "v", permissions);
    access.publish("topics", () -> List.of("a.b-c.x"));
    access.publish("direct", () -> List.of("anything"));
    access.publish("e", () -> List.of("anything"));
    access.bindQueue("q", "topics", "v");
    access.bindExchange("e", "topics", "v");
    assertThatThrownBy(() -> access.publish("topics", () -> List.of("a.b-c.x", "axb-c.x")))
        .hasMessage(
            "write access to topic 'axb-c.x' in exchange 'topics' in vhost 'v' refused for user"
                + " 'a.b-c'");
    assertThatThrownBy(() -> access.publish("delayed-topics", () -> List.of("x")))
        .hasMessageStartingWith("write access to topic 'x' in exchange 'delayed-topics'");
    assertThatThrownBy(() -> access.bindQueue("q", "topics", "w"))
        .hasMessageStartingWith("read access to topic 'w' in exchange 'topics'");
    assertThatThrownBy(() -> access.bindExchange("e", "topics", "w"))
        .hasMessageStartingWith("read access to topic 'w' in exchange 'topics'");
  }

  @Test
  void manyExchangesAreCheckedEachTime() {
    Access access = access(Set.of("write e"));
    access.publish("e");
    access.publish("e");
    assertThatThrownBy(() -> access.publish("f")).isInstanceOf(RefusedException.class);
    assertThatThrownBy(() -> access.publish("f")).isInstanceOf(RefusedException.class);
  }

  @Test
  void patternsAreSearchedForInBoundedTime() {
    assertThat(NamePattern.of("b").isFoundIn("abc")).isTrue();
    assertThat(NamePattern.of("").isFoundIn("")).isTrue();
    assertThat(NamePattern.of("").isFoundIn("a")).isFalse();
    assertThat(NamePattern.of("^(?!amq\\.)").isFoundIn("amq.direct")).isFalse();
    assertThat(NamePattern.of("(").isFoundIn("(")).isFalse();
    assertThat(NamePattern.of("^(a+)+$").isFoundIn("a".repeat(200) + "b")).isFalse();
    assertThat(NamePattern.of("^(a|b)*$").isFoundIn("ab".repeat(127))).isTrue();
    assertThat(NamePattern.problem("a".repeat(1025))).contains("1024");
  }

  /** Rights for exactly the names given. */
  private static Access access(Set<String> rights) {
    return access(
        "u",
        "v",
        new Permissions(
            pattern("configure", rights),
            pattern("write", rights),
            pattern("read", rights),
            Map.of()));
  }

  private static NamePattern pattern(String right, Set<String> rights) {
    List<String> names =
        rights.stream()
            .filter(one -> one.startsWith(right + " "))
            .map(one -> one.substring(right.length() + 1).replace(".", "\\."))
            .toList();
    return NamePattern.of(names.isEmpty() ? "" : "^(" + String.join("|", names) + ")$");
  }

  /** A virtual host with some exchanges. */
  private static Access access(String user, String vhost, Permissions permissions) {
    UserDefinition definition =
        new UserDefinition(user, null, Set.of(), Map.of(vhost, permissions), Map.of(), 1);
    Catalog catalog =
        (Catalog)
            Proxy.newProxyInstance(
                Catalog.class.getClassLoader(),
                new Class<?>[] {Catalog.class},
                (proxy, method, arguments) ->
                    switch (method.getName()) {
                      case "exchange" -> exchange((String) arguments[1]);
                      case "queue" -> queue((String) arguments[1]);
                      default -> null;
                    });
    return Objects.requireNonNull(Access.of(catalog, definition, vhost));
  }

  private static QueueDefinition queue(String name) {
    return name.equals("known")
        ? new QueueDefinition(
            new QueueRef(1, 0), "v", name, true, false, false, null, deadLetters("k"))
        : null;
  }

  private static ExchangeDefinition exchange(String name) {
    return switch (name) {
      case "topics" ->
          new ExchangeDefinition(
              "v", name, "topic", true, false, false, Map.of("alternate-exchange", "known"));
      case "delayed-topics" ->
          new ExchangeDefinition(
              "v",
              name,
              "x-delayed-message",
              true,
              false,
              false,
              Map.of("x-delayed-type", "topic"));
      case "direct", "e" ->
          new ExchangeDefinition("v", name, "direct", true, false, false, Map.of());
      default -> null;
    };
  }

  @Test
  void aRoleGivesRoutingKeysOnlyInItsOwnExchanges() {
    LocalCatalog withRoles = new LocalCatalog(queue -> {});
    Permissions shop =
        new Permissions(
            NamePattern.NONE,
            NamePattern.ALL,
            NamePattern.NONE,
            Map.of("amq.topic", new Permissions.TopicPermissions("^shop", "")));
    Permissions reader =
        new Permissions(NamePattern.NONE, NamePattern.NONE, NamePattern.ALL, Map.of());
    withRoles.apply(
        1,
        List.of(
            new CatalogChange.PutUser(
                new UserDefinition(
                    "shop",
                    null,
                    Set.of(),
                    Map.of("/", shop),
                    Map.of("max-channels", 1L, "max-connections", 1L),
                    UserDefinition.NEW)),
            new CatalogChange.PutUser(
                new UserDefinition(
                    "reader",
                    null,
                    Set.of(),
                    Map.of("/", reader),
                    Map.of("max-channels", 5L),
                    UserDefinition.NEW))));
    UserDefinition ann =
        Objects.requireNonNull(
            UserDefinition.ofRoles("ann", List.of("reader", "gone", "shop"), withRoles));
    Access both = Objects.requireNonNull(Access.of(withRoles, ann, "/"));
    both.bindQueue("q", "amq.topic", "#");
    both.publish("amq.topic", () -> List.of("shop.a"));
    assertThatThrownBy(() -> both.publish("amq.topic", () -> List.of("news")))
        .hasMessageContaining("topic 'news'");
    assertThatThrownBy(() -> both.deleteQueue("q")).hasMessageContaining("configure access");
    assertThat(ann.limits()).isEqualTo(Map.of("max-channels", 5L));
  }
}
