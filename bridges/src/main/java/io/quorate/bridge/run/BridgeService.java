package io.quorate.bridge.run;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.bridge.BridgeSpec.Key;
import io.quorate.bridge.Context;
import io.quorate.bridge.Note;
import io.quorate.bridge.Planner;
import io.quorate.bridge.federation.Federation;
import io.quorate.bridge.shovel.Shovels;
import io.quorate.bridge.transit.Transits;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.thread.Progress;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The bridges of a node, and their administration. Until the catalog has a parameter or a transit
 * queue, it has no thread and loads no client. Thread-safe.
 */
public final class BridgeService implements Bridges, AutoCloseable {

  private static final int MAX_PARAMETERS = 10_000;
  private static final int MAX_VALUE_CHARACTERS = 16 << 10;
  private static final long ASK_MS = 2_000;

  /** Begins the requests between nodes. */
  private static final ByteString PREFIX = ByteString.copyFromUtf8("bridges:");

  /** Begins the request to wait for the start of a shovel. */
  private static final ByteString START_PREFIX = ByteString.copyFromUtf8("bridge-start:");

  /** Begins the request to wait until bridges have left a node. */
  private static final ByteString STOP_PREFIX = ByteString.copyFromUtf8("bridge-stop:");

  private static final Comparator<Status> ORDER =
      Comparator.comparing(Status::kind).thenComparing(Status::vhost).thenComparing(Status::name);

  private final Broker broker;
  private final Catalog catalog;
  private final ClusterStatus cluster;
  private final MeterRegistry registry;
  private @Nullable Plan plan;
  private @Nullable FrontendContext frontend;
  private volatile @Nullable Runner runner;

  public BridgeService(Broker broker, ClusterStatus cluster, MeterRegistry registry) {
    this.broker = broker;
    this.catalog = broker.catalog();
    this.cluster = cluster;
    this.registry = registry;
  }

  /** Runs this node's bridges from now on. */
  public void start(FrontendContext context) {
    synchronized (this) {
      frontend = context;
    }
    cluster.onAsked(PREFIX, this::reply);
    cluster.onAsked(
        START_PREFIX,
        request -> awaitStartHere(Reports.decodeKey(request)).thenApply(done -> ByteString.EMPTY));
    cluster.onAsked(STOP_PREFIX, this::awaitStopHere);
    catalog.onChanged(this::onCatalogChanged);
    onCatalogChanged();
  }

  private void onCatalogChanged() {
    Runner started = runner;
    if (started != null) {
      started.onCatalogChanged();
    } else if (!catalog.parameters().isEmpty() || !catalog.transitQueues().isEmpty()) {
      startRunner();
    }
  }

  private synchronized void startRunner() {
    if (runner == null && frontend != null) {
      Runner created = new Runner(plan(), frontend, cluster, this, registry);
      runner = created;
      created.start();
    } else if (runner != null) {
      runner.onCatalogChanged();
    }
  }

  private synchronized Plan plan() {
    if (plan == null) {
      plan = new Plan();
    }
    return plan;
  }

  /** The bridges of this node that have failed. Does not block. */
  public List<Problem> problems() {
    Runner started = runner;
    return started == null ? List.of() : started.problems();
  }

  /** The thread of the bridges, if it runs. */
  public List<Progress> threads() {
    Runner started = runner;
    return started == null ? List.of() : List.of(started.progress());
  }

  /** Before each scrape. */
  public void refreshMetrics() {
    Runner started = runner;
    if (started != null) {
      started.refreshMetrics();
    }
  }

  @Override
  public void close() {
    Runner started;
    synchronized (this) {
      frontend = null;
      started = runner;
      runner = null;
    }
    if (started != null) {
      started.close();
    }
  }

  // ---- parameters

  @Override
  public Set<String> components() {
    Set<String> all = new TreeSet<>();
    plan().planners.forEach(planner -> all.addAll(planner.components()));
    return all;
  }

  @Override
  public ParameterDefinition check(
      @Nullable UserDefinition user, String vhost, String component, String name, Object value) {
    Planner planner =
        plan().planners.stream()
            .filter(one -> one.components().contains(component))
            .findFirst()
            .orElseThrow(
                () ->
                    invalid(
                        "unknown component: expected one of %s, got '%s'"
                            .formatted(components(), component)));
    ParameterDefinition existing = catalog.parameter(vhost, component, name);
    if (vhost.isEmpty() || name.isEmpty()) {
      throw invalid("a parameter needs a virtual host and a name");
    } else if (value.toString().length() > MAX_VALUE_CHARACTERS) {
      throw invalid("value too large: expected at most " + MAX_VALUE_CHARACTERS + " characters");
    } else if (existing == null
        && catalog.parameters().stream().filter(this::countsTowardsLimit).count()
            >= MAX_PARAMETERS) {
      throw invalid("too many parameters: expected at most " + MAX_PARAMETERS);
    }
    // The operator and the administrators of a token are not in the catalog.
    boolean hasAllRights =
        user == null
            || (user.tags().contains(UserDefinition.ADMINISTRATOR)
                && catalog.user(user.name()) == null);
    ParameterDefinition parameter =
        new ParameterDefinition(
            vhost,
            component,
            name,
            existing == null ? value : Secrets.restore(value, existing.value()),
            user == null || hasAllRights ? "" : user.name(),
            existing != null && existing.isPaused(),
            ParameterDefinition.ANY);
    if (Secrets.hasPlaceholder(parameter.value())) {
      throw invalid(
          "invalid %s: a secret was hidden in this value; write it again".formatted(parameter));
    }
    planner.check(broker, parameter, user);
    if (user != null && !user.tags().contains(UserDefinition.ADMINISTRATOR)) {
      requireNoNewSecretFile(parameter, existing);
    }
    return parameter;
  }

  /** The files belong to the node, and would let one tenant log in or sign as another. */
  private static void requireNoNewSecretFile(
      ParameterDefinition parameter, @Nullable ParameterDefinition existing) {
    if (!Secrets.usesOfFiles(existing == null ? Map.of() : existing.value())
        .containsAll(Secrets.usesOfFiles(parameter.value()))) {
      throw new RefusedException(
          Reason.ACCESS_REFUSED,
          "only an administrator may name a password_file, a certfile or a dest-secrets-file");
    }
  }

  private static RefusedException invalid(String text) {
    return new RefusedException(Reason.PRECONDITION_FAILED, text);
  }

  @Override
  public List<End> localEnds(ParameterDefinition parameter) {
    return parameter.component().equals(SHOVEL) ? Shovels.localEnds(broker, parameter) : List.of();
  }

  @Override
  public Object withoutSecrets(ParameterDefinition parameter) {
    return Secrets.hide(parameter.value());
  }

  @Override
  public CompletableFuture<Void> setPaused(
      String vhost, String component, String name, boolean isPaused) {
    return broker
        .<ParameterDefinition>find(
            () -> catalog.parameter(vhost, component, name),
            () -> missing(new Key(component, vhost, name)))
        .thenCompose(
            found ->
                broker.changeCatalog(new CatalogChange.PutParameter(found.withPaused(isPaused))))
        .thenAccept(done -> {});
  }

  private static RefusedException missing(Key key) {
    return new RefusedException(Reason.NOT_FOUND, "no " + key);
  }

  @Override
  public Migrations migrations() {
    return plan().migration.requests(broker, this::context);
  }

  private Context context() {
    startRunner();
    Runner started = runner;
    if (started == null) {
      throw new RefusedException(Reason.UNAVAILABLE, "this node runs no bridges now");
    }
    return started.context();
  }

  /** The note of a deleted shovel stays for as long as its source cannot be reached. */
  private boolean countsTowardsLimit(ParameterDefinition parameter) {
    Key shovel = Note.keyOf(parameter);
    return shovel == null ? !Federation.isNote(parameter) : Cleanup.isDeleted(broker, shovel);
  }

  // ---- across nodes

  @Override
  public CompletableFuture<Void> restart(String kind, String vhost, String name) {
    Key key = new Key(kind, vhost, name);
    return askOthers(PREFIX, ASK_MS, () -> Reports.encode(key))
        .thenCombine(
            restartHere(key),
            (replies, isPlanned) ->
                isPlanned || replies.values().stream().anyMatch(one -> !one.isEmpty()))
        .thenAccept(
            isPlanned -> {
              if (!isPlanned) {
                throw missing(key);
              }
            });
  }

  @Override
  public CompletableFuture<Void> awaitStart(String vhost, String component, String name) {
    if (!component.equals(SHOVEL)) {
      return completedFuture(null);
    }
    Key key = new Key(component, vhost, name);
    return CompletableFuture.allOf(
        askOthers(START_PREFIX, Run.START_MS, () -> Reports.encode(key)), awaitStartHere(key));
  }

  private CompletableFuture<?> awaitStartHere(Key key) {
    return CurrentCatalog.await(broker)
        .thenComposeAsync(
            current -> {
              onCatalogChanged(); // its listeners may not have run yet
              Runner started = runner;
              return started == null ? completedFuture(null) : started.awaitStart(key);
            })
        .orTimeout(Run.START_MS, TimeUnit.MILLISECONDS)
        .exceptionally(late -> null);
  }

  /** Completes when no other node runs these bridges, or when it has had the time to stop them. */
  CompletableFuture<?> awaitStopElsewhere(List<Key> keys) {
    return askOthers(STOP_PREFIX, Run.STOP_MS + ASK_MS, () -> Reports.encode(keys));
  }

  private CompletableFuture<ByteString> awaitStopHere(ByteString request) {
    Runner started = runner;
    return started == null
        ? completedFuture(ByteString.EMPTY)
        : completedFuture(request)
            .thenApplyAsync(Reports::decodeKeys)
            .thenCompose(started::awaitStop)
            .thenApply(done -> ByteString.EMPTY);
  }

  private CompletableFuture<Boolean> restartHere(Key key) {
    Runner started = runner;
    return started == null ? completedFuture(false) : started.restart(key);
  }

  @Override
  public CompletableFuture<List<Status>> status(IntConsumer onSilent) {
    Runner started = runner;
    if (started == null && catalog.parameters().isEmpty()) {
      return completedFuture(List.of());
    }
    return askOthers(PREFIX, ASK_MS, () -> ByteString.EMPTY)
        .thenCombine(
            started == null ? completedFuture(List.<Status>of()) : started.status(true),
            (replies, own) -> {
              Map<Status, Status> all = new TreeMap<>(ORDER);
              own.forEach(one -> all.put(one, one));
              for (ByteString reply : replies.values()) {
                Reports.decodeStatus(reply)
                    .forEach(one -> all.merge(one, one, BridgeService::later));
              }

              others()
                  .map(ClusterStatus.Node::id)
                  .filter(node -> !replies.containsKey(node))
                  .forEach(onSilent::accept);
              return all.values().stream().filter(BridgeService::isListed).toList();
            });
  }

  /** Two nodes run a bridge for a moment when it moves. */
  private static Status later(Status one, Status other) {
    return one.node() == 0 || other.sinceMs() > one.sinceMs() ? other : one;
  }

  /** The work of a transit queue belongs to the bridge that consumes it. */
  static boolean isListed(Status status) {
    return !status.kind().equals(Transits.KIND);
  }

  private Stream<ClusterStatus.Node> others() {
    return cluster.nodes().stream().filter(node -> node.id() != cluster.nodeId());
  }

  /** By node, without those that do not reply in time. */
  private CompletableFuture<Map<Integer, ByteString>> askOthers(
      ByteString prefix, long timeoutMs, Supplier<ByteString> request) {
    Map<Integer, ByteString> found = new ConcurrentSkipListMap<>();
    List<CompletableFuture<Void>> replies =
        others()
            .filter(ClusterStatus.Node::reachable)
            .map(
                node ->
                    cluster
                        .ask(node.id(), prefix.concat(request.get()))
                        .thenAccept(reply -> found.put(node.id(), reply))
                        .exceptionally(failure -> null)
                        .completeOnTimeout(null, timeoutMs, TimeUnit.MILLISECONDS))
            .toList();
    // Not on the thread of a link: the replies of 10,000 bridges take a while to read.
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(done -> new TreeMap<>(found));
  }

  /** An empty request asks for the status; any other names a bridge to restart. */
  private CompletableFuture<ByteString> reply(ByteString request) {
    Runner started = runner;
    if (started == null) {
      return completedFuture(ByteString.EMPTY);
    }
    return request.isEmpty()
        ? started.status(false).thenApplyAsync(Reports::encode)
        : started
            .restart(Reports.decodeKey(request))
            .thenApply(isPlanned -> isPlanned ? request : ByteString.EMPTY);
  }
}
