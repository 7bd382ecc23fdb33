package io.quorate.bridge.federation;

import com.rabbitmq.client.Connection;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.federation.Trail.Place;
import java.io.IOException;
import java.util.Map;

/** How the messages of an {@link ExchangeLink} reach its exchange, also after its removal. */
abstract class Forwarding implements Hooks {

  private final ExchangeLink link;
  private volatile Place there;
  private String uri;

  Forwarding(ExchangeLink link) {
    this.link = link;
    this.there = new Place(link.cluster(), link.upstream().vhost());
    this.uri = link.upstream().givenUris().get(0).toString();
  }

  @Override
  public void prepare(Connection connection) throws IOException {
    there = new Place(new Declarer(connection).clusterName(), link.upstream().vhost());
  }

  @Override
  public boolean keepsSource() {
    return true;
  }

  @Override
  public void onOpen(String sourceUri, String destinationUri) {
    uri = link.upstream().shown(sourceUri);
  }

  @Override
  public Map<String, String> details() {
    String problem = problem();
    return problem.isEmpty() ? Map.of("uri", uri) : Map.of("uri", uri, "error", problem);
  }

  @Override
  public boolean rewrite(Parcel parcel) {
    if (!Trail.mayEnter(parcel.properties().headers(), link.here(), link.upstream().maxHops())) {
      return false;
    }
    if (!link.upstream().trustsUserId()) {
      parcel.removeUserId();
    }
    String exchange = link.exchange().name();
    parcel.editHeaders(
        headers -> Trail.passExchange(headers, uri, exchange, parcel.isRedelivered(), there));
    return true;
  }
}
