package io.quorate.admin.service.map;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.service.NodeReports;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.Flow;
import io.quorate.raftqueue.api.stats.Hop;
import io.quorate.raftqueue.api.stats.TrafficByClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What one node has counted on the ways of a map. Nodes send it to each other, so no component may
 * be renamed.
 *
 * @param hops those between exchanges, and those into the queues of the map
 * @param ofBroker all that dead letters and bridges send, and all that bridges consume
 */
record LocalRates(List<HopRate> hops, List<Flow> ofBroker) {

  record HopRate(Hop hop, double perSecond) {}

  static final NodeReports.Kind<LocalRates> KIND =
      new NodeReports.Kind<>("map-rates", TypeToken.get(LocalRates.class));

  private static final String VHOST = "vhost";
  private static final String QUEUE_IDS = "queues";

  /** Each list has only so many of the busiest, which is more than the ways of a full map. */
  private static final int MAX_RATES = 2_000;

  static Map<String, String> request(String vhost, List<QueueDefinition> queues) {
    String ids =
        Stream.concat(Stream.of(Flow.ANY_QUEUE), queues.stream().map(queue -> queue.ref().id()))
            .map(String::valueOf)
            .collect(Collectors.joining(","));
    return Map.of(VHOST, vhost, QUEUE_IDS, ids);
  }

  static LocalRates read(Broker broker, Map<String, String> request) {
    String vhost = request.getOrDefault(VHOST, "");
    long vhostId = Client.idOf(broker.catalog(), vhost);
    Set<Long> queueIds =
        Stream.ofNullable(request.get(QUEUE_IDS))
            .flatMap(ids -> Stream.of(ids.split(",")))
            .map(Long::valueOf)
            .collect(Collectors.toSet());
    Predicate<Client> isHere = one -> one.vhost().equals(vhost) && one.vhostId() == vhostId;
    TrafficByClient clients = broker.messageCounts().clients();
    long nanoTime = System.nanoTime();
    List<Flow> flows = new ArrayList<>();
    clients.readFlows(
        isHere.and(one -> !one.isApplication()),
        (exchange, queueId) -> exchange == null || queueId == Flow.ANY_QUEUE,
        nanoTime,
        flows::add);
    return new LocalRates(
        clients.readHops(isHere, nanoTime).entrySet().stream()
            .filter(one -> queueIds.contains(one.getKey().queueId()))
            .map(one -> new HopRate(one.getKey(), one.getValue()))
            .sorted(Comparator.comparingDouble(HopRate::perSecond).reversed())
            .limit(MAX_RATES)
            .toList(),
        flows.stream()
            .filter(flow -> flow.perSecond() > 0)
            .sorted(Comparator.comparingDouble(Flow::perSecond).reversed())
            .limit(MAX_RATES)
            .toList());
  }
}
