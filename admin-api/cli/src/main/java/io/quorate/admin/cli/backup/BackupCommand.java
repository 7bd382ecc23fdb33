package io.quorate.admin.cli.backup;

import com.google.gson.JsonObject;
import io.quorate.admin.cli.backup.BackupFormat.SavedQueue;
import io.quorate.admin.cli.backup.BackupFormat.SavedVhost;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code quorate backup …} */
@Command(
    name = "backup",
    description = "Queues and virtual hosts of a backup that 'quorate cluster backup' has made.")
public final class BackupCommand extends CommandGroup {

  private static final String DIRECTORY = "The directory of the backup, on this machine.";

  @Command(name = "list", description = "List the queues of a backup. It needs no node.")
  void list(
      @Parameters(paramLabel = "DIR", description = DIRECTORY) Path directory,
      @Mixin VhostFilter vhost) {
    List<SavedQueue> queues =
        read(directory).stream()
            .filter(queue -> vhost.name.isEmpty() || queue.vhost().equals(vhost.name))
            .toList();
    Table<SavedQueue> table =
        new Table<>(queues)
            .left("VHOST", SavedQueue::vhost)
            .left("QUEUE", SavedQueue::name)
            .left("TYPE", SavedQueue::type)
            .right("MESSAGES", SavedQueue::messages)
            .right("BYTES", SavedQueue::bytes);
    root.print(
        table::print, () -> ProtoJson.listOf("queues", queues.stream().map(BackupCommand::json)));
  }

  private static JsonObject json(SavedQueue queue) {
    JsonObject object = new JsonObject();
    object.addProperty("vhost", queue.vhost());
    object.addProperty("name", queue.name());
    object.addProperty("type", queue.type());
    object.addProperty("messages", queue.messages());
    object.addProperty("bytes", queue.bytes());
    return object;
  }

  @Command(
      name = "restore",
      description = {
        "Restore one queue or a whole virtual host of a backup into the running cluster: each"
            + " message once and in order.",
        "",
        "A deleted queue returns with its arguments and bindings, and a deleted virtual host with"
            + " all its definitions. Repeating the command is safe: it goes on where it has ended."
      },
      footer = {
        "  quorate backup restore /backup/prod invoices",
        "  quorate backup restore /backup/prod --vhost shop"
      })
  void restore(
      @Parameters(index = "0", paramLabel = "DIR", description = DIRECTORY) Path directory,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "QUEUE",
              description = "Name of the queue in the backup.")
          @Nullable String name,
      @Option(
              names = "--vhost",
              paramLabel = "NAME",
              description =
                  "Virtual host of the queue (default: /). Without a queue, all of it is restored.")
          @Nullable String vhost,
      @Option(
              names = "--to",
              paramLabel = "QUEUE",
              defaultValue = "",
              description = TrashCommand.TO)
          String to) {
    try {
      if (name != null) {
        SavedQueue queue = find(read(directory), Objects.requireNonNullElse(vhost, "/"), name);
        try (AdminClient client = root.connect()) {
          new BackupRestores(root, client).restoreQueue(queue, to);
        }
      } else if (vhost != null && to.isEmpty()) {
        SavedVhost saved =
            format()
                .findVhost(directory, vhost)
                .orElseThrow(() -> missing("vhost '" + vhost + "'"));
        try (AdminClient client = root.connect()) {
          new BackupRestores(root, client).restoreVhost(saved);
        }
      } else {
        throw new ParameterException(
            spec.subcommands().get("restore"),
            "expected a QUEUE, or --vhost without --to for a whole virtual host");
      }
    } catch (IOException e) {
      throw unreadable(directory, e);
    }
  }

  private static SavedQueue find(List<SavedQueue> all, String vhost, String name) {
    return all.stream()
        .filter(one -> one.vhost().equals(vhost) && one.name().equals(name))
        .findAny()
        .orElseThrow(() -> missing("queue '%s' in vhost '%s'".formatted(name, vhost)));
  }

  private static AdminException missing(String what) {
    return AdminException.failed("the backup has no " + what + "; see 'quorate backup list'");
  }

  @Command(
      name = "release",
      description = {
        "Let retention and times to live apply to what a restore has returned.",
        "",
        "They are held after a restore, so that you can look at everything first. What is overdue"
            + " is removed at once. Without a queue or --vhost, all queues and the trash are released."
      },
      footer = "  quorate backup release --plan")
  void release(
      @Parameters(
              arity = "0..1",
              paramLabel = "QUEUE",
              defaultValue = "",
              description = "Only this queue or stream.")
          String name,
      @Option(
              names = "--vhost",
              paramLabel = "NAME",
              defaultValue = "",
              description = "Only this virtual host (default with a queue: /).")
          String vhost,
      @Mixin Deletion options) {
    new HoldRelease(root).run(vhost.isEmpty() && !name.isEmpty() ? "/" : vhost, name, options);
  }

  private static BackupFormat format() {
    return ServiceLoader.load(BackupFormat.class)
        .findFirst()
        .orElseThrow(
            () -> AdminException.failed("this command needs all jars of the distribution"));
  }

  private static List<SavedQueue> read(Path directory) {
    try {
      return format().list(directory);
    } catch (IOException e) {
      throw unreadable(directory, e);
    }
  }

  private static AdminException unreadable(Path directory, IOException cause) {
    return AdminException.failed(
        "cannot read the backup %s: %s"
            .formatted(
                directory, cause.getClass() == IOException.class ? cause.getMessage() : cause));
  }
}
