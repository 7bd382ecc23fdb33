package io.quorate.bridge.migration;

import static io.quorate.bridge.migration.MigrationRequests.refuse;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Connection;
import io.quorate.bridge.Context;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Checks that a migration from a RabbitMQ can work, and prepares its definitions for the import.
 */
record RabbitSurvey(
    MigrationRequests requests,
    Migration migration,
    Leftovers leftovers,
    String definitions,
    List<String> warnings,
    List<String> harms)
    implements Migrations.Survey {

  private static final int CLOSE_MS = 1_000;

  @Override
  public CompletableFuture<Void> begin() {
    return requests
        .run(this::prepare)
        .thenCompose(requests.broker()::changeCatalog)
        .thenAccept(changed -> {});
  }

  private CatalogChange prepare() throws IOException {
    leftovers.remove();
    Migration stored = Migration.in(requests.broker().catalog());
    if (stored == null || stored.phase().isOver()) {
      try (Migrator migrator = new Migrator(requests.context().get(), migration)) {
        migrator.prepare(migration);
      }
    }
    return migration.toChange();
  }

  /**
   * Blocks. Throws {@link RefusedException} or {@link IOException} with a text for the operator.
   */
  static RabbitSurvey of(MigrationRequests requests, Migrations.Source source) throws IOException {
    Context context = requests.context().get();
    Broker broker = context.broker();
    Rabbit given = parse(source);
    for (BridgeUri api : given.apis()) {
      context.network().resolve(api); // also the addresses that are needed only after a failure
    }
    try (RabbitSide side = new RabbitSide(context, given)) {
      List<String> tags = tags(side.api(), given);
      side.api().bePatient();
      JsonNode overview = side.overview();
      Rabbit rabbit =
          new Rabbit(
              given.apis(),
              given.brokers().isEmpty() ? brokers(overview, given.apis()) : given.brokers(),
              given.user(),
              given.password(),
              tags.contains("impersonator"));
      JsonNode file = side.api().get("/definitions");
      List<String> vhosts = new ArrayList<>();
      file.path("vhosts").forEach(vhost -> vhosts.add(vhost.path("name").asText()));
      requirePermissions(file, rabbit.user(), vhosts);
      tryBrokers(context, rabbit, vhosts);
      try (RabbitSide reached = new RabbitSide(context, rabbit)) {
        reached.api().bePatient();
        Export export = new Export(file, reached.read());
        export.addTypes(
            reached.api().get("/vhosts?disable_stats=true"),
            overview.path("default_queue_type").asText("classic"));
        Migration.Terms terms = terms(context, source, rabbit, overview);
        Migration migration = next(broker, rabbit, vhosts, export.adapt(), terms);
        return findObstacles(requests, reached, migration, export, overview);
      }
    }
  }

  private static RabbitSurvey findObstacles(
      MigrationRequests requests,
      RabbitSide side,
      Migration migration,
      Export export,
      JsonNode overview)
      throws IOException {
    Broker broker = requests.broker();
    Migration stored = Migration.in(broker.catalog());
    RabbitClients clients = RabbitClients.of(side, export, RabbitSide.hasStatistics(overview));
    Obstacles obstacles =
        new Obstacles(
            migration, stored == null || stored.phase().isOver(), export, clients, overview);
    Leftovers leftovers =
        Leftovers.find(new QuorateSide(broker), migration.rabbit(), export, obstacles);
    SettingsComparison settings =
        new SettingsComparison(
            broker.catalog()::choiceAmong,
            AppliedPolicies.read(side.api(), !export.parameters(Export.OPERATOR_POLICY).isEmpty()));
    settings.compare(
        export, leftovers.ownPolicies(), migration.terms().isVersion4(), clients.uses());
    settings.addTo(obstacles);
    Context context = requests.context().get();
    SizeLimit.of(context, migration).takeOver(context, export, obstacles);
    if (RetryCounts.ofRabbitMq(overview.path("rabbitmq_version").asText())
        == RetryCounts.FAILURES) {
      obstacles.warn(
          export.countOnlyFailures(),
          "the migration sets retry-counts to 'failures'. As in RabbitMQ 4.3, basic.nack then does not count towards a delivery limit");
    }
    return new RabbitSurvey(
        requests,
        migration,
        leftovers,
        export.file().toString(),
        obstacles.warnings(),
        obstacles.harms());
  }

  private static Migration.Terms terms(
      Context context, Migrations.Source source, Rabbit rabbit, JsonNode overview) {
    try {
      Pattern.compile(source.amqp10Queues());
    } catch (PatternSyntaxException e) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid --amqp10-queues: expected a regular expression: " + e.getDescription());
    }
    List<BridgeUri> mqtt = ports(overview, "mqtt", rabbit.brokers());
    try {
      for (BridgeUri uri : mqtt) {
        context.network().resolve(uri);
      }
    } catch (IOException notAllowed) {
      mqtt = List.of();
    }
    boolean isVersion4 = !overview.path("rabbitmq_version").asText("3.").startsWith("3.");
    return new Migration.Terms(source.acceptsHarm(), source.amqp10Queues(), isVersion4, mqtt);
  }

  private static Rabbit parse(Migrations.Source source) {
    List<BridgeUri> apis = parse(source.urls(), true, "http://rabbit:15672");
    if (apis.isEmpty()) {
      throw new RefusedException(
          Reason.COMMAND_INVALID, "no address: expected http://rabbit:15672");
    }
    BridgeUri first = apis.get(0);
    String user = Objects.requireNonNullElse(first.user(), source.user());
    String password = source.password();
    if (password.isEmpty()) {
      password = Objects.requireNonNullElse(first.password(), user.isEmpty() ? "guest" : "");
    }
    return new Rabbit(
        apis,
        parse(source.amqpUrls(), false, "amqp://rabbit:5672"),
        user.isEmpty() ? "guest" : user,
        password,
        false);
  }

  private static List<BridgeUri> parse(List<String> urls, boolean isHttp, String example) {
    List<BridgeUri> uris = new ArrayList<>();
    for (String url : urls) {
      try {
        // The address bar of the management page ends with a fragment.
        BridgeUri uri = BridgeUri.parse(url.replaceFirst("/#/[^@]*$", ""));
        if (uri.isHttp() == isHttp && !uri.isLocal()) {
          uris.add(uri);
          continue;
        }
      } catch (IllegalArgumentException e) {
        // refused below; the address is not repeated, since it can have a password
      }
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid address: expected one such as %s, with special characters written as %%40 is for @"
              .formatted(example));
    }
    return uris;
  }

  private static List<String> tags(Management api, Rabbit rabbit) throws IOException {
    JsonNode user;
    try {
      user = api.get("/whoami");
    } catch (RefusedException e) {
      throw refuse(
          e.reason() == Reason.ACCESS_REFUSED
              ? "RabbitMQ refuses user '%s' (%s): expected an administrator, as in http://USER@%s"
                  .formatted(rabbit.user(), e.getMessage(), rabbit.apis().get(0).host())
              : "expected RabbitMQ's management API at %s, got %s"
                  .formatted(rabbit, e.getMessage()));
    }
    JsonNode given = user.path("tags"); // a text before RabbitMQ 3.9
    List<String> tags = new ArrayList<>();
    Collections.addAll(tags, given.asText().split(",", -1));
    given.forEach(tag -> tags.add(tag.asText()));
    if (!tags.contains("administrator")) {
      throw refuse(
          "user '%s' cannot export RabbitMQ's definitions: expected the tag administrator"
              .formatted(rabbit.user()));
    }
    return tags;
  }

  /** These hosts, with RabbitMQ's port for a protocol. An encrypted address leads to TLS. */
  private static List<BridgeUri> ports(JsonNode overview, String plain, List<BridgeUri> hosts) {
    JsonNode listeners = overview.path("listeners");
    Set<BridgeUri> brokers = new LinkedHashSet<>();
    for (BridgeUri one : hosts) {
      String protocol = one.isEncrypted() ? plain + "/ssl" : plain;
      for (JsonNode listener : listeners) {
        if (listener.path("protocol").asText().equals(protocol) && listener.has("port")) {
          int port = listener.path("port").asInt();
          String scheme = one.isEncrypted() ? "amqps" : "amqp";
          brokers.add(new BridgeUri(scheme, null, null, one.host(), port, "", one.query()));
          break;
        }
      }
    }
    return List.copyOf(brokers);
  }

  private static List<BridgeUri> brokers(JsonNode overview, List<BridgeUri> apis) {
    List<BridgeUri> brokers = ports(overview, "amqp", apis);
    if (brokers.isEmpty()) {
      throw refuse(
          RabbitSide.hasStatistics(overview)
              ? "RabbitMQ has no AMQP port with the same encryption: name one with --amqp"
              : "RabbitMQ collects no statistics, and so does not tell its AMQP port: name it with --amqp");
    }
    return brokers;
  }

  /** A user that RabbitMQ does not store, such as one of LDAP, is only tried. */
  private static void requirePermissions(JsonNode file, String user, List<String> vhosts) {
    List<String> lacking = new ArrayList<>();
    for (JsonNode stored : file.path("users")) {
      if (stored.path("name").asText().equals(user)) {
        lacking.addAll(vhosts);
      }
    }
    for (JsonNode one : file.path("permissions")) {
      if (one.path("user").asText().equals(user)
          && List.of("configure", "write", "read").stream()
              .allMatch(right -> one.path(right).asText().matches("\\^?\\.[*+]\\$?"))) {
        lacking.remove(one.path("vhost").asText());
      }
    }
    if (!lacking.isEmpty()) {
      throw refuse(
          ("user '%s' lacks permissions in RabbitMQ's virtual hosts %s; for each, run: rabbitmqctl"
                  + " set_permissions -p '%s' '%s' '.*' '.*' '.*'")
              .formatted(user, lacking, lacking.get(0), user));
    }
  }

  private static void tryBrokers(Context context, Rabbit rabbit, List<String> vhosts)
      throws IOException {
    for (BridgeUri uri : rabbit.brokers()) {
      context.network().resolve(uri);
    }
    if (vhosts.isEmpty()) {
      throw refuse("RabbitMQ has no virtual host");
    }
    Connection connection;
    try {
      connection = new Probes(context, rabbit).connect(vhosts.get(0));
    } catch (IOException e) {
      throw refuse(e.getMessage() + "; --amqp names another address");
    }
    Map<String, Object> server = connection.getServerProperties();
    connection.abort(CLOSE_MS);
    if (server.containsKey("quorate_version")
        && context.broker().clusterName().equals(String.valueOf(server.get("cluster_name")))) {
      throw refuse(
          "the broker at " + rabbit + " has the name of this cluster: expected another one");
    }
  }

  /** A migration that runs goes on with the new addresses, if one of them is an old one. */
  private static Migration next(
      Broker broker,
      Rabbit rabbit,
      List<String> vhosts,
      List<List<String>> held,
      Migration.Terms terms) {
    Migration stored = Migration.in(broker.catalog());
    long revision = stored == null ? ParameterDefinition.NEW : stored.revision();
    long startedAtMs = System.currentTimeMillis();
    Set<List<String>> allHeld = new LinkedHashSet<>(held);
    if (stored != null && !stored.phase().isOver()) {
      if (!rabbit.sharesAddress(stored.rabbit())) {
        throw refuse(
            "the migration from %s is %s: finish or abort it first"
                .formatted(stored.rabbit(), stored.phase().label()));
      }
      startedAtMs = stored.startedAtMs();
      allHeld.addAll(stored.held());
    }
    return new Migration(
        rabbit,
        vhosts,
        List.copyOf(allHeld),
        Phase.RUNNING,
        Force.NONE,
        startedAtMs,
        revision,
        terms);
  }
}
