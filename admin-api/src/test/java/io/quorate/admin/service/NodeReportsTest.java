package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.quorate.admin.Json;
import java.io.StringReader;
import org.junit.jupiter.api.Test;

/** In a mixed cluster the nodes of release 0.1.0 send and expect the fields of these samples. */
class NodeReportsTest {

  private static void assertUnchanged(NodeReports.Kind<?> kind, String name, String sample) {
    assertThat(kind.name()).isEqualTo(name);
    assertThat(Json.of(Json.read(new StringReader(sample), kind.type())))
        .hasToString(JsonParser.parseString(sample).toString());
  }

  @Test
  void connectionsKeepTheirFieldsAndTheValuesOfTheirTables() {
    assertUnchanged(
        NodeReports.CONNECTIONS,
        "connections",
        """
        [{"name":"a -> b","node":"quorate-1@h","user":"u","vhost":"/","state":"running","type":"network",
          "protocol":"AMQP 0-9-1","auth_mechanism":"PLAIN","ssl":true,"host":"b","port":1,"peer_host":"a",
          "peer_port":2,"connected_at":3,"channels":4,"queues":["q"],"queue_count":5,"channel_max":6,
          "frame_max":7,"timeout":8,"client_properties":{"big":9007199254740993,"void":null,"list":[1,0.5]},
          "recv_oct":9,"recv_oct_details":{"rate":1.5},"send_oct":10,"send_oct_details":{"rate":0.0}}]""");
  }

  @Test
  void channelsKeepTheirFields() {
    assertUnchanged(
        NodeReports.CHANNELS,
        "channels",
        """
        [{"name":"a -> b (1)","number":1,"node":"quorate-1@h","user":"u","vhost":"/","state":"running",
          "confirm":true,"transactional":true,"prefetch_count":2,"global_prefetch_count":3,
          "consumer_count":4,"messages_unacknowledged":5,"messages_unconfirmed":6,"messages_uncommitted":7,
          "acks_uncommitted":8,"connection_details":{"name":"a -> b","peer_host":"a","peer_port":9}}]""");
  }

  @Test
  void consumersKeepTheirFields() {
    assertUnchanged(
        NodeReports.CONSUMERS,
        "consumers",
        """
        [{"id":"1/7","consumer_tag":"t","active":true,"activity_status":"up","ack_required":true,
          "exclusive":true,"prefetch_count":1,"messages_unacknowledged":2,"consumer_timeout":0,
          "arguments":{"x-priority":3},"queue":{"name":"q","vhost":"/"},
          "channel_details":{"name":"a -> b (1)","number":1,"user":"u","node":"quorate-1@h",
            "connection_name":"a -> b","user_provided_name":"shop","peer_host":"a","peer_port":4}}]""");
  }

  @Test
  void usageKeepsItsFields() {
    assertUnchanged(
        NodeReports.USAGE,
        "node",
        """
        {"uptime":1,"os_pid":"2","processors":3,"mem_used":4,"mem_limit":5,"disk_free":6,
         "disk_free_limit":7,"fd_used":8,"fd_total":9,"proc_used":10,"connections":11,"channels":12,
         "listeners":[{"node":"quorate-1@h","protocol":"amqp","ip_address":"h","port":13,"socket_opts":{}}],
         "messages":{"publish":14},"churn":{"channel_closed":15},"logins":{"accepted":16,"refused":17}}""");
  }
}
