package io.quorate.admin.cli.flow;

import io.quorate.admin.cli.command.Subcommand;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.GetMapRequest;
import io.quorate.admin.v1.GetMapResponse;
import io.quorate.admin.v1.GetMapResponse.Place;
import io.quorate.admin.v1.GetMapResponse.Route;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code quorate map} */
@Command(
    name = "map",
    description =
        "Show how messages flow from publishers to consumers, with the current rate of each route.",
    footer = {"  quorate map", "  quorate map --queue orders"})
public final class MapCommand extends Subcommand {

  static final class Centre {
    @Option(
        names = "--queue",
        paramLabel = "NAME",
        description = "Only what leads to this queue, and where it leads.")
    private @Nullable String queue;

    @Option(
        names = "--exchange",
        paramLabel = "NAME",
        description = "The same for an exchange; '' for the default exchange.")
    private @Nullable String exchange;
  }

  @Mixin private VhostOption vhost = new VhostOption();
  @ArgGroup private Centre centre = new Centre();

  @Override
  public void run() {
    GetMapRequest.Builder request = GetMapRequest.newBuilder().setVhost(vhost.name);
    if (centre.queue != null) {
      request.setQueue(centre.queue);
    } else if (centre.exchange != null) {
      request.setExchange(centre.exchange);
    }
    GetMapResponse reply = root.call(DiagnosisServiceGrpc.getGetMapMethod(), request.build());
    root.print(reply, out -> print(reply, out));
  }

  private static void print(GetMapResponse map, PrintWriter out) {
    Map<String, String> names =
        map.getPlacesList().stream().collect(Collectors.toMap(Place::getId, MapCommand::nameOf));
    Comparator<Route> busiestFirst =
        Comparator.comparingDouble(Route::getPerSecond)
            .reversed()
            .thenComparing(Route::getFrom)
            .thenComparing(Route::getTo);
    new Table<>(map.getRoutesList().stream().sorted(busiestFirst).toList())
        .left("FROM", route -> names.getOrDefault(route.getFrom(), ""))
        .left("TO", route -> names.getOrDefault(route.getTo(), ""))
        .left("BY", route -> route.getKind().replace('_', ' '))
        .right(
            "PER SECOND",
            route ->
                route.hasPerSecond()
                    ? String.format(Locale.ROOT, "%.1f", route.getPerSecond())
                    : "-")
        .left("KEYS", MapCommand::keysOf)
        .print(out);
    if (map.getHiddenPlaces() > 0) {
      out.println("Exchanges, queues and bridges that are left out: " + map.getHiddenPlaces());
    }
  }

  private static String nameOf(Place place) {
    if (place.getKind().equals("exchange")) {
      return "exchange " + ExchangeCommand.nameOf(place.getName());
    }
    return place.getName().isEmpty()
        ? "other " + place.getKind() + "s"
        : place.getKind() + " " + place.getName();
  }

  private static String keysOf(Route route) {
    int more = route.getKeyCount() - route.getKeysCount();
    return String.join(", ", route.getKeysList()) + (more > 0 ? " and " + more + " more" : "");
  }
}
