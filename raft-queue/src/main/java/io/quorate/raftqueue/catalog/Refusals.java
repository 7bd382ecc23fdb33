package io.quorate.raftqueue.catalog;

import static io.quorate.raftqueue.api.failure.RefusedException.Reason.ACCESS_REFUSED;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.COMMAND_INVALID;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.NOT_FOUND;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.PRECONDITION_FAILED;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.PROTECTED;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.RESOURCE_LOCKED;

import io.quorate.raftqueue.catalog.CommandResult.Refused;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The texts of refusals. They are those of RabbitMQ, which users and their tools know. */
final class Refusals {

  /** Names and routing keys are AMQP short strings. */
  static final int MAX_NAME_BYTES = 255;

  private Refusals() {}

  static Refused noVhost(String vhost) {
    return new Refused(NOT_FOUND, "no vhost '" + vhost + "'");
  }

  static Refused noQueue(String vhost, String name) {
    return new Refused(NOT_FOUND, "no " + queue(vhost, name));
  }

  static Refused noExchange(String vhost, String name) {
    return new Refused(NOT_FOUND, "no " + exchange(vhost, name));
  }

  static Refused locked(String vhost, String name) {
    return new Refused(
        RESOURCE_LOCKED,
        "cannot obtain exclusive access to locked "
            + queue(vhost, name)
            + ". It could be originally declared on another connection or the exclusive property"
            + " value does not match that of the original declaration.");
  }

  static Refused defaultExchange() {
    return new Refused(ACCESS_REFUSED, "operation not permitted on the default exchange");
  }

  static Refused unknownExchangeType(String type) {
    return new Refused(COMMAND_INVALID, "unknown exchange type '" + type + "'");
  }

  static Refused reservedExchange(String name) {
    return new Refused(
        ACCESS_REFUSED, "exchange name '" + name + "' contains reserved prefix 'amq.*'");
  }

  static Refused systemExchange(String vhost, String name) {
    return new Refused(
        ACCESS_REFUSED, "deletion of system " + exchange(vhost, name) + " not allowed");
  }

  static Refused inUse(String vhost, String name) {
    return precondition(exchange(vhost, name) + " in use");
  }

  static Refused tooManyQueues(String vhost, String queue, long limit) {
    return precondition(
        "cannot declare queue '%s': queue limit in vhost '%s' (%d) is reached"
            .formatted(queue, vhost, limit));
  }

  /** A change was made from an older definition of a user or a virtual host. */
  static Refused changed(String kind, String name) {
    return precondition(kind + " '" + name + "' exists, or was changed meanwhile; try again");
  }

  static Refused needsLevel2() {
    return precondition(
        "this change needs feature level 2, and the cluster has level 1: upgrade all nodes, then run quorate cluster upgrade");
  }

  static Refused protectedVhost(String vhost) {
    return new Refused(PROTECTED, "vhost '" + vhost + "' is protected from deletion");
  }

  static Refused precondition(String text) {
    return new Refused(PRECONDITION_FAILED, text);
  }

  /** Refuses a name that is empty or too long. */
  static @Nullable Refused checkName(String kind, String name) {
    if (name.isEmpty()) {
      return precondition(kind + " name must not be empty");
    }
    return tooLong(name)
        ? precondition(kind + " name is longer than " + MAX_NAME_BYTES + " bytes")
        : null;
  }

  static @Nullable Refused checkRoutingKey(String key) {
    return tooLong(key)
        ? precondition("routing key is longer than " + MAX_NAME_BYTES + " bytes")
        : null;
  }

  static String queue(String vhost, String name) {
    return "queue '" + name + "' in vhost '" + vhost + "'";
  }

  static String exchange(String vhost, String name) {
    return "exchange '" + name + "' in vhost '" + vhost + "'";
  }

  private static boolean tooLong(String text) {
    // A char takes at most three bytes; a pair of surrogates takes four.
    return text.length() * 3 > MAX_NAME_BYTES
        && text.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES;
  }
}
