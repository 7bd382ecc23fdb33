package io.quorate.admin.cli.definitions;

import com.google.protobuf.ByteString;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.Passwords;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.AccessServiceGrpc;
import io.quorate.admin.v1.DeletePermissionsRequest;
import io.quorate.admin.v1.DeletePermissionsResponse;
import io.quorate.admin.v1.DeleteUserRequest;
import io.quorate.admin.v1.ListUsersRequest;
import io.quorate.admin.v1.ListUsersResponse;
import io.quorate.admin.v1.Permissions;
import io.quorate.admin.v1.PutUserRequest;
import io.quorate.admin.v1.PutUserResponse;
import io.quorate.admin.v1.SetPermissionsRequest;
import io.quorate.admin.v1.SetPermissionsResponse;
import io.quorate.admin.v1.TopicPermissions;
import io.quorate.admin.v1.User;
import io.quorate.raftqueue.system.TextFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate user …} */
@Command(name = "user", description = "Users, and what they may do.")
public final class UserCommand extends CommandGroup {

  private static final int RANDOM_BYTES = 16;

  private static final String FORCE = "Also if no administrator who can log in remains.";

  /** Where a password comes from. */
  static final class Password {

    @Option(
        names = "--password-file",
        paramLabel = "FILE",
        description = "The password is the first line of this file.")
    private @Nullable Path file;

    @Option(names = "--ask-password", description = "Ask for the password on the terminal.")
    private boolean asked;

    @Option(
        names = "--password-hash-file",
        paramLabel = "FILE",
        description =
            "The first line of this file is the hash that RabbitMQ exports with its definitions"
                + " (SHA-256).")
    private @Nullable Path hash;
  }

  /** Tags and limits. */
  static final class Properties {

    @Option(
        names = "--tag",
        paramLabel = "TAG",
        description = {
          "administrator, monitoring, policymaker, management, impersonator, or none. Can be"
              + " repeated.",
          "Replaces all tags."
        })
    private List<String> tags = List.of();

    @Option(
        names = "--limit",
        paramLabel = "NAME=NUMBER",
        description = "max-connections or max-channels; -1 removes the limit.")
    private Map<String, Long> limits = Map.of();
  }

  @Command(
      name = "list",
      description = "List the users with their permissions and topic permissions.")
  void list() {
    ListUsersResponse reply =
        root.call(AccessServiceGrpc.getListUsersMethod(), ListUsersRequest.getDefaultInstance());
    root.print(reply, out -> print(reply.getUsersList(), out));
  }

  @Command(
      name = "add",
      description = {
        "Create a user. It may do nothing until it is granted permissions.",
        "Without an option for the password, a random one is made and printed."
      })
  void add(
      @Parameters(paramLabel = "NAME", description = "Name of the user.") String name,
      @ArgGroup(exclusive = true) @Nullable Password password,
      @ArgGroup(exclusive = false) @Nullable Properties properties,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    PutUserRequest.Builder request =
        request(name, password, properties).setCreate(true).setPlan(plan);
    if (password == null && !plan) {
      byte[] random = new byte[RANDOM_BYTES];
      new SecureRandom().nextBytes(random);
      request.setRandomPassword(Base64.getUrlEncoder().withoutPadding().encodeToString(random));
    }
    put(request.build(), "user " + name + " is created");
  }

  @Command(name = "set", description = "Change the password, the tags or the limits of a user.")
  void set(
      @Parameters(paramLabel = "NAME", description = "Name of the user.") String name,
      @ArgGroup(exclusive = true) @Nullable Password password,
      @ArgGroup(exclusive = false) @Nullable Properties properties,
      @Option(names = "--plan", description = Words.PLAN) boolean plan,
      @Option(names = "--force", description = FORCE) boolean force) {
    if (password == null && properties == null) {
      throw invalid("nothing to change: expected a password, --tag or --limit");
    }
    put(
        request(name, password, properties).setPlan(plan).setForce(force).build(),
        "user " + name + " is changed");
  }

  private void put(PutUserRequest request, String done) {
    PutUserResponse reply = root.call(AccessServiceGrpc.getPutUserMethod(), request);
    reply.getWarningsList().forEach(root::printNote);
    root.printLine(reply, done + Words.onlyPlanned(request.getPlan()));
    if (!reply.getRandomPassword().isEmpty() && !root.isJson()) {
      spec.commandLine().getOut().println("Password: " + reply.getRandomPassword());
    }
  }

  private PutUserRequest.Builder request(
      String name, @Nullable Password password, @Nullable Properties properties) {
    PutUserRequest.Builder request = PutUserRequest.newBuilder().setName(name);
    if (properties != null) {
      request.putAllLimits(properties.limits);
      if (!properties.tags.isEmpty()) {
        request
            .getTagsBuilder()
            .addAllValues(properties.tags.stream().filter(tag -> !tag.equals("none")).toList());
      }
    }
    if (password != null && password.hash != null) {
      try {
        request
            .getPasswordHashBuilder()
            .setAlgorithm("sha256")
            .setValue(
                ByteString.copyFrom(Base64.getDecoder().decode(firstLine(password.hash).strip())));
      } catch (IllegalArgumentException e) {
        throw invalid("--password-hash-file: expected base64");
      }
    } else if (password != null) {
      request.setChosenPassword(
          password.file == null
              ? root.ask("New password of " + name + ": ")
              : Passwords.check(
                  firstLine(password.file), password.file.toString(), root::printNote));
    }
    return request;
  }

  private String firstLine(Path file) {
    String line;
    try {
      line = TextFile.read(file).lines().findFirst().orElse("");
    } catch (TextFile.UnreadableException e) {
      throw invalid("cannot read " + e.getMessage());
    }
    if (line.isEmpty()) {
      throw invalid(file + ", line 1: expected the password, got nothing");
    }
    return line;
  }

  @Command(
      name = "delete",
      description = "Delete a user and close its connections. One that does not exist is no error.")
  void delete(
      @Parameters(paramLabel = "NAME", description = "Name of the user.") String name,
      @Mixin Deletion options,
      @Option(names = "--force", description = FORCE) boolean force) {
    DeleteUserRequest.Builder request =
        DeleteUserRequest.newBuilder().setName(name).setForce(force);
    root.delete(
        options,
        AccessServiceGrpc.getDeleteUserMethod(),
        plan -> request.setPlan(plan).build(),
        plan ->
            plan.getMissing()
                ? null
                : "delete user %s with permissions for %s, and close its connections"
                    .formatted(name, Words.count(plan.getVhostsCount(), "vhost")),
        reply -> "user " + name + (reply.getMissing() ? " does not exist" : " is deleted"));
  }

  @Command(
      name = "grant",
      description = {
        "Set what a user may do in a virtual host. Open connections follow at once.",
        "Without options everything is permitted; with some, only what they name."
      })
  void grant(
      @Parameters(paramLabel = "NAME", description = "Name of the user.") String name,
      @Parameters(paramLabel = "VHOST", description = "Virtual host.") String vhost,
      @Option(
              names = "--configure",
              paramLabel = "PATTERN",
              description = "Queues and exchanges to declare and delete: a regular expression.")
          @Nullable String configure,
      @Option(
              names = "--write",
              paramLabel = "PATTERN",
              description = "Exchanges to publish to, and queues to bind.")
          @Nullable String write,
      @Option(
              names = "--read",
              paramLabel = "PATTERN",
              description = "Queues to consume from, and exchanges to bind to.")
          @Nullable String read,
      @Option(
              names = "--topic",
              paramLabel = "EXCHANGE",
              description =
                  "Changes only the routing keys of this topic exchange, by --write and --read.")
          @Nullable String topic,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    if (topic != null && configure != null) {
      throw invalid("expected either --topic or --configure");
    }
    SetPermissionsRequest.Builder request =
        SetPermissionsRequest.newBuilder().setUser(name).setVhost(vhost).setPlan(plan);
    String other = configure == null && write == null && read == null ? ".*" : "";
    if (topic == null) {
      request
          .setConfigure(configure == null ? other : configure)
          .setWrite(write == null ? other : write)
          .setRead(read == null ? other : read);
    } else {
      request.addTopics(
          TopicPermissions.newBuilder()
              .setExchange(topic)
              .setWrite(write == null ? other : write)
              .setRead(read == null ? other : read));
    }
    String granted = topic == null ? "permissions" : "topic permissions for exchange " + topic;
    SetPermissionsResponse reply =
        root.call(AccessServiceGrpc.getSetPermissionsMethod(), request.build());
    root.printLine(
        reply, "user " + name + " has " + granted + " in vhost " + vhost + Words.onlyPlanned(plan));
  }

  @Command(
      name = "revoke",
      description = "Take all permissions for a virtual host, and close the connections to it.")
  void revoke(
      @Parameters(paramLabel = "NAME", description = "Name of the user.") String name,
      @Parameters(paramLabel = "VHOST", description = "Virtual host.") String vhost,
      @Option(
              names = "--topics",
              description = "Only the restrictions of routing keys: all are permitted then.")
          boolean topics,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    DeletePermissionsRequest request =
        DeletePermissionsRequest.newBuilder()
            .setUser(name)
            .setVhost(vhost)
            .setOnlyTopics(topics)
            .setPlan(plan)
            .build();
    DeletePermissionsResponse reply =
        root.call(AccessServiceGrpc.getDeletePermissionsMethod(), request);
    String revoked = "permissions of user " + name + " in vhost " + vhost + " are revoked";
    root.printLine(reply, (topics ? "topic " : "") + revoked + Words.onlyPlanned(plan));
  }

  private record Grant(User user, Permissions permissions) {}

  private record TopicGrant(User user, String vhost, TopicPermissions topic) {}

  private static void print(List<User> users, PrintWriter out) {
    List<Grant> grants = new ArrayList<>();
    for (User user : users) {
      if (user.getPermissionsCount() == 0) {
        grants.add(new Grant(user, Permissions.getDefaultInstance()));
      }
      user.getPermissionsList().forEach(granted -> grants.add(new Grant(user, granted)));
    }
    new Table<>(grants)
        .left("NAME", row -> row.user().getName())
        .left("TAGS", row -> String.join(" ", row.user().getTagsList()))
        .left("VHOST", row -> row.permissions().getVhost())
        .left("CONFIGURE", row -> row.permissions().getConfigure())
        .left("WRITE", row -> row.permissions().getWrite())
        .left("READ", row -> row.permissions().getRead())
        .left("LIMITS", row -> limits(row.user().getLimitsMap()))
        .print(out);
    printTopics(users, out);
  }

  /** Includes the topic permissions in virtual hosts in which a user has no other permissions. */
  private static void printTopics(List<User> users, PrintWriter out) {
    List<TopicGrant> grants = new ArrayList<>();
    for (User user : users) {
      List<Permissions> vhosts = new ArrayList<>(user.getPermissionsList());
      vhosts.addAll(user.getDormantPermissionsList());
      for (Permissions granted : vhosts) {
        for (TopicPermissions topic : granted.getTopicsList()) {
          grants.add(new TopicGrant(user, granted.getVhost(), topic));
        }
      }
    }
    if (!grants.isEmpty()) {
      out.printf("%nTopic permissions:%n");
      new Table<>(grants)
          .left("NAME", row -> row.user().getName())
          .left("VHOST", TopicGrant::vhost)
          .left("EXCHANGE", row -> row.topic().getExchange())
          .left("WRITE", row -> row.topic().getWrite())
          .left("READ", row -> row.topic().getRead())
          .print(out);
    }
  }

  static String limits(Map<String, Long> limits) {
    return new TreeMap<>(limits)
        .entrySet().stream()
            .map(limit -> limit.getKey() + "=" + limit.getValue())
            .collect(Collectors.joining(" "));
  }
}
