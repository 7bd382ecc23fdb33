package io.quorate.admin.cli.rabbitmq;

import static io.quorate.admin.cli.rabbitmq.NodeApi.path;

import com.google.gson.JsonObject;
import io.quorate.admin.Credentials;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Users and their permissions. */
final class UserCommands {

  private static final String USERS = "quorate/v1/users";
  private static final String PERMISSIONS = "permissions";
  private static final String TOPICS = "topic-permissions";

  private UserCommands() {}

  static void addTo(Map<String, Consumer<Invocation>> all) {
    all.put("add_user NAME [PASSWORD] [--pre-hashed-password]", UserCommands::add);
    all.put("delete_user NAME", UserCommands::delete);
    all.put("authenticate_user NAME [PASSWORD]", UserCommands::authenticate);
    all.put(
        "change_password NAME [PASSWORD]",
        call -> change(call, "Changing", "password", call.password()));
    all.put("clear_password NAME", call -> change(call, "Clearing", "password", ""));
    all.put(
        "set_user_tags NAME [TAG...]",
        call -> change(call, "Setting", "tags", String.join(",", call.argumentsFrom(2))));
    all.put("list_users", UserCommands::list);
    all.put(
        "set_permissions NAME CONFIGURE WRITE READ [--vhost]", call -> grant(call, PERMISSIONS));
    all.put(
        "set_topic_permissions NAME EXCHANGE WRITE READ [--vhost]", call -> grant(call, TOPICS));
    all.put("set_permissions_globally NAME CONFIGURE WRITE READ", UserCommands::grantEverywhere);
    all.put("clear_permissions NAME [--vhost]", call -> revoke(call, PERMISSIONS));
    all.put("clear_topic_permissions NAME [EXCHANGE] [--vhost]", call -> revoke(call, TOPICS));
    all.put("list_permissions [--vhost]", call -> listOfVhost(call, PERMISSIONS));
    all.put("list_topic_permissions [--vhost]", call -> listOfVhost(call, TOPICS));
    all.put("list_user_permissions NAME", call -> listOfUser(call, PERMISSIONS));
    all.put("list_user_topic_permissions NAME", call -> listOfUser(call, TOPICS));
  }

  private static void add(Invocation call) {
    call.announce("Adding user", call.argument(1));
    String field = call.line().has("--pre-hashed-password") ? "password_hash" : "password";
    call.api()
        .send("POST", path(USERS, call.argument(1)), Map.of(field, call.password()))
        .require();
  }

  private static void delete(Invocation call) {
    call.announce("Deleting user", call.argument(1));
    if (!call.api().delete(path("users", call.argument(1)))) {
      call.printer().warn("the user does not exist");
    }
  }

  private static void change(Invocation call, String verb, String field, Object value) {
    call.announce(verb + " " + field + " for user", call.argument(1));
    call.api().put(path(USERS, call.user()), Map.of(field, value));
  }

  private static void authenticate(Invocation call) {
    String name = call.argument(1);
    call.announce("Authenticating user", name);
    if (name.contains(":")) {
      throw CommandFailure.usage(
          "a name with a colon cannot be checked here; log in with an AMQP client");
    }
    String login =
        Base64.getEncoder()
            .encodeToString((name + ":" + call.password()).getBytes(StandardCharsets.UTF_8));
    NodeApi.Response response = call.api().sendAs(Credentials.BASIC + login, "GET", "whoami", null);
    if (response.status() != 401) {
      response.require();
    } else if (!response.text("error").equals("not_authorised")) { // that one lacks only a tag
      throw new CommandFailure(CommandFailure.DATA, "failed to authenticate user \"" + name + "\"");
    }
    call.printer().println(call.printer().isJson() ? "{\"message\":\"Success\"}" : "Success");
  }

  private static void list(Invocation call) {
    call.printer().announce("Listing users");
    List<JsonObject> users = call.api().list("users");
    users.forEach(user -> user.add("user", user.get("name")));
    call.printer().table(users, "user tags");
  }

  /** The field that comes before write and read. */
  private static String firstField(String kind) {
    return kind.equals(TOPICS) ? "exchange" : "configure";
  }

  private static Map<String, String> patterns(Invocation call, String kind) {
    return Map.of(
        firstField(kind), call.argument(2), "write", call.argument(3), "read", call.argument(4));
  }

  private static void grant(Invocation call, String kind) {
    call.announce("Setting " + kind.replace('-', ' ') + " for user", call.argument(1));
    call.api()
        .put(path(kind, call.vhost(CommandFailure.UNAVAILABLE), call.user()), patterns(call, kind));
  }

  private static void grantEverywhere(Invocation call) {
    String user = call.user();
    call.announce("Setting permissions in all virtual hosts for user", user);
    for (JsonObject vhost : call.api().list("vhosts?columns=name")) {
      call.api()
          .put(
              path(PERMISSIONS, vhost.get("name").getAsString(), user),
              patterns(call, PERMISSIONS));
    }
  }

  private static void revoke(Invocation call, String kind) {
    call.announce("Clearing " + kind.replace('-', ' ') + " for user", call.argument(1));
    String all = path(kind, call.vhost(CommandFailure.UNAVAILABLE), call.user());
    call.api().delete(path(all, call.argumentsFrom(2).toArray(String[]::new)));
  }

  private static void listOfVhost(Invocation call, String kind) {
    String vhost = call.vhost();
    call.announce("Listing " + kind.replace('-', ' ') + " for vhost", vhost);
    call.printer()
        .table(
            call.api().list(path("vhosts", vhost, kind)),
            "user " + firstField(kind) + " write read");
  }

  private static void listOfUser(Invocation call, String kind) {
    String user = call.user();
    call.announce("Listing " + kind.replace('-', ' ') + " for user", user);
    call.printer()
        .table(
            call.api().list(path("users", user, kind)),
            "vhost " + firstField(kind) + " write read",
            /* hasHeader= */ !kind.equals(TOPICS) || call.line().has("--table-headers"));
  }
}
