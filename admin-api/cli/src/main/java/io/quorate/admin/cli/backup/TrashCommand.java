package io.quorate.admin.cli.backup;

import static io.quorate.admin.cli.text.Words.count;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.v1.DropTrashEntriesRequest;
import io.quorate.admin.v1.DropTrashEntriesResponse;
import io.quorate.admin.v1.GetTrashEntryRequest;
import io.quorate.admin.v1.ListTrashRequest;
import io.quorate.admin.v1.ListTrashResponse;
import io.quorate.admin.v1.TrashEntry;
import io.quorate.admin.v1.TrashServiceGrpc;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate trash …} */
@Command(
    name = "trash",
    description = "The trash: undo a purge or a deletion, or return what the broker has removed.")
public final class TrashCommand extends CommandGroup {

  static final String TO =
      "Restore into this queue, and declare it if it is missing (default: the old name).";

  /** So many entries are dropped by one call, well within its timeout. */
  private static final int DROPS_AT_ONCE = 200;

  /** Which entries a command means. */
  static final class Choice {
    @Parameters(
        arity = "0..1",
        paramLabel = "NAME",
        defaultValue = "",
        description = "Take the latest entry of a queue, exchange or virtual host with this name.")
    private String queue = "";

    @Option(names = "--id", paramLabel = "ID", description = "Take the entry with this id instead.")
    private @Nullable String id;

    @Option(
        names = "--deleted-vhost",
        description = "Choose among the entries of a deleted virtual host of that name.")
    private boolean isOfDeletedVhost;

    @Option(
        names = "--cause",
        paramLabel = "CAUSE",
        description = "Choose among the entries with this cause, as the list shows it.")
    private @Nullable String cause;

    @Mixin private VhostOption vhost = new VhostOption();

    /** The entries of a deletion still count after their virtual host has returned. */
    private boolean isOfChosenVhost(TrashEntry entry) {
      return isOfDeletedVhost
          ? entry.getVhostDeleted() || isOfVhostDeletion(entry)
          : !entry.getVhostDeleted();
    }

    private boolean matches(TrashEntry entry) {
      return cause == null || cause.equals(entry.getCause());
    }
  }

  @Command(
      name = "list",
      description = "List what purges, deletions and the broker have removed, the latest first.")
  void list(
      @Parameters(
              arity = "0..1",
              paramLabel = "NAME",
              defaultValue = "",
              description = "Only the entries with this name.")
          String queue,
      @Mixin VhostFilter vhost) {
    ListTrashResponse reply =
        root.call(
            TrashServiceGrpc.getListTrashMethod(),
            ListTrashRequest.newBuilder().setVhost(vhost.name).setQueue(queue).build());
    root.print(reply, out -> TrashText.printList(reply.getEntriesList(), out));
  }

  private static String silence(ListTrashResponse reply) {
    return "entries may be missing, because these shards have not answered: "
        + reply.getSilentShardsList();
  }

  @Command(
      name = "show",
      description = "Show an entry with its arguments, its bindings and its other definitions.")
  void show(@Mixin Choice choice) {
    try (AdminClient client = root.connect()) {
      TrashEntry entry = get(client, find(client, choice, false).get(0).getId());
      root.print(entry, out -> TrashText.print(entry, out));
    }
  }

  @Command(
      name = "restore",
      description = {
        "Return the messages of an entry: each once and in order, behind those that the queue has.",
        "",
        "A deleted queue or exchange returns with its arguments and bindings, and a virtual host"
            + " with all that was in it. The cluster goes on if the"
            + " command ends early, and repeating the command is safe."
      })
  void restore(
      @Mixin Choice choice,
      @Option(names = "--to", paramLabel = "QUEUE", defaultValue = "", description = TO) String to,
      @Option(
              names = "--all",
              description =
                  "Take all entries of the queue, the oldest first. Without a queue, take all with the --cause, or with --deleted-vhost all that its latest deletion has removed.")
          boolean isForAll) {
    boolean isForManyQueues = isForAll && choice.queue.isEmpty();
    boolean isForVhost = isForManyQueues && choice.cause == null;
    if (isForVhost && !choice.isOfDeletedVhost) {
      throw invalid("--all: expected a queue, --cause or --deleted-vhost too");
    } else if (isForManyQueues && !to.isEmpty()) {
      throw invalid("--all with --to: expected the name of a queue");
    }
    try (AdminClient client = root.connect()) {
      List<TrashEntry> found = candidates(client, choice, isForAll);
      List<TrashEntry> chosen = choose(found, choice, isForAll);
      if (isForAll) {
        chosen = isForVhost ? ofLastDeletion(chosen) : unrestored(chosen);
      }
      if (chosen.size() == 1 && TrashText.isVhost(chosen.get(0))) {
        chosen = withMessages(client, chosen.get(0));
      }
      new TrashRestores(root, client).run(chosen, to);
      if (!choice.queue.isEmpty()) {
        mentionOthers(found, chosen);
      }
      if (isForVhost && chosen.stream().noneMatch(TrashText::isVhost)) {
        root.printNote(
            "the trash lacks its exchanges, policies and permissions: give users access again with 'quorate user grant'");
      }
    }
  }

  private List<TrashEntry> withMessages(AdminClient client, TrashEntry vhost) {
    return ofDeletion(listAll(client, vhost.getVhost(), "").getEntriesList(), vhost.getTimeMs());
  }

  /** The virtual host is the last one, so that it returns first. */
  private static List<TrashEntry> ofDeletion(List<TrashEntry> entries, long timeMs) {
    return entries.stream()
        .filter(entry -> isOfVhostDeletion(entry) && entry.getTimeMs() == timeMs)
        .sorted(Comparator.comparing(TrashText::isVhost))
        .toList();
  }

  private static boolean isOfVhostDeletion(TrashEntry entry) {
    return entry.getCause().equals("vhost_deleted");
  }

  /** If nothing is left to restore, the latest entry says what has become of its messages. */
  private static List<TrashEntry> unrestored(List<TrashEntry> entries) {
    List<TrashEntry> open =
        entries.stream()
            .filter(TrashText::isQueue)
            .filter(entry -> Set.of("kept", "restoring").contains(entry.getState()))
            .toList();
    return open.isEmpty() ? entries.subList(0, 1) : open;
  }

  /** A user who has named a queue could take the report for that of all its messages. */
  private void mentionOthers(List<TrashEntry> ofQueue, List<TrashEntry> restored) {
    List<TrashEntry> others =
        ofQueue.stream()
            .filter(entry -> entry.getState().equals("kept") && entry.getRemaining() > 0)
            .filter(entry -> !restored.contains(entry))
            .toList();
    if (!others.isEmpty()) {
      root.printNote(TrashText.others(others));
    }
  }

  /**
   * Earlier purges in the virtual host, and earlier virtual hosts of its name, stay as they are.
   */
  private static List<TrashEntry> ofLastDeletion(List<TrashEntry> entries) {
    List<TrashEntry> deleted = entries.stream().filter(TrashCommand::isOfVhostDeletion).toList();
    if (deleted.isEmpty()) {
      throw AdminException.failed(
          "the deletion of the virtual host has left no entry; see 'quorate trash list'");
    }
    return ofDeletion(deleted, deleted.get(0).getTimeMs());
  }

  @Command(name = "drop", description = "Remove an entry with its messages for ever.")
  void drop(
      @Mixin Choice choice,
      @Option(
              names = "--all",
              description =
                  "Take all entries of the queue, or without one all of the virtual host.")
          boolean isForAll,
      @Mixin Deletion options) {
    try (AdminClient client = root.connect()) {
      List<TrashEntry> entries = find(client, choice, isForAll);
      long messages = entries.stream().mapToLong(TrashEntry::getRemaining).sum();
      String what =
          "%s with %s"
              .formatted(
                  entries.size() == 1
                      ? "entry " + entries.get(0).getId()
                      : entries.size() + " entries",
                  count(messages, "message"));
      if (!options.plan) {
        root.confirm(options, "drop " + what + " for ever");
        List<String> ids = entries.stream().map(TrashEntry::getId).toList();
        for (int from = 0; from < ids.size(); from += DROPS_AT_ONCE) {
          client.call(
              TrashServiceGrpc.getDropTrashEntriesMethod(),
              DropTrashEntriesRequest.newBuilder()
                  .addAllIds(ids.subList(from, Math.min(ids.size(), from + DROPS_AT_ONCE)))
                  .build());
        }
      }
      root.printLine(
          DropTrashEntriesResponse.newBuilder()
              .setEntries(entries.size())
              .setMessages(messages)
              .build(),
          (options.plan ? "this would drop " : "dropped ") + what);
    }
  }

  static TrashEntry get(AdminClient client, String id) {
    return client.call(
        TrashServiceGrpc.getGetTrashEntryMethod(),
        GetTrashEntryRequest.newBuilder().setId(id).build());
  }

  /**
   * A list waits only briefly for a shard, which is not enough during an election or after a start.
   */
  private ListTrashResponse listAll(AdminClient client, String vhost, String queue) {
    ListTrashRequest request =
        ListTrashRequest.newBuilder().setVhost(vhost).setQueue(queue).build();
    RestoreWait wait = new RestoreWait(root, 0);
    while (true) {
      ListTrashResponse reply = client.call(TrashServiceGrpc.getListTrashMethod(), request);
      if (reply.getSilentShardsCount() == 0) {
        return reply;
      } else if (wait.hasStalled()) {
        throw AdminException.failed(silence(reply)).withHint("try again, or use --id");
      }
      wait.pause();
    }
  }

  /** Returns at least one entry, the latest first. */
  private List<TrashEntry> find(AdminClient client, Choice choice, boolean isForAll) {
    return choose(candidates(client, choice, isForAll), choice, isForAll);
  }

  private static List<TrashEntry> choose(List<TrashEntry> found, Choice choice, boolean isForAll) {
    List<TrashEntry> matching = found.stream().filter(choice::matches).toList();
    if (matching.isEmpty()) {
      throw AdminException.failed(
          "no such entry has that cause: expected one of %s, got '%s'"
              .formatted(
                  found.stream().map(TrashEntry::getCause).distinct().sorted().toList(),
                  choice.cause));
    }
    return isForAll ? matching : matching.subList(0, 1);
  }

  /** As {@link #find}, but of any cause and any age. */
  private List<TrashEntry> candidates(AdminClient client, Choice choice, boolean isForAll) {
    if ((choice.id == null) == (choice.queue.isEmpty() && !isForAll)) {
      throw invalid("invalid choice of an entry: expected either a name or --id");
    }
    if (choice.id != null) {
      return List.of(get(client, choice.id));
    }
    String vhost = choice.vhost.name.isEmpty() ? "/" : choice.vhost.name;
    ListTrashResponse reply = listAll(client, vhost, choice.queue);
    List<TrashEntry> found =
        reply.getEntriesList().stream().filter(choice::isOfChosenVhost).toList();
    if (reply.getEntriesCount() == 0 && !choice.queue.isEmpty() && vhost.equals("/")) {
      found =
          listAll(client, choice.queue, choice.queue).getEntriesList().stream()
              .filter(TrashText::isVhost)
              .toList();
    }
    if (found.isEmpty()) {
      throw AdminException.failed(
              "the trash has no entry %sin vhost '%s'"
                  .formatted(
                      choice.queue.isEmpty() ? "" : "of queue '" + choice.queue + "' ", vhost))
          .withHint(
              reply.getEntriesCount() > 0 && !choice.isOfDeletedVhost
                  ? "add --deleted-vhost for those of the deleted virtual host of that name"
                  : "see 'quorate trash list'");
    }
    return found;
  }
}
