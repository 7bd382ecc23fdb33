package io.quorate.admin.cli.rabbitmq;

import static io.quorate.admin.cli.rabbitmq.NodeApi.path;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import io.quorate.admin.cli.command.Passwords;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of a command.
 *
 * @param passwords reads one from the terminal or the standard input; null at its end
 */
record Invocation(
    ParsedLine line, NodeApi api, Printer printer, Supplier<@Nullable String> passwords) {

  /** The arguments count from 1. */
  String argument(int number) {
    return line.words().get(number);
  }

  List<String> argumentsFrom(int number) {
    return line.words().subList(number, line.words().size());
  }

  JsonElement json(int number) {
    try {
      JsonElement value =
          new GsonBuilder()
              .setStrictness(Strictness.STRICT)
              .create()
              .fromJson(argument(number), JsonElement.class);
      if (value != null) {
        return value;
      }
    } catch (JsonParseException e) {
      // refused below, without the text, which may have a password
    }
    throw new CommandFailure(
        CommandFailure.UNAVAILABLE, "argument " + number + " is invalid: expected JSON");
  }

  /** The second argument, or else a line of the input. */
  String password() {
    if (!argumentsFrom(2).isEmpty()) {
      return argument(2);
    }
    String password = passwords.get();
    if (password == null) {
      throw new CommandFailure(
          CommandFailure.DATA, "expected a password as an argument or in the standard input");
    }
    return Passwords.check(password, "the standard input", printer::warn);
  }

  /** The virtual host of the option {@code -p}, which has to exist. */
  String vhost() {
    return vhost(CommandFailure.DATA);
  }

  /** RabbitMQ's exit code for a missing virtual host depends on the command. */
  String vhost(int exitCode) {
    return requireVhost(line.option("--vhost", "/"), exitCode);
  }

  String requireVhost(String name) {
    return requireVhost(name, CommandFailure.DATA);
  }

  private String requireVhost(String name, int exitCode) {
    if (!hasVhost(name)) {
      throw new CommandFailure(exitCode, "Virtual host '" + name + "' does not exist");
    }
    return name;
  }

  boolean hasVhost(String name) {
    return api.exists(path("vhosts", name) + "?columns=name");
  }

  /** The user of the first argument, who has to exist. */
  String user() {
    return requireUser(argument(1));
  }

  String requireUser(String name) {
    if (!api.exists(path("user-limits", name))) {
      throw new CommandFailure(CommandFailure.NO_USER, "User \"" + name + "\" does not exist");
    }
    return name;
  }

  /** Prints what the command is about to do, with the name of its object in quotation marks. */
  void announce(String action, String name) {
    printer.announce(action + " \"" + name + "\"");
  }
}
