package io.quorate.admin.definitions;

import com.google.gson.JsonArray;
import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.RabbitMqPolicies;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.problems.Slip;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes the changes of the catalog from the items in the {@link Sections} of a file. What Quorate
 * does not have is reported. For one file.
 *
 * <p>Source of the format: the exports of RabbitMQ 3.10 and 4.2, and {@code rabbit_definitions}.
 */
final class DefinitionsReader {

  static final String VHOST_LIMITS = "vhost-limits";
  static final String OPERATOR_POLICY = "operator_policy";

  static final String PROTECTED = "protected_from_deletion";

  /** Without a virtual host in the files of a single one. */
  private static final Set<String> OF_VHOSTS =
      Set.of("parameters", "policies", "queues", "exchanges", "bindings");

  /** Why a file cannot declare the queues and exchanges of these owners. */
  private static final Map<Owner, String> LEFT_OUT =
      Map.of(
          Owner.VHOST, "every virtual host has its own",
          Owner.CONNECTION, "a client declares it when it needs it",
          Owner.BROKER, "the broker declares it when it needs it");

  /** How RabbitMQ writes a value that is not set. */
  static final String UNDEFINED = "undefined";

  private final Broker broker;
  private final ParametersReader parameters;
  private final @Nullable String vhost;
  private final ImportReport report;
  private final Sections sections;
  private final List<Definition> definitions = new ArrayList<>();
  private final Map<String, VhostDefinition> vhosts = new LinkedHashMap<>();

  /** The queues that are classic by their key "type" only, by virtual host and name. */
  private final Map<List<String>, QueueItem> classicQueues = new HashMap<>();

  /** The exchanges and queues of the file that are not among its definitions. */
  private final Set<Resource> leftOut = new HashSet<>();

  private int ofOtherVhosts;
  private int globalParameters;
  private boolean isOfOneVhost;
  private boolean isApply;

  /**
   * @param vhost null for the whole cluster
   */
  DefinitionsReader(Broker broker, Bridges bridges, @Nullable String vhost, ImportReport report) {
    this.broker = broker;
    this.parameters = new ParametersReader(broker.catalog(), bridges, report);
    this.vhost = vhost;
    this.report = report;
    this.sections = new Sections(report, this::readItem, this::warnOfOrigin);
  }

  /**
   * Reads a file.
   *
   * @param isApply whether people keep the file. It must then have no repeated field and no unknown
   *     one at its top level, and its {@link ClientDefinitions} are left out
   * @return its definitions, by kind
   * @throws IllegalArgumentException if it has no definitions
   */
  List<Definition> read(Reader file, boolean isApply) throws IOException {
    this.isApply = isApply;
    sections.read(file);
    if (isApply) {
      sections.requireUnambiguous();
      ClientDefinitions.removeFrom(definitions, broker.catalog(), report);
    }
    sections.readKept("vhosts", this::readVhost);
    if (vhost != null && lacksRuleOfWriter(known(vhost))) {
      warnOfRule(vhost); // such an import changes no virtual host
    }
    sections.readKept("parameters", this::readParameter);
    sections.readKept("global_parameters", this::readGlobalParameter);
    definitions.removeIf(this::refuseSlips);
    vhosts.values().forEach(changed -> add(new CatalogChange.PutVhost(changed)));
    UsersReader users =
        new UsersReader(
            broker.catalog(),
            report,
            sections.version(),
            (subject, slips) -> judge(subject, slips, sections.line()));
    sections.readKept("users", users::readUser);
    sections.readKept("permissions", users::readPermissions);
    sections.readKept("topic_permissions", users::readTopicPermissions);
    users.changed().values().forEach(user -> add(new CatalogChange.PutUser(user)));
    if (isOfOneVhost) {
      throw new IllegalArgumentException(
          "the file is of a single virtual host: expected the name of the one to import it to");
    }
    if (ofOtherVhosts > 0) {
      report.addWarning(
          "%d definitions of other virtual hosts are left out".formatted(ofOtherVhosts));
    }
    if (sections.isExport() && !sections.product().equals(DefinitionsWriter.PRODUCT)) {
      narrowPolicies();
    }
    definitions.replaceAll(this::withType);
    definitions.sort(Definition.ORDER); // stable
    return definitions;
  }

  /** The exchanges and queues of the file that {@link #read} has refused or left out. */
  Set<Resource> leftOut() {
    return leftOut;
  }

  /** As {@link #read} was told. */
  boolean isApply() {
    return isApply;
  }

  /**
   * Whether the file counts as free of mistakes, since a broker had all that it says. The file of
   * an apply keeps the version of the export with which it began, but people have edited it since.
   */
  boolean isUnedited() {
    return sections.isExport() && !isApply;
  }

  /** One file may serve several virtual hosts, but a wrong name would prune the wrong one. */
  private void warnOfOrigin(String original) {
    if (isApply && vhost != null && !vhost.equals(original)) {
      report.addWarning(
          "the file was exported from vhost '%s', not from vhost '%s'".formatted(original, vhost));
    }
  }

  private void readItem(String section, JsonItem item) {
    if (vhost != null && item.has("vhost") && !vhost.equals(item.text("vhost"))) {
      ofOtherVhosts++;
      return;
    }
    boolean hasVhost = vhost != null || item.has("vhost");
    if (hasVhost && item.has("name") && (section.equals("queues") || section.equals("exchanges"))) {
      // Until it is added.
      leftOut.add(new Resource(vhost(item), section.equals("queues"), item.text("name")));
    }
    sections.checkFields(section, item);
    if (!hasVhost && OF_VHOSTS.contains(section)) {
      isOfOneVhost = true;
      return;
    }
    switch (section) {
      case "policies" -> readPolicy(item, item.text("name"), false, vhost(item));
      case "queues" -> readQueue(item);
      case "exchanges" -> readExchange(item);
      case "bindings" -> readBinding(item);
      case "parameters" -> sections.keepForLater(section, item);
      default -> {
        if (vhost == null) {
          sections.keepForLater(section, item);
        }
      }
    }
  }

  /**
   * Warns of slips. An export has what a broker had, so it must import again as it is.
   *
   * @throws IllegalArgumentException for one that is refused
   */
  private void judge(String subject, List<Slip> slips, int line) {
    for (Slip slip : slips) {
      if (slip.isRefused() && !isUnedited()) {
        throw new IllegalArgumentException(slip.text());
      }
      report.addWarning(Definition.withLine(subject + ": " + slip.text(), line));
    }
  }

  /** Returns whether the definition is refused. Only the whole file tells if it is an export. */
  private boolean refuseSlips(Definition definition) {
    try {
      judge(definition.name(), Slips.of(broker.catalog(), definition.change()), definition.line());
      return false;
    } catch (IllegalArgumentException e) {
      sections.refuse(
          definition.kind().name().toLowerCase(Locale.ROOT),
          definition.name() + ": " + e.getMessage(),
          definition.line());
      Optional.ofNullable(definition.declared()).ifPresent(leftOut::add);
      return true;
    }
  }

  private String vhost(JsonItem item) {
    return vhost == null ? item.text("vhost") : vhost;
  }

  private void add(CatalogChange change) {
    Definition definition = Definition.of(change, sections.line());
    definitions.add(definition);
    leftOut.remove(definition.declared());
  }

  // ---- virtual hosts and parameters

  private VhostDefinition known(String name) {
    VhostDefinition known = vhosts.getOrDefault(name, broker.catalog().vhost(name));
    return known == null ? new VhostDefinition(name, Map.of()) : known;
  }

  private void readVhost(JsonItem item) {
    VhostDefinition old = known(item.text("name"));
    VhostDefinition changed =
        new VhostItem(item).applyTo(item.has(VhostItem.RETRY_COUNTS) ? old : withRuleOfWriter(old));
    judge(
        "vhost '" + old.name() + "'",
        Slips.of(broker.catalog(), new CatalogChange.PutVhost(changed)),
        sections.line());
    vhosts.put(old.name(), changed);
    String warning = old.retryCounts().warningBefore(changed.retryCounts(), old.name());
    if (warning != null) {
      report.addWarning(warning);
    }
  }

  /**
   * The programs of RabbitMQ 4.3 rely on its rule for retries. A virtual host that has queues keeps
   * its rule, because their programs may rely on the other one.
   */
  private VhostDefinition withRuleOfWriter(VhostDefinition old) {
    if (!lacksRuleOfWriter(old)) {
      return old;
    }
    if (broker.catalog().membership().level() < Release.LEVEL_5
        || broker.catalog().queues(old.name()).stream()
            .anyMatch(one -> one.has(QueueRole.Rule.IS_EXPORTED))) {
      warnOfRule(old.name());
      return old;
    }
    report.addWarning(
        "vhost '%s' gets the retry-counts 'failures', which is the rule of RabbitMQ %s"
            .formatted(old.name(), sections.version()));
    return old.withRetryCounts(RetryCounts.FAILURES);
  }

  private boolean lacksRuleOfWriter(VhostDefinition known) {
    return RetryCounts.ofRabbitMq(sections.version()) == RetryCounts.FAILURES
        && known.retryCounts() == RetryCounts.ALL;
  }

  private void warnOfRule(String name) {
    report.addWarning(
        ("vhost '%s' counts every requeue towards a delivery limit, but RabbitMQ %s counts only failures. For that rule, run 'quorate vhost set %s --retry-counts failures'")
            .formatted(name, sections.version(), name));
  }

  private void readParameter(JsonItem item) {
    String component = item.text("component");
    String name = item.text("name");
    String in = vhost(item);
    switch (component) {
      case VHOST_LIMITS ->
          vhosts.put(in, known(in).withLimits(item.require("value").limits("value")));
      case OPERATOR_POLICY -> readPolicy(item.item("value"), name, true, in);
      default -> parameters.read(item, in).ifPresent(this::addParameter);
    }
  }

  private void addParameter(ParameterDefinition parameter) {
    add(new CatalogChange.PutParameter(parameter));
  }

  private void readGlobalParameter(JsonItem item) {
    String name = item.text("name");
    boolean isEmpty = item.json().get("value") instanceof JsonArray array && array.isEmpty();
    if (isEmpty || name.startsWith("internal") || name.startsWith("imported_definition")) {
      return; // RabbitMQ's own
    }
    GlobalParameters globals = new GlobalParameters(broker.catalog());
    String omitted = "global parameter '%s' is left out: ".formatted(name);
    if (name.equals(GlobalParameters.CLUSTER_NAME)) {
      report.addWarning(omitted + "an import does not rename the cluster");
    } else {
      try {
        addParameter(globals.check(name, item.table().get("value"), globalParameters++));
      } catch (IllegalArgumentException e) {
        report.addOmitted(omitted + e.getMessage());
      }
    }
  }

  // ---- policies

  private void readPolicy(JsonItem item, String name, boolean isOperator, String in) {
    add(
        new CatalogChange.PutPolicy(
            new PolicyItem(item, report::addWarning).toPolicy(in, name, isOperator)));
  }

  /** A policy that the cluster has already keeps its queues, which may rely on it by now. */
  private void narrowPolicies() {
    Map<PolicyDefinition, List<PolicyDefinition>> replacements =
        RabbitMqPolicies.narrow(
            definitions.stream().map(Definition::policy).filter(Objects::nonNull).toList());
    for (ListIterator<Definition> all = definitions.listIterator(); all.hasNext(); ) {
      Definition read = all.next();
      PolicyDefinition policy = read.policy();
      List<PolicyDefinition> narrowed = policy == null ? null : replacements.get(policy);
      if (policy == null || narrowed == null || isStoredAlike(policy)) {
        continue;
      }
      all.remove();
      narrowed.forEach(
          one -> all.add(Definition.of(new CatalogChange.PutPolicy(one), read.line())));
      report.addWarning(
          "%s gets the apply-to '%s', because RabbitMQ applies it to no queue whose type lacks one of its keys"
              .formatted(read.name(), narrowed.get(0).appliesTo()));
    }
  }

  private boolean isStoredAlike(PolicyDefinition policy) {
    PolicyDefinition stored =
        broker.catalog().policyNamed(policy.vhost(), policy.name(), policy.operator());
    return stored != null
        && stored.appliesTo().equals(policy.appliesTo())
        && stored.settings().keySet().equals(policy.settings().keySet());
  }

  // ---- exchanges, queues, bindings

  private void readExchange(JsonItem item) {
    ExchangeDefinition exchange =
        new ExchangeDefinition(
            vhost(item),
            item.text("name"),
            item.text("type"),
            item.flag("durable", true),
            item.flag("auto_delete", false),
            item.flag("internal", false),
            item.item("arguments").table());
    String text = "exchange '%s' in vhost '%s'".formatted(exchange.name(), exchange.vhost());
    if (admits(Owner.of(exchange), text)) {
      add(new CatalogChange.DeclareExchange(exchange));
    }
  }

  /** Warns of a queue or an exchange that a file cannot declare. */
  private boolean admits(Owner owner, String subject) {
    if (!owner.isExported()) {
      report.addWarning(subject + " is left out: " + LEFT_OUT.get(owner));
    }
    return owner.isExported();
  }

  private void readQueue(JsonItem item) {
    String in = vhost(item);
    String name = item.text("name");
    String text = "queue '%s' in vhost '%s'".formatted(name, in);
    QueueItem queue =
        QueueItem.of(
            item,
            problem ->
                report.addWarning(Definition.withLine(text + ": " + problem, sections.line())));
    if (queue.isClassic()) {
      classicQueues.put(List.of(in, name), queue);
    }
    if (!admits(Owner.ofQueue(name, false, queue.autoDelete(), queue.arguments()), text)) {
      return;
    }
    NewQueue declared =
        new NewQueue(name, queue.durable(), false, queue.autoDelete(), queue.arguments());
    add(new QueueDeclarations(broker).place(in, declared, null));
  }

  /**
   * Without a type, a declaration takes that of the existing queue, or the default type of its
   * virtual host, which is known only after the whole file.
   */
  private Definition withType(Definition definition) {
    if (!(definition.change() instanceof CatalogChange.DeclareQueue c)) {
      return definition;
    }
    QueueItem classic = classicQueues.get(List.of(c.vhost(), c.name()));
    QueueDefinition existing = broker.catalog().queue(c.vhost(), c.name());
    String defaultType = broker.defaultQueueType(known(c.vhost()));
    Map<String, Object> typed;
    if (classic != null) {
      typed = classic.newArguments(existing == null ? defaultType : existing.type());
    } else if (existing != null && defaultType != null) {
      typed = new LinkedHashMap<>(c.arguments());
      typed.putIfAbsent(QueueArgument.TYPE.label(), existing.type());
    } else {
      return definition;
    }
    return Definition.of(
        new CatalogChange.DeclareQueue(
            c.vhost(), c.name(), c.durable(), false, c.autoDelete(), null, c.shard(), typed),
        definition.line());
  }

  private void readBinding(JsonItem item) {
    String in = vhost(item);
    String source = item.text("source");
    String destination = item.text("destination");
    String key = item.text("routing_key", "");
    Map<String, Object> arguments = item.item("arguments").table();
    boolean toQueue =
        switch (item.text("destination_type", "queue")) {
          case "queue" -> true;
          case "exchange" -> false;
          default ->
              throw new IllegalArgumentException(
                  "invalid 'destination_type': expected queue or exchange, got "
                      + item.text("destination_type"));
        };
    if (source.isEmpty()) {
      return; // the default exchange has a binding to each queue
    }
    add(new BindingDefinition(in, source, toQueue, destination, key, arguments).toBind());
  }
}
