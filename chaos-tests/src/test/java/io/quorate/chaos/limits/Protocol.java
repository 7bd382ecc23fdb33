package io.quorate.chaos.limits;

import java.io.IOException;
import java.util.List;

/** A way to reach a node. */
record Protocol<C extends Client>(String name, Connector<C> connector) {
  interface Connector<C> {
    /** The client has not logged in yet. */
    C connect(Site site) throws IOException;
  }

  static final Protocol<Amqp091Client> AMQP_091 = new Protocol<>("amqp", Amqp091Client::new);
  static final Protocol<Amqp10Client> AMQP_10 = new Protocol<>("amqp10", Amqp10Client::new);
  static final Protocol<MqttClient> MQTT_5 = new Protocol<>("mqtt", MqttClient::new);
  static final Protocol<StompClient> STOMP_12 = new Protocol<>("stomp", StompClient::new);
  static final Protocol<StreamClient> STREAMS = new Protocol<>("stream", StreamClient::new);
  static final Protocol<HttpApiClient> HTTP_API = new Protocol<>("http", HttpApiClient::new);
  static final Protocol<GrpcApiClient> GRPC_API = new Protocol<>("grpc", GrpcApiClient::new);

  static final List<Protocol<? extends MessagingClient>> MESSAGING =
      List.of(AMQP_091, AMQP_10, MQTT_5, STOMP_12, STREAMS);
  static final List<Protocol<? extends MessagingClient>> QUEUEING =
      List.of(AMQP_091, AMQP_10, MQTT_5, STOMP_12);
  static final List<Protocol<? extends TransactedClient>> TRANSACTED =
      List.of(AMQP_091, AMQP_10, STOMP_12);
  static final List<Protocol<? extends ApiClient>> APIS = List.of(HTTP_API, GRPC_API);

  /** Connects and logs in. */
  C open(Site site) throws IOException {
    C client = connector.connect(site);
    try {
      client.logIn();
      return client;
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }
}
