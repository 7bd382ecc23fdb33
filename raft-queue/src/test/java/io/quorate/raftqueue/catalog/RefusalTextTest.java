package io.quorate.raftqueue.catalog;

import static io.quorate.raftqueue.api.failure.RefusedException.Reason.ACCESS_REFUSED;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.COMMAND_INVALID;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.NOT_FOUND;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.PRECONDITION_FAILED;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.RESOURCE_LOCKED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutPolicy;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutVhost;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The texts of refusals, as clients receive them. */
class RefusalTextTest {

  private static final String LONG = "ä".repeat(128);
  private final LocalCatalog catalog = new LocalCatalog(queue -> {});

  @BeforeEach
  void declareSome() {
    done(queue("q", true, false, false, null, Map.of("x-message-ttl", 1000)));
    done(queue("mine", false, true, true, "me", Map.of()));
    done(exchange("e", "direct", true, Map.of()));
    done(exchange("h", "headers", true, Map.of()));
  }

  @Test
  void queuesWithOtherProperties() {
    refused(
        queue("q", false, false, false, null, Map.of("x-message-ttl", 1000)),
        PRECONDITION_FAILED,
        "inequivalent arg 'durable' for queue 'q' in vhost '/': received 'false' but current is"
            + " 'true'");
    refused(
        queue("q", true, true, false, "me", Map.of("x-message-ttl", 1000)),
        RESOURCE_LOCKED,
        "cannot obtain exclusive access to locked queue 'q' in vhost '/'. It could be originally"
            + " declared on another connection or the exclusive property value does not match that"
            + " of the original declaration.");
    refused(
        queue("q", true, false, false, null, Map.of("x-queue-type", "quorum")),
        PRECONDITION_FAILED,
        "inequivalent arg 'x-message-ttl' for queue 'q' in vhost '/': received none but current is"
            + " the value '1000' of type 'signedint'");
    refused(
        queue(
            "q", true, false, false, null, Map.of("x-queue-type", "quorum", "x-message-ttl", 1000)),
        PRECONDITION_FAILED,
        "inequivalent arg 'x-queue-type' for queue 'q' in vhost '/': received 'quorum' but"
            + " current is 'classic'");
    done(
        queue(
            "q",
            true,
            false,
            false,
            null,
            Map.of("x-queue-type", "classic", "x-message-ttl", 1000)));
    refused(
        queue("q", true, false, true, null, Map.of()),
        PRECONDITION_FAILED,
        "inequivalent arg 'auto_delete' for queue 'q' in vhost '/': received 'true' but current is"
            + " 'false'");
    refused(
        queue("q", true, false, false, null, Map.of("x-message-ttl", 2000L)),
        PRECONDITION_FAILED,
        "inequivalent arg 'x-message-ttl' for queue 'q' in vhost '/': received '2000' but"
            + " current is '1000'");
    refused(
        queue("q", true, false, false, null, Map.of()),
        PRECONDITION_FAILED,
        "inequivalent arg 'x-message-ttl' for queue 'q' in vhost '/': received none but current is"
            + " the value '1000' of type 'signedint'");
    refused(
        queue("q", true, false, false, null, Map.of("x-expires", Map.of(), "x-message-ttl", 1000)),
        PRECONDITION_FAILED,
        "inequivalent arg 'x-expires' for queue 'q' in vhost '/': received a value of type 'table'"
            + " but current is none");
    done(queue("q", true, false, false, null, Map.of("x-message-ttl", 1000L)));
    done(
        queue(
            "q",
            true,
            false,
            false,
            null,
            Map.of(
                "x-message-ttl", 1000, "note", 1, "x-a", 1, "x-queue-leader-locator", "balanced")));
  }

  @Test
  void exclusiveQueuesOfAnotherConnection() {
    String text =
        "cannot obtain exclusive access to locked queue 'mine' in vhost '/'. It could be originally"
            + " declared on another connection or the exclusive property value does not match that"
            + " of the original declaration.";
    refused(queue("mine", false, true, true, "you", Map.of()), RESOURCE_LOCKED, text);
    refused(queue("mine", true, false, false, null, Map.of()), RESOURCE_LOCKED, text);
    refused(queue("mine", false, false, true, "me", Map.of()), RESOURCE_LOCKED, text);
    done(queue("mine", false, true, true, "me", Map.of()));
    done(queue("mine", true, true, true, "me", Map.of()));
    refused(
        queue("new", false, true, true, null, Map.of()),
        PRECONDITION_FAILED,
        "exclusive queue 'new' in vhost '/' needs an owner");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          x-message-ttl | -1 | an integer from 0 to 315360000000 (milliseconds)
          x-expires | 0 | an integer from 1 to 315360000000 (milliseconds)
          x-max-priority | 256 | an integer from 0 to 255
          """)
  void queueArgumentsOutOfRange(String name, int value, String expected) {
    refused(
        queue("new", true, false, false, null, Map.of(name, value)),
        PRECONDITION_FAILED,
        "invalid arg '%s' for queue 'new' in vhost '/': received the value '%d' of type 'signedint', expected %s"
            .formatted(name, value, expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          x-max-length | an integer of at least 0
          x-max-length-bytes | an integer of at least 0
          x-delivery-limit | an integer
          x-single-active-consumer | a boolean
          x-queue-type | 'classic', 'quorum' or 'stream'
          x-overflow | 'drop-head', 'reject-publish' or 'reject-publish-dlx'
          """)
  void queueArgumentsOfTheWrongType(String name, String expected) {
    refused(
        queue("new", true, false, false, null, Map.of(name, "what")),
        PRECONDITION_FAILED,
        "invalid arg '"
            + name
            + "' for queue 'new' in vhost '/': received the value 'what' of type 'longstr',"
            + " expected "
            + expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"x-dead-letter-exchange", "x-dead-letter-routing-key"})
  void deadLetterArgumentsMustBeStrings(String name) {
    refused(
        queue("new", true, false, false, null, Map.of(name, List.of())),
        PRECONDITION_FAILED,
        "invalid arg '"
            + name
            + "' for queue 'new' in vhost '/': received a value of type 'array', expected a"
            + " string");
    done(queue("new", true, false, false, null, withExchange(name)));
  }

  private static Map<String, Object> withExchange(String name) {
    Map<String, Object> arguments = new HashMap<>(Map.of("x-dead-letter-exchange", "e"));
    arguments.put(name, "x");
    return arguments;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          x-queue-mode | 'default' or 'lazy'
          x-queue-version | 1 or 2
          x-queue-leader-locator | 'client-local', 'balanced', 'least-leaders', 'min-masters' or 'random'
          x-quorum-initial-group-size | an integer of at least 1
          """)
  void argumentsWithoutEffectMustBeValidToo(String name, String expected) {
    refused(
        queue("new", true, false, false, null, Map.of(name, 0)),
        PRECONDITION_FAILED,
        "invalid arg '%s' for queue 'new' in vhost '/': received the value '0' of type 'signedint', expected %s"
            .formatted(name, expected));
  }

  @Test
  void invalidQuorumQueues() {
    Map<String, Object> quorum = Map.of("x-queue-type", "quorum");
    refused(
        queue("new", false, false, false, null, quorum),
        PRECONDITION_FAILED,
        "invalid property 'non-durable' for queue 'new' in vhost '/'");
    refused(
        queue("new", true, true, false, "me", quorum),
        PRECONDITION_FAILED,
        "invalid property 'exclusive-owner' for queue 'new' in vhost '/'");
    refused(
        queue("amq.gen-1", true, false, false, null, quorum),
        PRECONDITION_FAILED,
        "Cannot declare a server-named queue for type quorum");
    done(queue("new", true, false, false, null, quorum));
  }

  @Test
  void exchangesWithOtherProperties() {
    refused(
        exchange("e", "fanout", false, Map.of()),
        PRECONDITION_FAILED,
        "inequivalent arg 'type' for exchange 'e' in vhost '/': received 'fanout' but current is"
            + " 'direct'");
    refused(
        exchange("e", "direct", false, Map.of()),
        PRECONDITION_FAILED,
        "inequivalent arg 'durable' for exchange 'e' in vhost '/': received 'false' but current is"
            + " 'true'");
    refused(
        new DeclareExchange(
            new ExchangeDefinition("/", "e", "direct", true, true, false, Map.of())),
        PRECONDITION_FAILED,
        "inequivalent arg 'auto_delete' for exchange 'e' in vhost '/': received 'true' but current"
            + " is 'false'");
    refused(
        new DeclareExchange(
            new ExchangeDefinition("/", "e", "direct", true, false, true, Map.of())),
        PRECONDITION_FAILED,
        "inequivalent arg 'internal' for exchange 'e' in vhost '/': received 'true' but current is"
            + " 'false'");
    refused(
        exchange("e", "direct", true, Map.of("alternate-exchange", "x")),
        PRECONDITION_FAILED,
        "inequivalent arg 'alternate-exchange' for exchange 'e' in vhost '/': received the value"
            + " 'x' of type 'longstr' but current is none");
    done(exchange("e", "direct", true, Map.of("note", 1)));
    done(exchange("amq.topic", "topic", true, Map.of()));
  }

  @Test
  void invalidHashExchanges() {
    String hash = "x-consistent-hash";
    refused(
        exchange("new", hash, true, Map.of("hash-header", 1)),
        PRECONDITION_FAILED,
        "invalid arg 'hash-header': received the value '1' of type 'signedint', expected a string"
            + " (exchange 'new' in vhost '/')");
    refused(
        exchange("new", hash, true, Map.of("hash-property", "app_id")),
        PRECONDITION_FAILED,
        "Unsupported property: app_id; expected message_id, correlation_id or timestamp"
            + " (exchange 'new' in vhost '/')");
    refused(
        exchange("new", hash, true, Map.of("hash-property", "timestamp", "hash-header", "h")),
        PRECONDITION_FAILED,
        "hash-header and hash-property are mutually exclusive (exchange 'new' in vhost '/')");
    // Other types ignore these arguments.
    done(exchange("other", "x-random", true, Map.of("hash-property", "app_id")));
    done(exchange("other", "x-random", true, Map.of("hash-property", "timestamp")));
    done(exchange("hash", hash, true, Map.of("hash-header", "a")));
    done(exchange("hash", hash, true, Map.of("hash-header", "a")));
    refused(
        exchange("hash", hash, true, Map.of("hash-header", "b")),
        PRECONDITION_FAILED,
        "inequivalent arg 'hash-header' for exchange 'hash' in vhost '/': received 'b'"
            + " but current is 'a'");
    refused(
        exchange("hash", hash, true, Map.of()),
        PRECONDITION_FAILED,
        "inequivalent arg 'hash-header' for exchange 'hash' in vhost '/': received none but current"
            + " is the value 'a' of type 'longstr'");
    done(exchange("target", "fanout", true, Map.of()));
    refused(
        new BindingDefinition("/", "hash", false, "target", "some", Map.of()).toBind(),
        PRECONDITION_FAILED,
        "The binding key must be an integer: 'some'");
    refused(
        new BindingDefinition("/", "hash", false, "target", "0", Map.of()).toBind(),
        PRECONDITION_FAILED,
        "The binding key must be greater than 0");
    done(new BindingDefinition("/", "hash", false, "target", "1", Map.of()).toBind());
  }

  @Test
  void invalidExchanges() {
    refused(
        exchange("new", "x-delayed", true, Map.of()),
        COMMAND_INVALID,
        "unknown exchange type 'x-delayed'");
    refused(
        exchange("new", "direct", true, Map.of("alternate-exchange", 1)),
        PRECONDITION_FAILED,
        "invalid type 'signedint' for arg 'alternate-exchange' in exchange 'new' in vhost '/'");
    refused(
        exchange("amq.mine", "direct", true, Map.of()),
        ACCESS_REFUSED,
        "exchange name 'amq.mine' contains reserved prefix 'amq.*'");
    refused(
        new DeleteExchange("/", "amq.match", false),
        ACCESS_REFUSED,
        "deletion of system exchange 'amq.match' in vhost '/' not allowed");
  }

  @Test
  void theDefaultExchangeCannotBeChanged() {
    String text = "operation not permitted on the default exchange";
    refused(exchange("", "direct", true, Map.of()), ACCESS_REFUSED, text);
    refused(new DeleteExchange("/", "", false), ACCESS_REFUSED, text);
    refused(
        new BindingDefinition("/", "", true, "q", "k", Map.of()).toBind(), ACCESS_REFUSED, text);
    refused(
        new BindingDefinition("/", "", true, "q", "k", Map.of()).toUnbind(), ACCESS_REFUSED, text);
    refused(
        new BindingDefinition("/", "", false, "e", "k", Map.of()).toBind(), ACCESS_REFUSED, text);
    refused(
        new BindingDefinition("/", "e", false, "", "k", Map.of()).toBind(), ACCESS_REFUSED, text);
    refused(
        new BindingDefinition("/", "", false, "e", "k", Map.of()).toUnbind(), ACCESS_REFUSED, text);
  }

  @Test
  void missingQueuesExchangesAndVhosts() {
    refused(
        new BindingDefinition("/", "e", true, "none", "k", Map.of()).toBind(),
        NOT_FOUND,
        "no queue 'none' in vhost '/'");
    refused(
        new BindingDefinition("/", "none", true, "q", "k", Map.of()).toBind(),
        NOT_FOUND,
        "no exchange 'none' in vhost '/'");
    refused(
        new BindingDefinition("/", "e", false, "none", "k", Map.of()).toBind(),
        NOT_FOUND,
        "no exchange 'none' in vhost '/'");
    refused(new DeleteExchange("none", "e", false), NOT_FOUND, "no vhost 'none'");
    done(new BindingDefinition("/", "none", true, "none", "k", Map.of()).toUnbind());
    done(new DeleteExchange("/", "none", true));
  }

  @Test
  void exchangesInUse() {
    done(new BindingDefinition("/", "e", true, "q", "k", Map.of()).toBind());
    refused(
        new DeleteExchange("/", "e", true),
        PRECONDITION_FAILED,
        "exchange 'e' in vhost '/' in use");
    done(new BindingDefinition("/", "e", true, "q", "k", Map.of()).toUnbind());
    done(new DeleteExchange("/", "e", true));
  }

  @Test
  void invalidBindings() {
    refused(
        new BindingDefinition("/", "h", true, "q", "", Map.of("x-match", 1)).toBind(),
        PRECONDITION_FAILED,
        "invalid x-match: received the value '1' of type 'signedint', expected 'all', 'any',"
            + " 'all-with-x' or 'any-with-x'");
    done(new BindingDefinition("/", "e", true, "q", "", Map.of("x-match", 1)).toBind());
  }

  @Test
  void namesThatAreTooLongOrEmpty() {
    String text = " name is longer than 255 bytes";
    refused(exchange(LONG, "direct", true, Map.of()), PRECONDITION_FAILED, "exchange" + text);
    refused(queue(LONG, true, false, false, null, Map.of()), PRECONDITION_FAILED, "queue" + text);
    refused(new PutVhost(new VhostDefinition(LONG, Map.of())), PRECONDITION_FAILED, "vhost" + text);
    refused(
        new BindingDefinition("/", "e", true, "q", LONG, Map.of()).toBind(),
        PRECONDITION_FAILED,
        "routing key is longer than 255 bytes");
    refused(
        queue("", true, false, false, null, Map.of()),
        PRECONDITION_FAILED,
        "queue name must not be empty");
    done(queue(LONG.substring(1) + "x", true, false, false, null, Map.of()));
    refused(
        new PutUser(new UserDefinition("", null, Set.of(), Map.of(), Map.of(), 0)),
        PRECONDITION_FAILED,
        "user name must not be empty");
  }

  @Test
  void limitsAndPermissions() {
    done(new PutVhost(new VhostDefinition("v", Map.of("max-queues", 0L))));
    refused(
        new DeclareQueue("v", "q", true, false, false, null, 0, Map.of()),
        PRECONDITION_FAILED,
        "cannot declare queue 'q': queue limit in vhost 'v' (0) is reached");
    refused(
        new PutVhost(new VhostDefinition("v", Map.of("max-queues", 1L))),
        PRECONDITION_FAILED,
        "vhost 'v' exists, or was changed meanwhile; try again");
    done(new PutVhost(catalog.vhost("v").withLimits(Map.of("max-queues", 1L))));
    String replies = "amq.rabbitmq.reply-to.x"; // not declared by a client: does not count
    done(new DeclareQueue("v", replies, false, true, false, "c", 0, Map.of()));
    done(new DeclareQueue("v", "q", true, false, false, null, 0, Map.of()));
    refusedAtOnce(
        new PutVhost(new VhostDefinition("v", Map.of("max-users", 1L))),
        "invalid limit of vhost 'v': expected one of [max-bytes, max-connections, max-message-bytes, max-queues] with a number"
            + " from 0 on, got max-users=1");
    Permissions invalid =
        new Permissions(NamePattern.of("("), NamePattern.ALL, NamePattern.ALL, Map.of());
    refusedAtOnce(
        new PutUser(new UserDefinition("u", null, Set.of(), Map.of("/", invalid), Map.of(), 0)),
        "invalid permissions of user 'u': Unclosed group: (");
  }

  @Test
  void aFullCatalogHasABoundedReserveForResumedMqttSessions() {
    LocalCatalog full = new LocalCatalog(queue -> {}, 100_000);
    DeclareQueue packets =
        queue("mqtt-packets-a", true, false, false, null, Map.of("x-expires", 1_000L));
    int index = 0;
    while (full.read(CatalogState::memory) <= 100_000) {
      full.apply(++index, List.of(queue("q" + index, true, false, false, null, Map.of())));
    }
    full.propose(packets);
    assertThatThrownBy(
            () -> full.propose(queue(packets.name(), true, false, false, null, Map.of())))
        .hasMessageStartingWith("the catalog is full");
    while (full.read(CatalogState::memory) <= 112_500) {
      full.apply(++index, List.of(queue("q" + index, true, false, false, null, Map.of())));
    }
    assertThatThrownBy(() -> full.propose(packets)).hasMessageStartingWith("the catalog is full");
  }

  @Test
  void aFullCatalogTakesNothingNew() {
    LocalCatalog full = new LocalCatalog(queue -> {}, 1);
    DeclareQueue queue = queue("full", true, false, false, null, Map.of());
    CatalogChange bind =
        new BindingDefinition("/", "amq.fanout", true, "full", "", Map.of()).toBind();
    full.apply(1, List.of(queue, bind));
    List<CatalogChange> accepted = List.of(queue, bind, new DeleteExchange("/", "x", false));
    accepted.forEach(full::propose);
    assertThat(full.check(accepted)).allMatch(effect -> effect.refusal() == null);
    String text = "the catalog is full: queues, exchanges and bindings take \\d+ bytes, at most 1";
    for (CatalogChange added :
        List.of(
            queue("new", true, false, false, null, Map.of()),
            exchange("new", "direct", true, Map.of()),
            new BindingDefinition("/", "amq.fanout", true, "full", "other", Map.of()).toBind())) {
      assertThatThrownBy(() -> full.propose(added))
          .isInstanceOf(RefusedException.class)
          .hasMessageMatching(text);
      assertThat(full.check(List.of(added)).get(0).refusal()).hasMessageMatching(text);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          (?>a    | Unclosed group: (?>a
          [[:a:]] | Unknown character class: [[:a:]]
          """)
  void invalidPatternsOfPolicies(String pattern, String problem) {
    done(policy("^(?:a|b)+$"));
    refused(policy(pattern), PRECONDITION_FAILED, "invalid policy 'p': its pattern: " + problem);
  }

  private static PutPolicy policy(String pattern) {
    return new PutPolicy(
        new PolicyDefinition("/", "p", false, pattern, "queues", 0, Map.of("max-length", 1L)));
  }

  private static void refusedAtOnce(CatalogChange change, String text) {
    assertThatThrownBy(() -> RequestCheck.require(change, steps -> null))
        .isInstanceOf(RefusedException.class)
        .hasMessage(text);
  }

  private static DeclareQueue queue(
      String name,
      boolean durable,
      boolean exclusive,
      boolean autoDelete,
      String owner,
      Map<String, Object> arguments) {
    return new DeclareQueue("/", name, durable, exclusive, autoDelete, owner, 0, arguments);
  }

  private static DeclareExchange exchange(
      String name, String type, boolean durable, Map<String, Object> arguments) {
    return new DeclareExchange(
        new ExchangeDefinition("/", name, type, durable, false, false, arguments));
  }

  private void done(CatalogChange command) {
    assertThat(apply(command)).isInstanceOf(CommandResult.Accepted.class);
  }

  private void refused(CatalogChange command, RefusedException.Reason reason, String text) {
    long version = Commands.changes(catalog);
    assertThat(apply(command)).isEqualTo(new CommandResult.Refused(reason, text));
    assertThat(Commands.changes(catalog)).as("nothing has changed").isEqualTo(version);
  }

  private CommandResult apply(CatalogChange command) {
    return catalog.apply(catalog.appliedIndex() + 1, List.of(command)).get(0);
  }
}
