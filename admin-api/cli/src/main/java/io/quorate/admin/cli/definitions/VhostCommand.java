package io.quorate.admin.cli.definitions;

import io.quorate.admin.cli.backup.TrashText;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ForeverOption;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.AccessServiceGrpc;
import io.quorate.admin.v1.DeleteVhostRequest;
import io.quorate.admin.v1.DeleteVhostResponse;
import io.quorate.admin.v1.ListVhostsRequest;
import io.quorate.admin.v1.ListVhostsResponse;
import io.quorate.admin.v1.PutVhostRequest;
import io.quorate.admin.v1.PutVhostResponse;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.admin.v1.Vhost;
import io.quorate.raftqueue.settings.ValueTypes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code quorate vhost …} */
@Command(name = "vhost", description = "Virtual hosts: each has its own exchanges and queues.")
public final class VhostCommand extends CommandGroup {

  @Command(name = "list", description = "List the virtual hosts.")
  void list() {
    ListVhostsResponse reply =
        root.call(AccessServiceGrpc.getListVhostsMethod(), ListVhostsRequest.getDefaultInstance());
    Table<Vhost> table =
        new Table<>(reply.getVhostsList())
            .left("NAME", Vhost::getName)
            .left("DESCRIPTION", Vhost::getDescription)
            .left("TAGS", one -> String.join(", ", one.getTagsList()))
            .left(
                "QUEUE TYPE",
                one -> one.getDefaultQueueType().isEmpty() ? "classic" : one.getDefaultQueueType())
            .left("LIMITS", one -> UserCommand.limits(one.getLimitsMap()));
    if (reply.getVhostsList().stream().anyMatch(one -> one.getRetryCounts().equals("failures"))) {
      table.left("RETRY COUNTS", Vhost::getRetryCounts);
    }
    if (reply.getVhostsList().stream().anyMatch(VhostCommand::hasQuota)) {
      table.left(
          "USED BYTES",
          one -> one.hasUsedBytes() ? Long.toString(one.getUsedBytes()) : hasQuota(one) ? "-" : "");
    }
    root.print(reply, table::print);
  }

  private static boolean hasQuota(Vhost vhost) {
    return vhost.containsLimits("max-bytes");
  }

  static final class Name implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
      return text;
    }
  }

  /** A number of bytes can have a unit, as in a setting. */
  static final class Amount implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return text.endsWith("B")
            ? ValueTypes.bytes(0, Long.MAX_VALUE).parse(text)
            : Long.valueOf(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(
            "expected a number, or a size such as 64MiB, got '" + text + "'");
      }
    }
  }

  /** The options of add and set. */
  static final class Properties {

    @Option(
        names = "--limit",
        paramLabel = "NAME=NUMBER",
        converter = {Name.class, Amount.class},
        description =
            "max-queues, max-connections, max-bytes or max-message-bytes; -1 removes the limit.")
    private @Nullable Map<String, Long> limits;

    @Option(names = "--description", paramLabel = "TEXT", description = "For users.")
    private @Nullable String text;

    @Option(
        names = "--tag",
        paramLabel = "TAG",
        description = "For users. Can be repeated; replaces the tags. \"\" removes them.")
    private @Nullable List<String> tags;

    @Option(
        names = "--queue-type",
        paramLabel = "TYPE",
        description =
            "The type of new durable queues that are declared without one: classic or quorum.")
    private @Nullable String queueType;

    @Option(
        names = "--protected",
        arity = "1",
        paramLabel = "true|false",
        description = "Whether the deletion of the virtual host is refused.")
    private @Nullable Boolean isProtected;

    @Option(
        names = "--retry-counts",
        paramLabel = "all|failures",
        description =
            "Which requeues count towards a delivery limit: all, as in RabbitMQ 4.2, or only failed deliveries, as in RabbitMQ 4.3.")
    private @Nullable String retryCounts;

    PutVhostRequest.Builder toRequest(String name) {
      PutVhostRequest.Builder request =
          PutVhostRequest.newBuilder()
              .setName(name)
              .putAllLimits(limits == null ? Map.of() : limits);
      if (text != null) {
        request.setDescription(text);
      }
      if (tags != null) {
        request.getTagsBuilder().addAllValues(tags.stream().filter(tag -> !tag.isEmpty()).toList());
      }
      if (isProtected != null) {
        request.setProtectedFromDeletion(isProtected);
      }
      if (queueType != null) {
        request.setDefaultQueueType(queueType);
      }
      if (retryCounts != null) {
        request.setRetryCounts(retryCounts);
      }
      return request;
    }
  }

  @Command(
      name = "add",
      description = {
        "Create a virtual host. The user that creates it gets all permissions for it.",
        "One that exists is no error, unless the options would change it."
      })
  void add(
      @Parameters(paramLabel = "NAME", description = "Name of the virtual host.") String name,
      @Mixin Properties properties,
      @Mixin Deletion options) {
    put(properties.toRequest(name).setCreate(true), options);
  }

  @Command(
      name = "set",
      description = "Change what the options name. A virtual host that does not exist is created.")
  void set(
      @Parameters(paramLabel = "NAME", description = "Name of the virtual host.") String name,
      @Mixin Properties properties,
      @Mixin Deletion options) {
    put(properties.toRequest(name), options);
  }

  private void put(PutVhostRequest.Builder change, Deletion options) {
    PutVhostRequest request = change.setPlan(options.plan).build();
    if (request.hasRetryCounts()) {
      announce(request, options);
    }
    PutVhostResponse reply = root.call(AccessServiceGrpc.getPutVhostMethod(), request);
    root.printLine(
        reply, "vhost " + request.getName() + " is set" + Words.onlyPlanned(options.plan));
  }

  /** Says what a change of the retry rule costs, before it is made. */
  private void announce(PutVhostRequest change, Deletion options) {
    ListVhostsResponse known =
        root.call(AccessServiceGrpc.getListVhostsMethod(), ListVhostsRequest.getDefaultInstance());
    if (known.getVhostsList().stream().anyMatch(one -> one.getRetryCounts().isEmpty())) {
      throw AdminException.failed(
          "this node would ignore --retry-counts: expected release 0.5.0 or later");
    }
    String warning =
        root.call(AccessServiceGrpc.getPutVhostMethod(), change.toBuilder().setPlan(true).build())
            .getWarning();
    if (!warning.isEmpty()) {
      root.printNote(warning);
      if (!options.plan) {
        root.confirm(options, "remove those messages");
      }
    }
  }

  @Command(
      name = "delete",
      description = {
        "Delete a virtual host with its queues and their messages, and close its connections.",
        "One that does not exist is no error."
      })
  void delete(
      @Parameters(paramLabel = "NAME", description = "Name of the virtual host.") String name,
      @Mixin ForeverOption forever,
      @Mixin Deletion options) {
    DeleteVhostRequest.Builder request =
        DeleteVhostRequest.newBuilder().setForever(forever.isSet).setName(name);
    root.delete(
        options,
        AccessServiceGrpc.getDeleteVhostMethod(),
        plan -> request.setPlan(plan).build(),
        plan ->
            plan.getMissing()
                ? null
                : "delete vhost " + name + " with " + contents(plan) + warning(plan, forever),
        reply -> "vhost " + name + (reply.getMissing() ? " does not exist" : " is deleted"),
        reply -> forever.advice(TrashText.undoOfVhost(name, reply)));
  }

  private static String warning(DeleteVhostResponse plan, ForeverOption forever) {
    if (forever.isSet) {
      return forever.warning(UndoOffer.getDefaultInstance());
    } else if (!plan.getUndoObstacle().isEmpty()) {
      return ", some or all of them for ever, because " + plan.getUndoObstacle();
    }
    return plan.getDefinitionsObstacle().isEmpty()
        ? ""
        : ", and its definitions for ever, because " + plan.getDefinitionsObstacle();
  }

  private static String contents(DeleteVhostResponse vhost) {
    String queues = Words.count(vhost.getQueues(), "queue");
    return vhost.getQueues() == 0
        ? queues
        : queues
            + " and "
            + (vhost.hasMessages()
                ? Words.count(vhost.getMessages(), "message")
                : "their messages");
  }
}
