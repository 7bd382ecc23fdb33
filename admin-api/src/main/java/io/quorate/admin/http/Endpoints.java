package io.quorate.admin.http;

import static io.quorate.admin.service.Right.ADMINISTRATOR;
import static io.quorate.admin.service.Right.MANAGEMENT;
import static io.quorate.admin.service.Right.MONITORING;
import static io.quorate.admin.service.Right.OPEN;
import static io.quorate.admin.service.Right.POLICYMAKER;

import io.quorate.admin.http.Endpoint.Action;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Right;
import io.vertx.core.http.HttpMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The table of all endpoints. docs/openapi.json is made from it. */
final class Endpoints {

  private static final Schema NONE = Schema.NONE;
  private static final Map<Integer, Schema> DONE = Map.of(204, NONE);

  private final List<Endpoint> all = new ArrayList<>();

  private Endpoints() {}

  static List<Endpoint> of(
      Services services, ClusterResource cluster, ClientResource clients, ConsoleResource console) {
    Endpoints table = new Endpoints();
    table.addCluster(cluster);
    table.addHealth(new HealthResource(services));
    table.addParameters(new ParameterResource(services));
    table.addQueues(new QueueResource(services));
    table.addExchanges(new ExchangeResource(services));
    table.addClients(clients);
    table.addAccess(new AccessResource(services));
    table.addDefinitions(new DefinitionsResource(services));
    table.addPolicies("/policies", "policies", POLICYMAKER, new PolicyResource(services, false));
    table.addPolicies(
        "/operator-policies",
        "operator policies",
        ADMINISTRATOR,
        new PolicyResource(services, true));
    table.addConsole(console);
    return List.copyOf(table.all);
  }

  // A row has the fields of the request last. A question mark before a name: in the URL.

  /** A list comes in pages if the caller asks for one, and an object with the wanted fields. */
  private void get(
      String path, Right right, String summary, Schema reply, Action action, String... query) {
    add(
        HttpMethod.GET,
        path,
        right,
        summary,
        Map.of(200, reply),
        reply.isList() ? action : call -> action.run(call).thenApply(done -> done.reducedTo(call)),
        Stream.concat(
                Stream.of(query),
                reply.isList() ? Listing.PARAMETERS.stream() : Stream.of(Listing.COLUMNS))
            .toList());
  }

  /** Creates something, or changes it. */
  private void put(String path, Right right, String summary, Action action, String... fields) {
    put(path, right, summary, Map.of(201, NONE, 204, NONE), action, fields);
  }

  private void put(
      String path,
      Right right,
      String summary,
      Map<Integer, Schema> replies,
      Action action,
      String... fields) {
    add(HttpMethod.PUT, path, right, summary, replies, action, List.of(fields));
  }

  private void post(
      String path,
      Right right,
      String summary,
      Map<Integer, Schema> replies,
      Action action,
      String... fields) {
    add(HttpMethod.POST, path, right, summary, replies, action, List.of(fields));
  }

  private void delete(String path, Right right, String summary, Action action, String... query) {
    add(HttpMethod.DELETE, path, right, summary, DONE, action, List.of(query));
  }

  private void add(
      HttpMethod method,
      String path,
      Right right,
      String summary,
      Map<Integer, Schema> replies,
      Action action,
      List<String> fields) {
    all.add(
        new Endpoint(
            method,
            path,
            right,
            summary,
            fields.stream()
                .filter(one -> one.startsWith("?"))
                .map(one -> one.substring(1))
                .toList(),
            fields.stream().filter(one -> !one.startsWith("?")).toList(),
            replies,
            action));
  }

  private void addCluster(ClusterResource cluster) {
    Schema node = ClusterResource.NODE_SCHEMA;
    get(
        "/overview",
        MANAGEMENT,
        "totals and versions",
        ClusterResource.OVERVIEW,
        cluster::overview,
        Samples.PARAMETERS);
    get(
        "/cluster-name",
        MANAGEMENT,
        "the name of the cluster",
        ClusterResource.NAME,
        cluster::clusterName);
    get("/nodes", MONITORING, "all nodes", node.list(), cluster::nodes);
    get("/nodes/:node", MONITORING, "a node", node, cluster::node);
    get(
        "/nodes/:node/memory",
        MONITORING,
        "the memory of a node",
        ClusterResource.MEMORY,
        cluster::memory);
    get(
        "/auth",
        OPEN,
        "how browsers log in",
        Schema.of("Auth", "oauth_enabled boolean"),
        ClusterResource::auth);
    get(
        "/auth/attempts/:node",
        MONITORING,
        "logins of AMQP clients to a node",
        ClusterResource.LOGINS.list(),
        cluster::logins);
    get(
        "/feature-flags",
        MANAGEMENT,
        "features of RabbitMQ that clients ask for",
        ClusterResource.FEATURE.list(),
        ClusterResource::features);
    put(
        "/feature-flags/:feature/enable",
        ADMINISTRATOR,
        "succeeds for a feature that exists",
        DONE,
        ClusterResource::enableFeature);
    post(
        "/rebalance/queues",
        ADMINISTRATOR,
        "does nothing: leaders are balanced all the time",
        DONE,
        ClusterResource::rebalance);
    for (String missing :
        List.of(
            "deprecated-features",
            "deprecated-features/used",
            "extensions",
            "federation-links",
            "federation-links/:vhost",
            "shovels",
            "shovels/:vhost",
            "stream/connections",
            "stream/consumers",
            "stream/publishers")) {
      get(
          "/" + missing,
          MANAGEMENT,
          "always empty",
          Schema.of("Nothing").list(),
          ClusterResource::none);
    }
  }

  private void addHealth(HealthResource health) {
    String checks = "/health/checks/";
    get(
        "/aliveness-test/:vhost",
        MANAGEMENT,
        "whether queues can be used",
        HealthResource.STATUS,
        health::aliveness);
    check(checks + "alarms", MANAGEMENT, "no node has an alarm", health::alarms);
    check(checks + "local-alarms", MANAGEMENT, "this node has no alarm", health::localAlarms);
    check(checks + "virtual-hosts", MANAGEMENT, "all virtual hosts run", health::virtualHosts);
    check(
        checks + "node-is-quorum-critical",
        MANAGEMENT,
        "this node can be stopped",
        health::quorumCritical);
    check(
        checks + "port-listener/:port",
        MANAGEMENT,
        "this node has an open port",
        health::portListener);
    check(
        checks + "protocol-listener/:protocol",
        MANAGEMENT,
        "this node speaks a protocol",
        health::protocolListener);
    check(checks + "ready-to-serve-clients", OPEN, "this node accepts clients", health::ready);
    check(checks + "is-in-service", OPEN, "this node accepts clients", health::ready);
    check(
        checks + "reached-target-cluster-size", OPEN, "all nodes are reachable", health::allNodes);
    check(
        checks + "below-node-connection-limit",
        OPEN,
        "this node accepts another connection",
        health::belowConnectionLimit);
    check(
        checks + "certificate-expiration/:within/:unit",
        MANAGEMENT,
        "the certificate of this node is valid for so many days, weeks, months or years",
        health::certificate);
  }

  private void check(String path, Right right, String summary, Action action) {
    Map<Integer, Schema> replies = Map.of(200, HealthResource.STATUS, 503, HealthResource.FAILURE);
    add(HttpMethod.GET, path, right, summary, replies, action, List.of());
  }

  private void addParameters(ParameterResource parameters) {
    Schema parameter = ParameterResource.PARAMETER;
    String one = "/parameters/:component/:vhost/:name";
    get(
        "/parameters",
        POLICYMAKER,
        "limits of virtual hosts and operator policies",
        parameter.list(),
        parameters::list);
    get(
        "/parameters/:component",
        POLICYMAKER,
        "parameters of vhost-limits or operator_policy",
        parameter.list(),
        parameters::list);
    get(
        "/parameters/:component/:vhost",
        POLICYMAKER,
        "parameters of a virtual host",
        parameter.list(),
        parameters::list);
    get(one, POLICYMAKER, "a parameter", parameter, parameters::get);
    put(one, ADMINISTRATOR, "sets a parameter", parameters::put, "value object");
    delete(one, ADMINISTRATOR, "deletes a parameter", parameters::delete);
    String global = "/global-parameters";
    get(
        global,
        POLICYMAKER,
        "the name of the cluster",
        ParameterResource.GLOBAL.list(),
        parameters::globals);
    get(
        global + "/:parameter",
        POLICYMAKER,
        "the name of the cluster",
        ParameterResource.GLOBAL,
        parameters::global);
    for (String path : List.of(global + "/:parameter", "/cluster-name")) {
      put(path, ADMINISTRATOR, "always refused", Map.of(), ParameterResource::changeGlobal);
    }
  }

  private void addQueues(QueueResource queues) {
    Schema queue = QueueResource.QUEUE;
    String one = "/queues/:vhost/:queue";
    get(
        "/queues",
        MANAGEMENT,
        "queues of all virtual hosts",
        queue.list(),
        queues::list,
        QueueResource.PARAMETERS);
    get(
        "/queues/detailed",
        MANAGEMENT,
        "the same",
        queue.list(),
        queues::list,
        QueueResource.PARAMETERS);
    get(
        "/queues/:vhost",
        MANAGEMENT,
        "queues of a virtual host",
        queue.list(),
        queues::listOfVhost,
        QueueResource.PARAMETERS);
    get(one, MANAGEMENT, "a queue", queue, queues::get, Samples.PARAMETERS);
    put(
        one,
        MANAGEMENT,
        "declares a queue",
        queues::declare,
        "type string?",
        "durable boolean?",
        "auto_delete boolean?",
        "arguments object?");
    delete(
        one,
        MANAGEMENT,
        "deletes a queue",
        queues::delete,
        "?if-unused boolean",
        "?if-empty boolean");
    delete(one + "/contents", MANAGEMENT, "purges a queue", queues::purge);
  }

  private void addExchanges(ExchangeResource exchanges) {
    Schema exchange = ExchangeResource.EXCHANGE;
    Schema binding = ExchangeResource.BINDING;
    String one = "/exchanges/:vhost/:exchange";
    get(
        "/exchanges",
        MANAGEMENT,
        "exchanges of all virtual hosts",
        exchange.list(),
        exchanges::list);
    get(
        "/exchanges/:vhost",
        MANAGEMENT,
        "exchanges of a virtual host",
        exchange.list(),
        exchanges::listOfVhost);
    get(one, MANAGEMENT, "an exchange", exchange, exchanges::get);
    put(
        one,
        MANAGEMENT,
        "declares an exchange",
        exchanges::declare,
        "type string?",
        "durable boolean?",
        "auto_delete boolean?",
        "internal boolean?",
        "arguments object?");
    delete(one, MANAGEMENT, "deletes an exchange", exchanges::delete, "?if-unused boolean");
    get(
        one + "/bindings/source",
        MANAGEMENT,
        "bindings from an exchange",
        binding.list(),
        exchanges::bindingsFrom);
    get(
        one + "/bindings/destination",
        MANAGEMENT,
        "bindings to an exchange",
        binding.list(),
        exchanges::bindingsTo);
    get(
        "/queues/:vhost/:queue/bindings",
        MANAGEMENT,
        "bindings to a queue",
        binding.list(),
        exchanges::bindingsOfQueue);
    String between = "/bindings/:vhost/e/:source/:kind/:destination";
    get(
        "/bindings",
        MANAGEMENT,
        "bindings of all virtual hosts",
        binding.list(),
        exchanges::bindings);
    get(
        "/bindings/:vhost",
        MANAGEMENT,
        "bindings of a virtual host",
        binding.list(),
        exchanges::bindingsOfVhost);
    get(
        between,
        MANAGEMENT,
        "bindings from an exchange to a queue (q) or an exchange (e)",
        binding.list(),
        exchanges::bindingsBetween);
    post(
        between,
        MANAGEMENT,
        "binds; the header Location ends with the properties key",
        Map.of(201, NONE),
        exchanges::bind,
        "routing_key string?",
        "arguments object?");
    get(between + "/:key", MANAGEMENT, "a binding", binding, exchanges::binding);
    delete(between + "/:key", MANAGEMENT, "unbinds", exchanges::unbind);
  }

  private void addClients(ClientResource clients) {
    Schema connection = ClientResource.CONNECTION;
    Schema channel = ClientResource.CHANNEL;
    Schema consumer = ClientResource.CONSUMER;
    get(
        "/connections",
        MANAGEMENT,
        "connections of all nodes",
        connection.list(),
        clients::connections,
        "?filter string");
    get(
        "/vhosts/:vhost/connections",
        MANAGEMENT,
        "connections to a virtual host",
        connection.list(),
        clients::connectionsOfVhost);
    get(
        "/connections/username/:user",
        MANAGEMENT,
        "connections of a user",
        connection.list(),
        clients::connectionsOfUser);
    delete(
        "/connections/username/:user",
        MANAGEMENT,
        "closes the connections of a user; the header X-Reason goes to them",
        clients::closeOfUser);
    get("/connections/:connection", MANAGEMENT, "a connection", connection, clients::connection);
    delete(
        "/connections/:connection",
        MANAGEMENT,
        "closes a connection; the header X-Reason goes to it",
        clients::close);
    get(
        "/connections/:connection/channels",
        MANAGEMENT,
        "channels of a connection",
        channel.list(),
        clients::channelsOfConnection);
    get("/channels", MANAGEMENT, "channels of all nodes", channel.list(), clients::channels);
    get(
        "/vhosts/:vhost/channels",
        MANAGEMENT,
        "channels to a virtual host",
        channel.list(),
        clients::channelsOfVhost);
    get("/channels/:channel", MANAGEMENT, "a channel", channel, clients::channel);
    get("/consumers", MANAGEMENT, "consumers of all nodes", consumer.list(), clients::consumers);
    get(
        "/consumers/:vhost",
        MANAGEMENT,
        "consumers of a virtual host",
        consumer.list(),
        clients::consumersOfVhost,
        "?queue string");
  }

  private void addConsole(ConsoleResource console) {
    String own = "/quorate/v1/";
    post(own + "session", MANAGEMENT, "begins a session of the web console", DONE, console::logIn);
    delete(own + "session", MANAGEMENT, "ends the sessions of the user", console::logOut);
    get(
        own + "cluster",
        MONITORING,
        "health, nodes and Raft groups",
        ConsoleResource.CLUSTER,
        console::cluster);
    put(
        own + "nodes/:node/state",
        ADMINISTRATOR,
        "drains, activates or removes a node; with plan only says what would move",
        Map.of(200, ConsoleResource.NODE_CHANGE),
        console::setNodeState,
        "state string",
        "plan boolean?");
    put(
        own + "groups/:group/leader",
        ADMINISTRATOR,
        "transfers the leadership of a Raft group to the replica on a node",
        Map.of(200, ConsoleResource.LEADER),
        console::transferLeader,
        "node integer");
    get(
        own + "queues/:vhost/:queue/messages",
        MANAGEMENT,
        "reads messages and leaves them in the queue",
        ConsoleResource.MESSAGES,
        console::peek,
        "?position integer",
        "?backwards boolean",
        "?count integer",
        "?body_bytes integer");
    get(
        own + "exchanges/:vhost/:exchange/route",
        MANAGEMENT,
        "the queues that would get a message; headers are an object in JSON",
        ConsoleResource.ROUTE,
        console::route,
        "?routing_key string",
        "?headers string");
    get(
        own + "policies/:vhost/matches",
        MANAGEMENT,
        "the queues that a policy would apply to",
        ConsoleResource.MATCHES,
        console::matches,
        "?pattern string",
        "?apply-to string");
    post(
        own + "transform",
        MANAGEMENT,
        "tries the steps of a transformation on a message, which is not published",
        Map.of(200, ConsoleResource.TRANSFORMED),
        console::transform,
        "steps string",
        "payload string",
        "payload_encoding string?",
        "exchange string?",
        "routing_key string?",
        "properties object?");
    post(
        "/queues/:vhost/:queue/get",
        MANAGEMENT,
        "gets messages, which leave the queue or are requeued",
        Map.of(200, ConsoleResource.MESSAGE.list()),
        console::get,
        "count integer?",
        "ackmode string?",
        "encoding string?",
        "truncate integer?");
    post(
        "/exchanges/:vhost/:exchange/publish",
        MANAGEMENT,
        "publishes a message and waits for its confirm",
        Map.of(200, ConsoleResource.ROUTED),
        console::publish,
        "routing_key string",
        "payload string",
        "payload_encoding string?",
        "properties object?");
  }

  private void addAccess(AccessResource access) {
    Schema vhost = AccessResource.VHOST;
    Schema user = AccessResource.USER;
    Schema permissions = AccessResource.PERMISSIONS;
    Schema topics = AccessResource.TOPIC_PERMISSIONS;
    Schema limits = AccessResource.LIMITS;
    get("/vhosts", MANAGEMENT, "virtual hosts", vhost.list(), access::vhosts);
    get("/vhosts/:vhost", MANAGEMENT, "a virtual host", vhost, access::vhost);
    put(
        "/vhosts/:name",
        ADMINISTRATOR,
        "creates or changes a virtual host",
        access::putVhost,
        "description string?",
        "tags array?",
        "default_queue_type string?");
    delete(
        "/vhosts/:name",
        ADMINISTRATOR,
        "deletes a virtual host with all that is in it",
        access::deleteVhost);
    get(
        "/vhosts/:vhost/permissions",
        ADMINISTRATOR,
        "permissions in a virtual host",
        permissions.list(),
        access::permissionsOfVhost);
    get(
        "/vhosts/:vhost/topic-permissions",
        ADMINISTRATOR,
        "topic permissions in a virtual host",
        topics.list(),
        access::topicPermissionsOfVhost);
    get("/vhost-limits", MANAGEMENT, "limits of virtual hosts", limits.list(), access::vhostLimits);
    get(
        "/vhost-limits/:vhost",
        MANAGEMENT,
        "limits of a virtual host",
        limits.list(),
        access::vhostLimits);
    put(
        "/vhost-limits/:vhost/:limit",
        ADMINISTRATOR,
        "sets a limit",
        DONE,
        access::setVhostLimit,
        "value integer");
    delete(
        "/vhost-limits/:vhost/:limit", ADMINISTRATOR, "removes a limit", access::clearVhostLimit);

    get("/whoami", MANAGEMENT, "the user who asks", AccessResource.WHOAMI, access::whoami);
    get("/users", ADMINISTRATOR, "users", user.list(), access::users);
    get(
        "/users/without-permissions",
        ADMINISTRATOR,
        "users without a virtual host",
        user.list(),
        access::usersWithoutPermissions);
    post(
        "/users/bulk-delete",
        ADMINISTRATOR,
        "deletes users",
        DONE,
        access::deleteUsers,
        "users array");
    get("/users/:user", ADMINISTRATOR, "a user", user, access::user);
    put(
        "/users/:user",
        ADMINISTRATOR,
        "creates or changes a user",
        access::putUser,
        "password string?",
        "password_hash string?",
        "hashing_algorithm string?",
        "tags string?");
    delete("/users/:user", ADMINISTRATOR, "deletes a user", access::deleteUser);
    get(
        "/users/:user/permissions",
        ADMINISTRATOR,
        "permissions of a user",
        permissions.list(),
        access::permissionsOfUser);
    get(
        "/users/:user/topic-permissions",
        ADMINISTRATOR,
        "topic permissions of a user",
        topics.list(),
        access::topicPermissionsOfUser);
    get("/user-limits", ADMINISTRATOR, "limits of users", limits.list(), access::userLimits);
    get("/user-limits/:user", ADMINISTRATOR, "limits of a user", limits.list(), access::userLimits);
    put(
        "/user-limits/:user/:limit",
        ADMINISTRATOR,
        "sets a limit",
        DONE,
        access::setUserLimit,
        "value integer");
    delete("/user-limits/:user/:limit", ADMINISTRATOR, "removes a limit", access::clearUserLimit);

    String one = "/permissions/:vhost/:user";
    get("/permissions", ADMINISTRATOR, "permissions", permissions.list(), access::permissions);
    get(
        one,
        ADMINISTRATOR,
        "permissions of a user in a virtual host",
        permissions,
        access::permission);
    put(
        one,
        ADMINISTRATOR,
        "sets permissions",
        access::putPermission,
        "configure string",
        "write string",
        "read string");
    delete(one, ADMINISTRATOR, "removes permissions", access::deletePermission);
    String topic = "/topic-permissions/:vhost/:user";
    get(
        "/topic-permissions",
        ADMINISTRATOR,
        "topic permissions",
        topics.list(),
        access::topicPermissions);
    get(
        topic,
        ADMINISTRATOR,
        "topic permissions of a user in a virtual host",
        topics.list(),
        access::topicPermission);
    put(
        topic,
        ADMINISTRATOR,
        "sets topic permissions",
        access::putTopicPermission,
        "exchange string",
        "write string",
        "read string");
    delete(topic, ADMINISTRATOR, "removes topic permissions", access::deleteTopicPermission);
    get(
        topic + "/:exchange",
        ADMINISTRATOR,
        "topic permissions for an exchange",
        topics.list(),
        access::topicPermission);
    delete(
        topic + "/:exchange",
        ADMINISTRATOR,
        "removes topic permissions for an exchange",
        access::deleteTopicPermission);
  }

  private void addDefinitions(DefinitionsResource definitions) {
    Schema file = DefinitionsResource.DEFINITIONS;
    String one = "/definitions/:vhost";
    String download = "?download string";
    get("/definitions", ADMINISTRATOR, "exports definitions", file, definitions::export, download);
    get(one, ADMINISTRATOR, "exports a virtual host", file, definitions::exportVhost, download);
    Map<Integer, Schema> replies = Map.of(204, NONE, 200, DefinitionsResource.REPORT);
    String[] fields =
        Stream.concat(
                Stream.of("?dry_run boolean", "?skip_refused boolean"),
                file.fields().stream().map(field -> field.replace("?", "") + "?"))
            .toArray(String[]::new);
    post(
        "/definitions",
        ADMINISTRATOR,
        "imports definitions; with dry_run only says what would happen",
        replies,
        definitions::put,
        fields);
    post(
        one,
        ADMINISTRATOR,
        "imports into a virtual host; with dry_run only says what would happen",
        replies,
        definitions::putVhost,
        fields);
  }

  private void addPolicies(String path, String name, Right toChange, PolicyResource policies) {
    Schema policy = PolicyResource.POLICY;
    String one = path + "/:vhost/:policy";
    get(path, POLICYMAKER, name, policy.list(), policies::list);
    get(
        path + "/:vhost",
        POLICYMAKER,
        name + " of a virtual host",
        policy.list(),
        policies::listOfVhost);
    get(one, POLICYMAKER, "one of the " + name, policy, policies::get);
    put(
        one,
        toChange,
        "sets one of the " + name,
        policies::put,
        "pattern string",
        "definition object",
        "priority integer?",
        "apply-to string?");
    delete(one, toChange, "deletes one of the " + name, policies::delete);
  }
}
