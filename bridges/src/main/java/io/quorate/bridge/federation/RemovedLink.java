package io.quorate.bridge.federation;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * An {@link ExchangeLink} of which only the note is left. It stays in the plan until its {@link
 * Draining} has deleted the note.
 */
record RemovedLink(ExchangeLink link, LinkNote note) implements Hooks.Factory {

  /**
   * It keeps the key of its link, after which the transit queue is named, so each message still
   * arrives once.
   *
   * @param taken has that key if the upstream has got another address
   */
  BridgeSpec toSpec(Set<BridgeSpec.Key> taken) {
    BridgeSpec former = link.toSpec();
    BridgeSpec.Key key = former.key();
    From from = former.source();
    Map<String, String> details = new HashMap<>(former.details());
    boolean isTaken = taken.contains(key);
    if (isTaken) {
      String id = note.stored().name().substring(0, 8);
      key = new BridgeSpec.Key(key.kind(), key.vhost(), key.name() + " (" + id + ")");
      details.put("id", id);
    }
    return new BridgeSpec(
        key,
        new From(from.uris(), from.user(), from.queue(), null, null, Map.of(), ""),
        former.destination(),
        isTaken ? link.upstream().options() : former.options(),
        this,
        details);
  }

  @Override
  public Hooks create(Context context, BridgeSpec spec) {
    return new Draining(context, link, note);
  }
}
