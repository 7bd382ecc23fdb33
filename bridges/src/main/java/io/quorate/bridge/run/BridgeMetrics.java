package io.quorate.bridge.run;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.Bridges.State;
import io.quorate.raftqueue.api.admin.Bridges.Status;
import io.quorate.raftqueue.system.PlainText;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The metrics of the bridges that run on this node. */
final class BridgeMetrics {

  /** Bridges with series of their own: those with the most messages. */
  private static final int MAX_BRIDGES = 1_000;

  private final MultiGauge shovels;
  private final MultiGauge links;
  private final MultiGauge idle;
  private final MultiGauge pending;
  private final MultiGauge unroutable;

  BridgeMetrics(MeterRegistry registry) {
    shovels = gauge(registry, "rabbitmq.shovel.dynamic", "Shovels on this node by state");
    links = gauge(registry, "rabbitmq.federation.links", "Federation links on this node by state");
    idle =
        gauge(registry, "quorate.bridge.idle.seconds", "Time since a bridge forwarded a message");
    pending = gauge(registry, "quorate.bridge.pending.messages", "Messages that a bridge holds");
    unroutable =
        gauge(
            registry,
            "quorate.bridge.unroutable.messages",
            "Messages for which the exchange of a shovel had no queue");
  }

  private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
    return MultiGauge.builder(name).description(description).register(registry);
  }

  synchronized void show(List<Status> all) {
    showStates(shovels, all, Bridges.SHOVEL);
    showStates(links, all, Bridges.FEDERATION);
    List<Status> shown =
        all.stream()
            .filter(BridgeService::isListed)
            .sorted(Comparator.comparingLong(Status::pending).reversed())
            .limit(MAX_BRIDGES)
            .toList();
    showEach(idle, shown, one -> one.idleMs() / 1_000.0);
    showEach(pending, shown, one -> (double) one.pending());
    showEach(
        unroutable,
        all.stream()
            .filter(one -> one.kind().equals(Bridges.SHOVEL))
            .sorted(Comparator.comparingLong(Status::unroutable).reversed())
            .limit(MAX_BRIDGES)
            .toList(),
        one -> (double) one.unroutable());
  }

  private static void showStates(MultiGauge gauge, List<Status> all, String kind) {
    gauge.register(
        Stream.of(State.values())
            .<MultiGauge.Row<?>>map(
                state ->
                    MultiGauge.Row.of(
                        Tags.of("status", state.name().toLowerCase(Locale.ROOT)),
                        all.stream()
                            .filter(one -> one.kind().equals(kind) && one.state() == state)
                            .count()))
            .toList(),
        true);
  }

  private static void showEach(MultiGauge gauge, List<Status> all, ToDoubleFunction<Status> value) {
    gauge.register(
        all.stream()
            .<MultiGauge.Row<?>>map(
                one ->
                    MultiGauge.Row.of(
                        Tags.of(
                            "kind",
                            one.kind(),
                            "vhost",
                            PlainText.label(one.vhost()),
                            "name",
                            PlainText.label(one.name())),
                        value.applyAsDouble(one)))
            .toList(),
        true);
  }
}
