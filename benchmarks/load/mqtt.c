/* MQTT 3.1.1 with QoS 1 or 0. Consumer N has the session NAME-N, which subscribes to the topic NAME. */
#include <stdio.h>
#include <string.h>

#include "protocol.h"

enum { CONNECT = 1, CONNACK, PUBLISH, PUBACK, SUBSCRIBE = 8, SUBACK, PINGREQ = 12, PINGRESP, DISCONNECT };
enum { LEVEL = 4, HAS_LOGIN = 0xC0, CLEAN_SESSION = 2, QOS_1 = 2, QOS_BITS = 6, MORE = 0x80, LONGEST_LENGTH = 4, IDENTIFIERS = 1 << 15 };

typedef struct {
  int type, flags;
  Bytes rest;
} Packet;

static void begin_packet(Wire *wire, unsigned type, unsigned flags, size_t length) {
  put_number(wire, type << 4 | flags, 1);
  for (; length >= MORE; length >>= 7) {
    put_number(wire, length | MORE, 1);
  }
  put_number(wire, length, 1);
}

/* Returns false if no whole packet has been received. */
static bool next_packet(Wire *wire, Packet *packet) {
  Bytes bytes = wire_unparsed(wire);
  size_t length = 0;
  for (size_t i = 1; i < bytes.left; i++) {
    if (i > LONGEST_LENGTH) {
      fail("the length of a packet is too long: expected at most %d octets", LONGEST_LENGTH);
    }
    length |= (size_t)(bytes.at[i] % MORE) << 7 * (i - 1);
    if (bytes.at[i] < MORE) {
      uint8_t first = *take_bytes(&bytes, i + 1);
      *packet = (Packet){.type = first >> 4, .flags = first & 15, .rest = bytes};
      return wire_take(wire, &packet->rest, length);
    }
  }
  return false;
}

static Bytes await(Wire *wire, int type) {
  wire_flush(wire);
  for (Packet packet;;) {
    if (!next_packet(wire, &packet)) {
      wire_receive(wire);
    } else if (packet.type == type) {
      return packet.rest;
    }
  }
}

static unsigned qos_of(const Client *client) {
  return client->target->is_unconfirmed ? 0 : 1;
}

static void open_client(Client *client, uint16_t port) {
  Wire *wire = &client->wire;
  char id[300];
  snprintf(id, sizeof id, client->is_publisher ? "%s-publisher-%d" : "%s-%d", client->target->name, client->number);
  wire_open(wire, port);
  begin_packet(wire, CONNECT, 0, 26 + strlen(id));
  put_string(wire, "MQTT", 2);
  put_number(wire, LEVEL, 1);
  put_number(wire, client->is_publisher || client->target->is_transient ? HAS_LOGIN | CLEAN_SESSION : HAS_LOGIN, 1);
  put_number(wire, 0, 2); /* no keep-alive */
  put_string(wire, id, 2);
  put_string(wire, "guest", 2);
  put_string(wire, "guest", 2);
  Bytes answer = await(wire, CONNACK);
  client->mqtt.is_resumed = take_number(&answer, 1) & 1;
  int code = (int)take_number(&answer, 1);
  if (code != 0) {
    fail("the broker refused the connection with code %d", code);
  }
}

static void subscribe(Client *client, const char *topic) {
  Wire *wire = &client->wire;
  if (client->mqtt.is_resumed) {
    return;
  }
  begin_packet(wire, SUBSCRIBE, QOS_1, 5 + strlen(topic));
  put_number(wire, 1, 2); /* the identifier */
  put_string(wire, topic, 2);
  put_number(wire, qos_of(client), 1);
  Bytes answer = await(wire, SUBACK);
  take_number(&answer, 2);
  if (take_number(&answer, 1) != qos_of(client)) {
    fail("the broker refused a subscription with QoS %u", qos_of(client));
  }
}

/* The answer to a ping shows that the broker has read all acks, so a persistent session has no message for the next run. */
static void close_client(Client *client) {
  if (!client->target->is_transient) {
    begin_packet(&client->wire, PINGREQ, 0, 0);
    await(&client->wire, PINGRESP);
  }
  begin_packet(&client->wire, DISCONNECT, 0, 0);
  wire_flush(&client->wire);
  wire_close(&client->wire);
}

static void publish(Client *client, const char *topic, const uint8_t *body, size_t length) {
  size_t identifier_bytes = 2 * qos_of(client);
  begin_packet(&client->wire, PUBLISH, qos_of(client) * QOS_1, 2 + strlen(topic) + identifier_bytes + length);
  put_string(&client->wire, topic, 2);
  put_number(&client->wire, client->published % IDENTIFIERS + 1, identifier_bytes);
  put_bytes(&client->wire, body, length);
}

static Event next_event(Client *client) {
  for (Packet packet; next_packet(&client->wire, &packet);) {
    if (packet.type == PUBACK) {
      /* Fewer messages are in flight than there are identifiers, so the latest message with this one is meant. */
      uint64_t age = (client->published - (take_number(&packet.rest, 2) - 1)) % IDENTIFIERS;
      return (Event){.kind = CONFIRM, .number = client->published - age};
    }
    if (packet.type == PUBLISH) {
      unsigned qos = (unsigned)(packet.flags & QOS_BITS) / QOS_1;
      if (qos != qos_of(client)) {
        fail("a delivery has the wrong QoS: expected %u, got %u", qos_of(client), qos);
      }
      take_bytes(&packet.rest, take_number(&packet.rest, 2)); /* the topic */
      if (qos > 0) {
        begin_packet(&client->wire, PUBACK, 0, 2);
        put_number(&client->wire, take_number(&packet.rest, 2), 2);
      }
      return (Event){.kind = DELIVERY, .count = 1, .published_at = take_number(&packet.rest, TIME_BYTES)};
    }
  }
  return (Event){.kind = NOTHING};
}

const Protocol MQTT = {"mqtt", open_client, subscribe, close_client, publish, next_event};
