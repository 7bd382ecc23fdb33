package io.quorate.node.config.rabbitmq;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** What RabbitMQ's keys for the first user and for loopback users mean here. */
final class RabbitMqUsers {

  private static final String GUEST = "guest";
  private static final String LOOPBACK = "loopback_users";

  private static final String BITNAMI_PASSWORD = RabbitMqFiles.BITNAMI + "password";

  private RabbitMqUsers() {}

  /**
   * @param createsUser false if the users come from the definitions alone
   */
  static void translate(Translation to, boolean createsUser, boolean isContainer) {
    Optional<Entry> password = to.take("default_pass", BITNAMI_PASSWORD);
    Optional<Entry> ofBitnami = password.filter(one -> one.key().equals(BITNAMI_PASSWORD));
    // Bitnami's user is "user". The password guest is from an application that shares the
    // variables.
    Optional<Entry> user =
        to.take("default_user", RabbitMqFiles.BITNAMI + "username")
            .or(
                () ->
                    ofBitnami
                        .filter(one -> !one.is(GUEST))
                        .map(one -> new Entry(one.key(), "user", one.source())));
    boolean isOfOther = ofBitnami.isPresent() && user.filter(one -> !one.is(GUEST)).isPresent();
    List<Entry> loopback = to.takeAll(LOOPBACK);
    refuseEncrypted(to);
    // All clients of a container are on other machines, so a user with a password is for them.
    boolean opensGuest =
        password.isPresent()
            && !isOfOther
            && (isContainer || password.get().source().startsWith("environment"));
    Set<String> restricted = restrictedUsers(to, loopback, opensGuest);
    Optional<Entry> cause =
        loopback.stream().findFirst().or(() -> password.filter(one -> opensGuest));
    for (String setting : List.of("amqp.loopback-users", "admin.loopback-users")) {
      cause.ifPresent(entry -> to.set(setting, String.join(",", restricted), entry));
    }

    user.ifPresent(entry -> to.set("default.user", entry.value(), entry));
    to.copy("default.vhost", "default_vhost", RabbitMqFiles.BITNAMI + "vhost");
    if (!createsUser) {
      password.ifPresent(
          entry -> to.warn(entry, "creates no user beside load_definitions, as in RabbitMQ"));
      return;
    }
    if (password.isPresent()) {
      to.set("default.password", password.get().value(), password.get());
    } else if (!restricted.contains(GUEST)) {
      // Whoever lets guest in from other machines expects RabbitMQ's default password.
      cause.ifPresent(entry -> to.set("default.password", GUEST, entry));
    }
    to.takeAll("default_permissions").stream()
        .filter(permission -> !permission.is(".*"))
        .forEach(permission -> refuseNarrowerUser(to, permission));
    to.takeAll("default_user_tags").stream()
        .filter(tag -> tag.is("none") || (tag.name().equals("administrator") && !tag.is("true")))
        .forEach(tag -> refuseNarrowerUser(to, tag));
    List<Entry> tags =
        to.takeAll("default_user_tags").stream().filter(tag -> tag.is("true")).toList();
    boolean isAdministrator = tags.stream().anyMatch(tag -> tag.name().equals("administrator"));
    tags.stream()
        .filter(
            tag ->
                !isAdministrator
                    || !tag.name().matches("administrator|management|monitoring|policymaker"))
        .forEach(
            tag ->
                to.warn(
                    tag,
                    "has no effect here: the first user has the tag administrator, and no other"));
  }

  /** The cipher text would become the password, or guest's usual one would stay. */
  private static void refuseEncrypted(Translation to) {
    to.takeAll("default_pass").stream()
        .filter(one -> !one.key().equals("default_pass") || one.value().startsWith("encrypted:"))
        .findFirst()
        .ifPresent(one -> to.refuse(one, "expected the password as plain text"));
  }

  private static Set<String> restrictedUsers(
      Translation to, List<Entry> loopback, boolean opensGuest) {
    Set<String> restricted = new TreeSet<>(opensGuest ? Set.of() : Set.of(GUEST));
    for (Entry entry : loopback) {
      boolean isList = entry.key().equals(LOOPBACK);
      String user = isList ? GUEST : entry.key().substring(LOOPBACK.length() + 1);
      if (entry.is(isList ? "none" : "false")) {
        restricted.remove(user);
      } else if (entry.is("true") && !isList) {
        restricted.add(user);
      } else if (isList) {
        to.problem("%s: %s: expected none".formatted(entry.source(), entry.key()));
      } else {
        restricted.remove(user);
        to.warn(entry, "is not true, so the user may connect from other machines, as in RabbitMQ");
      }
    }
    return restricted;
  }

  private static void refuseNarrowerUser(Translation to, Entry entry) {
    to.refuse(
        entry,
        "the first user is an administrator with all permissions. Define the user in a"
            + " definitions file instead");
  }
}
