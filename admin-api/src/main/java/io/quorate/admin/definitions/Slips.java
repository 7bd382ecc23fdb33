package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.problems.Slip;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.settings.Suggestions;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.system.TextFile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the slips in what an administrator asks for. What the catalog has already is no slip, so
 * everything that is stored can be changed and imported again. For one request.
 */
public final class Slips {

  private static final List<String> OF_QUEUES =
      Arrays.stream(QueueArgument.values()).map(QueueArgument::label).toList();

  private static final List<String> OF_EXCHANGES = List.of(PolicyDefinition.ALTERNATE);

  /** The keys of a shovel or an upstream that name a queue or an exchange. */
  private static final List<String> ENDS =
      List.of("src-queue", "dest-queue", "src-exchange", "dest-exchange", "queue", "exchange");

  private final Catalog catalog;
  private final List<Slip> found = new ArrayList<>();

  private Slips(Catalog catalog) {
    this.catalog = catalog;
  }

  /** The slips in the names, the tags, the patterns, the arguments and the keys of a change. */
  public static List<Slip> of(Catalog catalog, CatalogChange change) {
    Slips slips = new Slips(catalog);
    slips.check(change);
    slips.checkArguments(change);
    return slips.found;
  }

  /** The slips in the rights of a user alone. */
  static List<Slip> inRights(Catalog catalog, UserDefinition user) {
    Slips slips = new Slips(catalog);
    slips.checkRights(user);
    return slips.found;
  }

  private void check(CatalogChange change) {
    if (change instanceof CatalogChange.PutUser c) {
      checkUser(c.user());
    } else if (change instanceof CatalogChange.PutVhost c) {
      checkName("virtual host", c.vhost().name(), catalog.vhost(c.vhost().name()));
    } else if (change instanceof CatalogChange.DeclareQueue c) {
      checkName("queue", c.name(), catalog.queue(c.vhost(), c.name()));
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      String name = c.exchange().name();
      checkName("exchange", name, catalog.exchange(c.exchange().vhost(), name));
    } else if (change instanceof CatalogChange.PutPolicy c) {
      PolicyDefinition policy = c.policy();
      PolicyDefinition old = catalog.policyNamed(policy.vhost(), policy.name(), policy.operator());
      checkName("policy", policy.name(), old);
      checkPattern("the pattern", policy.pattern(), old == null ? null : old.pattern());
    } else if (change instanceof CatalogChange.PutParameter c) {
      checkEnds(c.parameter());
    }
  }

  /** The catalog knows only its own names, so it judges an end whose twin it has. */
  private void checkEnds(ParameterDefinition bridge) {
    ParameterDefinition old = ParametersReader.stored(catalog, bridge);
    if (!(bridge.value() instanceof Map<?, ?> table)
        || (old != null && old.value().equals(table))) {
      return;
    }
    for (String key : ENDS) {
      Predicate<String> exists =
          name ->
              key.endsWith("queue")
                  ? catalog.queue(bridge.vhost(), name) != null
                  : catalog.exchange(bridge.vhost(), name) != null;
      if (table.get(key) instanceof String name && !exists.test(name)) {
        Slip.ofOuterSpace("'" + key + "'", name)
            .map(slip -> exists.test(TextFile.strip(name)) ? slip : slip.asWarning())
            .ifPresent(found::add);
      }
    }
  }

  private void checkUser(UserDefinition user) {
    UserDefinition old = catalog.user(user.name());
    checkName("user", user.name(), old);
    // A user without a password can be named after a certificate, whose URI has a colon.
    if (user.name().contains(":")
        && user.password() != null
        && (old == null || old.password() == null)) {
      found.add(
          new Slip(
              ("the name of the user has a colon, at which the logins of HTTP and MQTT divide it:"
                      + " expected a name without one, got '%s'")
                  .formatted(PlainText.printable(user.name())),
              true));
    }
    found.addAll(
        Slip.ofTags(
            user.tags().stream().filter(tag -> old == null || !old.tags().contains(tag)).toList()));
    checkRights(user);
  }

  private void checkRights(UserDefinition user) {
    UserDefinition old =
        Objects.requireNonNullElse(catalog.user(user.name()), UserItem.newUser(user.name()));
    for (String vhost : user.vhosts()) {
      Permissions now = user.permissions().get(vhost);
      Permissions was = old.permissions().get(vhost);
      if (now != null) {
        checkPattern(
            "the pattern 'configure'", now.configure(), was == null ? null : was.configure());
        checkPattern("the pattern 'write'", now.write(), was == null ? null : was.write());
        checkPattern("the pattern 'read'", now.read(), was == null ? null : was.read());
      }
      user.topics(vhost)
          .forEach(
              (exchange, topic) ->
                  checkTopics(vhost, exchange, topic, old.topics(vhost).get(exchange)));
    }
  }

  private void checkTopics(
      String vhost,
      String exchange,
      Permissions.TopicPermissions now,
      Permissions.@Nullable TopicPermissions was) {
    checkName("exchange", exchange, was == null ? catalog.exchange(vhost, exchange) : was);
    checkPattern("the pattern 'write'", now.write(), was == null ? null : was.write());
    checkPattern("the pattern 'read'", now.read(), was == null ? null : was.read());
  }

  private void checkName(String kind, String name, @Nullable Object stored) {
    if (stored == null) {
      Slip.ofOuterSpace("the name of the " + kind, name).ifPresent(found::add);
    }
  }

  private void checkPattern(String subject, Object pattern, @Nullable Object stored) {
    if (stored == null || !stored.toString().equals(pattern.toString())) {
      Slip.ofOuterSpace(subject, pattern.toString())
          .map(slip -> new Slip(slip.text() + "; write [ ] for a space that is meant", true))
          .ifPresent(found::add);
    }
  }

  private void checkArguments(CatalogChange change) {
    if (change instanceof CatalogChange.DeclareQueue c) {
      if (catalog.queue(c.vhost(), c.name()) == null) {
        checkKeys(c.arguments(), OF_QUEUES);
        checkValues(c.arguments());
      }
    } else if (change instanceof CatalogChange.ChangeQueue c) {
      Map<String, Object> given = new TreeMap<>(c.to());
      given.entrySet().removeAll(c.from().entrySet());
      checkKeys(given, OF_QUEUES);
      checkValues(given);
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      if (catalog.exchange(c.exchange().vhost(), c.exchange().name()) == null) {
        checkKeys(c.exchange().arguments(), OF_EXCHANGES);
        checkValues(c.exchange().arguments());
      }
    } else if (change instanceof CatalogChange.PutPolicy c) {
      checkValues(c.policy().settings());
    } else if (change instanceof CatalogChange.Bind c) {
      BindingDefinition binding = c.binding();
      warnOfSpace("the routing key", binding.routingKey());
      checkValues(binding.arguments());
    } else if (change instanceof CatalogChange.PutParameter c) {
      warnOfSpace("the name", c.parameter().name());
    }
  }

  private void checkKeys(Map<String, Object> arguments, List<String> known) {
    for (String key : arguments.keySet()) {
      explainNearMiss(key, known).ifPresent(text -> found.add(new Slip(text, true)));
    }
  }

  /** Explains the first of these names that is nearly that of an argument of queues. */
  static Optional<String> findMisspelled(List<String> arguments) {
    return arguments.stream().flatMap(key -> explainNearMiss(key, OF_QUEUES).stream()).findFirst();
  }

  private static Optional<String> explainNearMiss(String key, List<String> known) {
    return Suggestions.nearMiss(key, known)
        .map(one -> "the argument '%s' has no effect: did you mean '%s'?".formatted(key, one));
  }

  private void checkValues(Map<String, Object> table) {
    table.forEach((key, value) -> warnOfSpace("'" + key + "'", value));
  }

  /** Such a value can refer to something that a client has named so. */
  private void warnOfSpace(String subject, @Nullable Object value) {
    if (value instanceof String text) {
      Slip.ofOuterSpace(subject, text).map(Slip::asWarning).ifPresent(found::add);
    }
  }
}
