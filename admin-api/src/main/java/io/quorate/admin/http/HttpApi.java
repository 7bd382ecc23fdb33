package io.quorate.admin.http;

import com.google.gson.JsonObject;
import io.grpc.Status;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.quorate.admin.OperatorKey;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.DefinitionsText;
import io.quorate.admin.service.AdminLogin;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Clients;
import io.quorate.admin.service.GroupViews;
import io.quorate.admin.service.Json;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.Maintenance;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.admin.service.Right;
import io.quorate.raftqueue.api.AuditLog;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.Messages;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.ServerTls;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.settings.SettingValues;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.AllowForwardHeaders;
import io.vertx.ext.web.RequestBody;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.CorsHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP API of a node, with the rules for all {@link Endpoints}: logins, rights, limits, errors.
 * Every node replies for the whole cluster. Calls hold no thread while they wait for other nodes.
 * Thread-safe.
 */
public final class HttpApi implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HttpApi.class);

  /** Enough to compute replies. */
  private static final int THREADS = 2;

  private static final long SAMPLE_MS = Series.STEP * 1_000L;

  /** For the export or the import of all definitions. */
  private static final long FILE_TIMEOUT_MS = 300_000;

  /** RabbitMQ's: some clients have their password for this realm only. */
  private static final String REALM = "Basic realm=\"RabbitMQ Management\"";

  /** Characters of a request in the audit log. */
  private static final int MAX_DETAILS = 1_000;

  private static final UserDefinition NO_USER =
      new UserDefinition("", null, Set.of(), Map.of(), Map.of(), UserDefinition.NEW);

  private final SettingValues settings;
  private final @Nullable ServerTls tls;
  private final AdminLogin login;
  private final Broker broker;
  private final Semaphore permits;
  private final ExecutorService executor =
      Executors.newFixedThreadPool(THREADS, new DefaultThreadFactory("http-api", true));
  private final WebServer server = new WebServer();
  private final List<Endpoint> endpoints;
  private final Sessions sessions;
  private int port;

  private HttpApi(
      SettingValues settings,
      @Nullable ServerTls tls,
      Broker broker,
      ClusterStatus status,
      Messages messages,
      OperatorKey key,
      LocalNode node) {
    this.settings = settings;
    this.tls = tls;
    this.broker = broker;
    this.login = new AdminLogin(settings, broker, key);
    this.permits = new Semaphore(settings.get(AdminSettings.MAX_CALLS));
    Map<String, NodeReports.Reporter> reporters = new HashMap<>();
    GroupViews groups = new GroupViews(status, executor);
    NodeReports reports = new NodeReports(status, executor);
    History history =
        new History(broker, status, reports, settings.get(HttpSettings.HISTORY_QUEUES));
    Definitions definitions = new Definitions(broker, executor);
    Services services =
        new Services(
            broker,
            status,
            groups,
            new QueueStatsCollector(groups, broker, executor),
            definitions,
            definitions.changes(),
            reports,
            new Clients(broker, reports),
            new Maintenance(groups, broker, status),
            history,
            node,
            tls,
            executor);
    ClusterResource cluster = new ClusterResource(services);
    ClientResource clients = new ClientResource(services);
    reporters.putAll(cluster.reporters());
    reporters.putAll(clients.reporters());
    reports.replyWith(reporters);
    this.sessions =
        new Sessions(status.nodeId(), tls != null, settings.get(HttpSettings.SESSION).toNanos());
    this.endpoints =
        Endpoints.of(
            services,
            cluster,
            clients,
            new ConsoleResource(
                services, messages, sessions, settings.get(AdminSettings.GET_BYTES)));
    long untilStep = SAMPLE_MS - System.currentTimeMillis() % SAMPLE_MS; // as on the other nodes
    server.vertx().setPeriodic(untilStep, SAMPLE_MS, timer -> executor.execute(history::sample));
  }

  /**
   * Starts to listen.
   *
   * @param tls null without encryption
   * @param maxConnections a further one closes the oldest
   * @throws IOException if the port cannot be opened
   */
  public static HttpApi start(
      String host,
      SettingValues settings,
      @Nullable ServerTls tls,
      int maxConnections,
      Broker broker,
      ClusterStatus status,
      Messages messages,
      OperatorKey key,
      LocalNode node)
      throws IOException {
    HttpApi api = new HttpApi(settings, tls, broker, status, messages, key, node);
    try {
      api.port =
          api.server.listen(
              host, settings.get(HttpSettings.PORT), tls, maxConnections, api.router());
      LOG.info("HTTP API listens on {}:{}", host, api.port);
      return api;
    } catch (IOException e) {
      api.close();
      throw e;
    }
  }

  private Router router() {
    // a client must not choose its address: some users can log in from this machine only
    Router router = Router.router(server.vertx()).allowForward(AllowForwardHeaders.NONE);
    Set<String> origins = settings.get(HttpSettings.ORIGINS);
    if (!origins.isEmpty()) {
      router.route().handler(cors(origins));
    }
    ConsoleFiles.addTo(router);
    BodyHandler body =
        BodyHandler.create(false).setBodyLimit(settings.get(HttpSettings.BODY_BYTES));
    BodyHandler file =
        BodyHandler.create(false).setBodyLimit(settings.get(AdminSettings.DEFINITIONS_BYTES));
    Handler<RoutingContext> onFailure = HttpApi::onFailure;
    for (Endpoint endpoint : endpoints) {
      // one route for each step: Vert.x wants the body to be read first within a route
      Supplier<Route> route =
          () -> {
            Route step = router.route(endpoint.method(), "/api" + endpoint.path());
            return (endpoint.method().equals(HttpMethod.GET) ? step.method(HttpMethod.HEAD) : step)
                .failureHandler(onFailure);
          };
      route.get().handler(context -> authenticate(context, endpoint));
      route.get().handler(context -> readBody(context, endpoint.isFile() ? file : body));
      route.get().handler(context -> run(context, endpoint));
    }
    router.errorHandler(404, context -> fail(context, HttpError.notFound("Object Not Found")));
    router.errorHandler(
        405,
        context -> fail(context, new HttpError(405, "method_not_allowed", "Method Not Allowed")));
    return router;
  }

  /**
   * {@code curl -d} calls every body a form, and Vert.x would refuse JSON that is no valid form.
   */
  private static void readBody(RoutingContext context, BodyHandler reader) {
    MultiMap headers = context.request().headers();
    if ("application/x-www-form-urlencoded".equalsIgnoreCase(headers.get("content-type"))) {
      headers.remove("content-type");
    }
    reader.handle(context);
  }

  private static CorsHandler cors(Set<String> origins) {
    CorsHandler cors = CorsHandler.create();
    if (!origins.contains("*")) {
      cors.addOrigins(List.copyOf(origins)).allowCredentials(true);
    }
    return cors.allowedMethods(
            Set.of(HttpMethod.GET, HttpMethod.PUT, HttpMethod.POST, HttpMethod.DELETE))
        .allowedHeaders(Set.of("authorization", "content-type", "x-reason"));
  }

  // ---- a call

  /** Reads nothing of the body yet, so strangers take no memory. */
  private void authenticate(RoutingContext context, Endpoint endpoint) {
    if (!permits.tryAcquire()) {
      fail(
          context,
          HttpError.unavailable(
              "too many concurrent calls: expected at most %d; try again, or use another node"
                  .formatted(settings.get(AdminSettings.MAX_CALLS))));
      return;
    }
    context.addEndHandler(ended -> permits.release());
    HttpServerRequest request = context.request();
    request.pause();
    AdminLogin.Client client = client(request);
    String name = endpoint.method() + " " + endpoint.path();
    CompletableFuture<UserDefinition> user =
        endpoint.right() == Right.OPEN
            ? CompletableFuture.completedFuture(NO_USER)
            : login
                .authenticate(client, name, isStrict(endpoint))
                .thenApply(known -> requireRight(client, name, known, endpoint));
    Context loop = context.vertx().getOrCreateContext();
    user.whenComplete(
        (known, failure) ->
            loop.runOnContext(
                done -> {
                  request.resume();
                  if (failure == null) {
                    context.put("user", known);
                    context.next();
                  } else {
                    refuse(context, client, failure);
                  }
                }));
  }

  /** Connections have to be closed without a leader of the catalog, too. */
  private static boolean isStrict(Endpoint endpoint) {
    return endpoint.isChange()
        && !endpoint.path().startsWith("/connections")
        && !endpoint.path().endsWith("/session");
  }

  private AdminLogin.Client client(HttpServerRequest request) {
    String header = credentials(request);
    InetSocketAddress from = address(request.remoteAddress());
    return new AdminLogin.Client(
        header,
        header == null && tls != null && request.isSSL() ? tls.user(request.sslSession()) : null,
        from,
        AdminLogin.isLocal(from, address(request.localAddress())));
  }

  /** Of the request or, from the console, of its session. */
  private @Nullable String credentials(HttpServerRequest request) {
    String header = request.getHeader("authorization");
    Cookie cookie = request.getCookie(sessions.cookie());
    return header == null && cookie != null && isConsole(request)
        ? sessions.use(cookie.getValue())
        : header;
  }

  private static boolean isConsole(HttpServerRequest request) {
    return request.headers().contains(Sessions.HEADER);
  }

  private static @Nullable InetSocketAddress address(@Nullable SocketAddress address) {
    try {
      return address == null
          ? null
          : new InetSocketAddress(
              InetAddress.getByName(address.hostAddress()), address.port()); // no look-up
    } catch (IOException e) {
      return null;
    }
  }

  private static UserDefinition requireRight(
      AdminLogin.Client client, String name, UserDefinition user, Endpoint endpoint) {
    if (endpoint.right().isOf(user)) {
      return user;
    }
    String reason =
        "user '%s' may not call %s: expected the tag %s"
            .formatted(user.name(), name, endpoint.right().tag());
    AuditLog.write(name, reason, user.name(), client.host(), "");
    throw HttpError.notAuthorised(reason);
  }

  /** Browsers ask for a password after the header, and some clients send theirs only then. */
  private void refuse(RoutingContext context, AdminLogin.Client client, Throwable failure) {
    if (client.header() == null
        && !isConsole(context.request())
        && Status.fromThrowable(RefusedException.cause(failure)).getCode()
            == Status.Code.UNAUTHENTICATED) {
      context.response().putHeader("WWW-Authenticate", REALM);
    }
    fail(context, HttpError.of(failure, timeoutMs()));
  }

  private void run(RoutingContext context, Endpoint endpoint) {
    Call call;
    try {
      call = call(context, endpoint);
    } catch (RefusedException e) { // a file in another encoding
      fail(context, HttpError.of(e, timeoutMs()));
      return;
    }
    Context loop = context.vertx().getOrCreateContext();
    CompletableFuture.supplyAsync(() -> requireVhost(call, endpoint), executor)
        .thenCompose(Function.identity())
        .thenComposeAsync(found -> endpoint.action().run(call), executor)
        .orTimeout(endpoint.isFile() ? FILE_TIMEOUT_MS : timeoutMs(), TimeUnit.MILLISECONDS)
        .whenComplete(
            (reply, failure) -> {
              HttpError error = failure == null ? null : HttpError.of(failure, timeoutMs());
              if (endpoint.isChange()) {
                audit(context, endpoint, call, error);
              }
              loop.runOnContext(
                  done -> {
                    if (error == null) {
                      send(context, reply);
                    } else {
                      fail(context, error);
                    }
                  });
            });
  }

  private Call call(RoutingContext context, Endpoint endpoint) {
    Map<String, String> query = new HashMap<>();
    for (Map.Entry<String, String> parameter : context.queryParams()) {
      if (endpoint.hasParameter(parameter.getKey())) {
        query.put(parameter.getKey(), parameter.getValue());
      }
    }
    Map<String, String> headers = new HashMap<>();
    MultiMap given = context.request().headers();
    given.forEach((name, value) -> headers.put(name.toLowerCase(Locale.ROOT), value));
    String credentials = credentials(context.request());
    if (credentials != null) {
      headers.put("authorization", credentials);
    }
    RequestBody body = context.body();
    boolean namesOtherCharset =
        headers
            .getOrDefault("content-type", "")
            .toLowerCase(Locale.ROOT)
            .matches(".*charset=(?!\"?utf-?8).*");
    String text =
        endpoint.isFile() && !namesOtherCharset && !body.isEmpty()
            ? DefinitionsText.decode(body.buffer().getBytes())
            : body.asString();
    long lastStepNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs()) * 3 / 4;
    return new Call(
        broker,
        context.get("user"),
        Map.copyOf(context.pathParams()),
        query,
        headers,
        text == null ? "" : text,
        settings.millis(AdminSettings.STATS_TIMEOUT),
        () -> !context.response().closed() && System.nanoTime() - lastStepNanos < 0);
  }

  private static CompletableFuture<?> requireVhost(Call call, Endpoint endpoint) {
    if (!endpoint.isOfVhost()) {
      return CompletableFuture.completedFuture(null);
    }
    if (!call.sees(call.vhost())) {
      throw HttpError.notAuthorised(
          "access to vhost '%s' refused for user '%s'".formatted(call.vhost(), call.user().name()));
    }
    return call.find(() -> call.catalog().vhost(call.vhost()), "vhost_not_found");
  }

  private int timeoutMs() {
    return settings.millis(AdminSettings.REQUEST_TIMEOUT);
  }

  private static void audit(
      RoutingContext context, Endpoint endpoint, Call call, @Nullable HttpError error) {
    String body = endpoint.isFile() ? "" : auditedBody(call);
    String details = context.request().path() + " " + body;
    AuditLog.write(
        endpoint.method() + " " + endpoint.path(),
        error == null ? "done" : error.reason(),
        call.user().name(),
        context.request().remoteAddress().hostAddress(),
        details.substring(0, Math.min(details.length(), MAX_DETAILS)));
  }

  private static String auditedBody(Call call) {
    try {
      JsonObject shown = call.body().json().deepCopy();
      List.copyOf(shown.keySet()).stream()
          .filter(key -> key.contains("password") || key.equals("payload"))
          .forEach(shown::remove);
      return shown.toString();
    } catch (RuntimeException e) {
      return ""; // the reply says what is wrong with it
    }
  }

  // ---- replies

  private void send(RoutingContext context, Reply reply) {
    HttpServerResponse response = context.response().setStatusCode(reply.status());
    reply.headers().forEach(response::putHeader);
    Supplier<CompletableFuture<List<JsonObject>>> parts = reply.parts();
    if (parts != null) {
      asJson(response).setChunked(true);
      sendParts(context, parts, "[");
    } else if (reply.body() == null) {
      response.end();
    } else {
      asJson(response).end(reply.body());
    }
  }

  private static HttpServerResponse asJson(HttpServerResponse response) {
    return response
        .putHeader("Content-Type", "application/json")
        .putHeader("Cache-Control", "no-cache");
  }

  /** Describes the next part when the client has read the one before. */
  private void sendParts(
      RoutingContext context,
      Supplier<CompletableFuture<List<JsonObject>>> parts,
      String separator) {
    Context loop = context.vertx().getOrCreateContext();
    CompletableFuture.supplyAsync(parts, executor)
        .thenCompose(Function.identity())
        .thenApplyAsync(part -> encode(part, separator), executor)
        .whenComplete(
            (text, failure) ->
                loop.runOnContext(
                    done -> {
                      HttpServerResponse response = context.response();
                      if (failure != null) {
                        if (!(RefusedException.cause(failure)
                            instanceof RejectedExecutionException)) {
                          LOG.warn(
                              "a list ends early: {}", RefusedException.cause(failure).toString());
                        }
                        context.request().connection().close(); // the client notices
                      } else if (text == null) {
                        response.end(separator.equals("[") ? "[]" : "]");
                      } else if (!response.closed()) {
                        response.write(text).onSuccess(written -> sendParts(context, parts, ","));
                      }
                    }));
  }

  /** Null after the last part. */
  private static @Nullable Buffer encode(List<JsonObject> part, String separator) {
    if (part.isEmpty()) {
      return null;
    }
    StringBuilder text = new StringBuilder();
    String before = separator;
    for (JsonObject item : part) {
      text.append(before).append(item);
      before = ",";
    }
    return Buffer.buffer(text.toString());
  }

  private static void fail(RoutingContext context, HttpError error) {
    if (!context.response().ended()) {
      asJson(context.response())
          .setStatusCode(error.status())
          .end(Json.object("error", error.error(), "reason", error.reason()).toString());
    }
  }

  /** Vert.x has refused the request, or a handler has failed. */
  private static void onFailure(RoutingContext context) {
    Throwable failure = context.failure();
    int status = context.statusCode();
    if (status == 413) {
      fail(context, new HttpError(413, "bad_request", "the body is too large"));
    } else if (status >= 400 && status < 500) {
      fail(context, new HttpError(status, "bad_request", "invalid request"));
    } else if (failure instanceof HttpClosedException || failure instanceof IOException) {
      LOG.debug("the client of HTTP call {} has left", context.request().path());
    } else {
      LOG.error("HTTP call {} failed unexpectedly", context.request().path(), failure);
      fail(
          context,
          new HttpError(500, "internal_server_error", "unexpected error; see the log of the node"));
    }
  }

  /** The TCP port. */
  public int port() {
    return port;
  }

  @Override
  public void close() {
    try {
      server.close();
    } catch (Exception e) {
      LOG.warn("the HTTP API failed to stop cleanly: {}", e.toString());
    }
    executor.shutdown();
  }
}
