package io.quorate.admin.cli.backup;

import static io.quorate.admin.cli.text.Words.count;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.quorate.admin.cli.backup.BackupFormat.SavedQueue;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.Uploads;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.BackupProgress;
import io.quorate.admin.v1.BackupUpload;
import io.quorate.admin.v1.TrashServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate backup …} */
@Command(
    name = "backup",
    description = "Single queues of a backup that 'quorate cluster backup' has made.")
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
        "Restore one queue of a backup into the running cluster: each message once and in order.",
        "",
        "A deleted queue returns with its arguments and bindings. Repeating the command is safe:"
            + " it goes on where it has ended."
      })
  void restore(
      @Parameters(index = "0", paramLabel = "DIR", description = DIRECTORY) Path directory,
      @Parameters(
              index = "1",
              paramLabel = "QUEUE",
              description = "Name of the queue in the backup.")
          String name,
      @Mixin VhostOption vhost,
      @Option(
              names = "--to",
              paramLabel = "QUEUE",
              defaultValue = "",
              description = TrashCommand.TO)
          String to) {
    SavedQueue queue =
        read(directory).stream()
            .filter(one -> one.vhost().equals(vhost.name) && one.name().equals(name))
            .findAny()
            .orElseThrow(
                () ->
                    AdminException.failed(
                        "the backup has no queue '%s' in vhost '%s'; see 'quorate backup list'"
                            .formatted(name, vhost.name)));
    try (AdminClient client = root.connect()) {
      BackupProgress done = send(client, queue, to);
      root.print(
          done,
          out ->
              TrashText.printAccount(
                  queue.messages(),
                  queue.messages(),
                  queue.messages() - done.getMessages(),
                  done.getTarget(),
                  done.getDefinitions(),
                  out));
    } catch (IOException e) {
      throw unreadable(directory, e);
    }
  }

  /** Returns the sum of all calls. */
  private BackupProgress send(AdminClient client, SavedQueue queue, String to) throws IOException {
    BackupFormat.Contents contents = queue.opener().open();
    BackupProgress.Builder sum =
        upload(
            client,
            TrashServiceGrpc.getRestoreQueueMethod(),
            contents.queue().toBuilder().setTo(to).build())
            .toBuilder();
    boolean isFirst = sum.getPosition() == 0;
    RestoreWait wait = new RestoreWait(root, queue.messages());
    ByteString data;
    while (!(data = contents.messagesAfter(sum.getPosition())).isEmpty()) {
      BackupUpload part =
          contents.queue().toBuilder().setTargetId(sum.getTargetId()).setData(data).build();
      try {
        BackupProgress step =
            wait.persist(() -> upload(client, TrashServiceGrpc.getRestoreMessagesMethod(), part));
        sum.setPosition(step.getPosition()).setMessages(sum.getMessages() + step.getMessages());
      } catch (AdminException e) {
        throw e.withHint(
            "the command has restored %s, and goes on if it is repeated"
                .formatted(count(sum.getMessages(), "message")));
      }
      wait.onProgress(sum.getMessages());
    }
    // The reply to a part can be lost with its node, and the repetition counts none.
    return (isFirst ? sum.setMessages(queue.messages()) : sum).build();
  }

  private static BackupProgress upload(
      AdminClient client,
      MethodDescriptor<BackupUpload, BackupProgress> method,
      BackupUpload whole) {
    return client.stream(
        (channel, ms) -> {
          BlockingClientCall<BackupUpload, BackupProgress> call =
              ClientCalls.blockingClientStreamingCall(
                  channel,
                  method,
                  CallOptions.DEFAULT.withDeadlineAfter(ms, TimeUnit.MILLISECONDS));
          Uploads.send(
              call,
              whole.getData(),
              piece -> BackupUpload.newBuilder().setData(piece).build(),
              whole.toBuilder().clearData().build());
          return Objects.requireNonNull(AdminClient.read(call, ms));
        });
  }

  private static List<SavedQueue> read(Path directory) {
    BackupFormat format =
        ServiceLoader.load(BackupFormat.class)
            .findFirst()
            .orElseThrow(
                () -> AdminException.failed("this command needs all jars of the distribution"));
    try {
      return format.list(directory);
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
