package io.quorate.chaos.differential;

import java.net.URI;
import java.util.stream.Stream;

/** Where a broker with the user {@code guest} listens. */
record Broker(String host, int amqpPort, URI api, int streamPort, int stompPort) {

  /** A broker with one port for all protocols. */
  Broker(String host, int port, URI api) {
    this(host, port, api, port, port);
  }

  /**
   * A broker on this machine, from its ports for AMQP and HTTP, and if it has them for streams and
   * STOMP, such as {@code 5672,15672,5552,61613}.
   */
  static Broker local(String ports) {
    int[] all = Stream.of(ports.split(",")).mapToInt(Integer::parseInt).toArray();
    URI api = URI.create("http://127.0.0.1:" + all[1]);
    return all.length == 2
        ? new Broker("127.0.0.1", all[0], api)
        : new Broker("127.0.0.1", all[0], api, all[2], all[3]);
  }
}
