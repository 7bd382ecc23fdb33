/* What the load generator needs from a protocol. All protocols share its loop, so that each broker meets the same client. Clients log in as guest. */
#ifndef QUORATE_LOAD_PROTOCOL_H
#define QUORATE_LOAD_PROTOCOL_H

#include "wire.h"

/* A body begins with the time of its publication, from which the consumer gets the latency. With a ledger, it is the time at which the message
 * is due, and the number of the message follows. */
enum { TIME_BYTES = 8, NUMBER_BYTES = 8 };

enum { LONGEST_NAME = 255 };

typedef struct {
  char text[LONGEST_NAME + 1];
} Name;

/* What decides the order of a backlog, and what a consumer does with a message. Only AMQP has these. */
typedef enum { NO_MARK, DELAY, EXPIRATION, PRIORITY, GROUP, KEY, TENANT } Mark;
typedef enum { ACK, REQUEUE, REJECT, HOLD } Outcome;

typedef struct {
  /* The name is that of the queue, the stream, the exchange or the topic. */
  const char *name;
  uint16_t prefetch;
  bool is_declared, is_fan_out, is_replay, has_ledger;
  /* With MQTT, a transient load has clean sessions, and an unconfirmed one has QoS 0. */
  bool is_transient, is_unconfirmed, is_auto_ack;
} Target;

/* A client is one connection, which either publishes or consumes, unless it takes steps. */
typedef struct {
  Wire wire;
  const Target *target;
  bool is_publisher;
  int number;
  /* A publisher numbers its messages from 1, and this is the latest number. */
  uint64_t published;
  /* The next message has this mark. The value of a time is in milliseconds. */
  Mark mark;
  uint64_t mark_value;
  /* With AMQP: the reply-to of this client's messages or NULL, and the latest one that it has received. */
  const char *reply_to;
  Name received_reply_to;
  /* The protocol keeps this between two calls. */
  union {
    struct {
      uint64_t delivery_tag, body_left, published_at, number;
      bool is_body_start, is_redelivered;
    } amqp;
    struct {
      bool is_resumed;
    } mqtt;
    struct {
      size_t batch_start;
      uint64_t batch_count;
      Bytes confirmed;
    } stream;
  };
} Client;

typedef struct {
  enum { NOTHING, CONFIRM, DELIVERY, EMPTY } kind;
  /* A CONFIRM has the number of the message, and says whether all earlier ones are meant too. */
  uint64_t number;
  bool is_multiple;
  /* A DELIVERY has a count of whole messages, and the time in the body, or 0 if the protocol does not look into bodies. */
  uint64_t count, published_at;
  /* With a ledger, a DELIVERY also has the number in its body, and is not acked yet. */
  uint64_t tag;
  bool is_redelivered;
} Event;

typedef struct {
  const char *name;
  /* These wait for the broker. */
  void (*open)(Client *client, uint16_t port);
  void (*subscribe)(Client *client, const char *queue);
  void (*close)(Client *client);
  /* This puts the message with the number client->published into the output buffer. */
  void (*publish)(Client *client, const char *queue, const uint8_t *body, size_t length);
  /* This returns the events of the input buffer, and at last NOTHING. It puts the ack of each delivery into the output buffer. */
  Event (*next_event)(Client *client);
} Protocol;

extern const Protocol AMQP, MQTT, NATS, STREAM;

/* Waits for the next event. The output buffer is sent before each wait. */
static inline Event await_event(Client *client, Event (*next_event)(Client *client)) {
  Event event;
  while ((event = next_event(client)).kind == NOTHING) {
    wire_flush(&client->wire);
    wire_receive(&client->wire);
  }
  return event;
}

#endif
