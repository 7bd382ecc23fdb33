package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A definition of a file.
 *
 * @param name for texts, such as {@code queue 'orders' in vhost '/'}
 * @param change creates or replaces it
 * @param line of the file at which it begins; 0 if it has no single place
 */
record Definition(Kind kind, String name, CatalogChange change, int line) {

  /**
   * Kinds in the order in which they are created: a definition refers to earlier ones. Clients can
   * log in when everything else is there.
   */
  enum Kind {
    VHOSTS,
    POLICIES,
    EXCHANGES,
    QUEUES,
    BINDINGS,
    USERS,
    /** Shovels and upstreams, which begin to use all the others at once. */
    PARAMETERS
  }

  /** A queue or an exchange. */
  record Resource(String vhost, boolean isQueue, String name) {}

  /**
   * The order of an import. Policies come in the order in which they are tried: a lower one must
   * not apply to a queue for a moment, and drop its messages.
   */
  static final Comparator<Definition> ORDER =
      Comparator.comparing(Definition::kind)
          .thenComparing(Definition::policy, Comparator.nullsFirst(PolicyDefinition.ORDER));

  /** A refusal with its line. In an export or a request, which are one line, that says nothing. */
  static String withLine(String text, int line) {
    return line > 1 ? "%s (line %d)".formatted(text, line) : text;
  }

  /** Null if it is no policy. */
  @Nullable PolicyDefinition policy() {
    return change instanceof CatalogChange.PutPolicy c ? c.policy() : null;
  }

  /** Null if it is no queue and no exchange. */
  @Nullable Resource declared() {
    if (change instanceof CatalogChange.DeclareQueue c) {
      return new Resource(c.vhost(), true, c.name());
    }
    return change instanceof CatalogChange.DeclareExchange c
        ? new Resource(c.exchange().vhost(), false, c.exchange().name())
        : null;
  }
}
