/* RabbitMQ's stream protocol, for a stream that exists. Consumers read from its end, or replay it.
 * The batches and the credit are those of RabbitMQ's Java client. */
#include "protocol.h"

typedef enum {
  DECLARE_PUBLISHER = 0x01,
  PUBLISH = 0x02,
  PUBLISH_CONFIRM = 0x03,
  PUBLISH_ERROR = 0x04,
  SUBSCRIBE = 0x07,
  DELIVER = 0x08,
  CREDIT = 0x09,
  METADATA_UPDATE = 0x10,
  PEER_PROPERTIES = 0x11,
  SASL_HANDSHAKE = 0x12,
  SASL_AUTHENTICATE = 0x13,
  TUNE = 0x14,
  OPEN = 0x15,
  CLOSE = 0x16,
} Command;

enum { RESPONSE = 0x8000, VERSION = 1, OK = 1, OFFSET_FIRST = 1, OFFSET_NEXT = 3, FIRST_CREDIT = 10, FRAME_MAX = 1 << 20, LARGEST_BATCH = 100 };
/* A record is an AMQP 1.0 message with one data section. In a batch, it follows its number and its length. */
enum { DATA_SECTION = 0x005375B0, SECTION_BYTES = 8, RECORD_OVERHEAD = 12 + SECTION_BYTES, BATCH_COUNT_AT = 5 };

typedef struct {
  unsigned key;
  Bytes rest;
} Frame;

static size_t begin_command(Wire *wire, unsigned key) {
  size_t start = begin_sized(wire);
  put_number(wire, key, 2);
  put_number(wire, VERSION, 2);
  return start;
}

static size_t begin_request(Wire *wire, Command command) {
  size_t start = begin_command(wire, command);
  put_number(wire, command, 4); /* the correlation id */
  return start;
}

/* Returns false if no whole frame has been received. */
static bool next_frame(Wire *wire, Frame *frame) {
  frame->rest = wire_unparsed(wire);
  if (frame->rest.left < 4 || !wire_take(wire, &frame->rest, take_number(&frame->rest, 4))) {
    return false;
  }
  frame->key = (unsigned)take_number(&frame->rest, 2);
  take_number(&frame->rest, 2); /* the version */
  if (frame->key == PUBLISH_ERROR) {
    fail("the broker refused a message");
  }
  if (frame->key == METADATA_UPDATE || frame->key == CLOSE) {
    fail("the broker ended the %s", frame->key == CLOSE ? "connection" : "use of the stream");
  }
  return true;
}

static Bytes await(Wire *wire, unsigned key) {
  wire_flush(wire);
  for (Frame frame;;) {
    if (!next_frame(wire, &frame)) {
      wire_receive(wire);
    } else if (frame.key == key) {
      return frame.rest;
    }
  }
}

static void call(Wire *wire, Command command, size_t start) {
  end_sized(wire, start);
  Bytes answer = await(wire, RESPONSE | (unsigned)command);
  take_number(&answer, 4); /* the correlation id */
  int code = (int)take_number(&answer, 2);
  if (code != OK) {
    fail("the broker answered command %d with code %d", (int)command, code);
  }
}

static void log_in(Wire *wire) {
  static const char login[] = "\0guest\0guest";
  size_t start = begin_request(wire, PEER_PROPERTIES);
  put_number(wire, 0, 4); /* no properties */
  call(wire, PEER_PROPERTIES, start);
  call(wire, SASL_HANDSHAKE, begin_request(wire, SASL_HANDSHAKE));

  start = begin_request(wire, SASL_AUTHENTICATE);
  put_string(wire, "PLAIN", 2);
  put_number(wire, sizeof login - 1, 4);
  put_bytes(wire, login, sizeof login - 1);
  call(wire, SASL_AUTHENTICATE, start);
  await(wire, TUNE);

  start = begin_command(wire, RESPONSE | (unsigned)TUNE);
  put_number(wire, FRAME_MAX, 4);
  put_number(wire, 0, 4); /* no heartbeats */
  end_sized(wire, start);
  start = begin_request(wire, OPEN);
  put_string(wire, "/", 2);
  call(wire, OPEN, start);
}

static void open_client(Client *client, uint16_t port) {
  Wire *wire = &client->wire;
  wire_open(wire, port);
  log_in(wire);
  if (client->is_publisher) {
    size_t start = begin_request(wire, DECLARE_PUBLISHER);
    put_number(wire, 0, 1);  /* the publisher's id */
    put_string(wire, "", 2); /* no deduplication */
    put_string(wire, client->target->name, 2);
    call(wire, DECLARE_PUBLISHER, start);
  }
}

static void subscribe(Client *client, const char *stream) {
  Wire *wire = &client->wire;
  size_t start = begin_request(wire, SUBSCRIBE);
  put_number(wire, 0, 1); /* the subscription's id */
  put_string(wire, stream, 2);
  put_number(wire, client->target->is_replay ? OFFSET_FIRST : OFFSET_NEXT, 2);
  put_number(wire, FIRST_CREDIT, 2);
  put_number(wire, 0, 4); /* no properties */
  call(wire, SUBSCRIBE, start);
}

static void close_client(Client *client) {
  size_t start = begin_request(&client->wire, CLOSE);
  put_number(&client->wire, OK, 2);
  put_string(&client->wire, "", 2);
  call(&client->wire, CLOSE, start);
  wire_close(&client->wire);
}

/* A publisher queues nothing but batches, so its last one can grow until the socket has taken a part of it. */
static bool can_join_batch(const Client *client, size_t length) {
  const Wire *wire = &client->wire;
  size_t frame_start = client->stream.batch_start - 4;
  return wire->queued > 0 && wire->written <= frame_start && client->stream.batch_count < LARGEST_BATCH &&
         wire->queued - frame_start + RECORD_OVERHEAD + length <= FRAME_MAX;
}

static void publish(Client *client, const char *stream, const uint8_t *body, size_t length) {
  Wire *wire = &client->wire;
  (void)stream;
  if (!can_join_batch(client, length)) {
    client->stream.batch_start = begin_command(wire, PUBLISH);
    client->stream.batch_count = 0;
    put_number(wire, 0, BATCH_COUNT_AT); /* the publisher's id and the count */
  }
  put_number(wire, client->published, 8);
  put_number(wire, SECTION_BYTES + length, 4);
  put_number(wire, DATA_SECTION, 4);
  put_number(wire, length, 4);
  put_bytes(wire, body, length);
  set_number(wire, client->stream.batch_start + BATCH_COUNT_AT, ++client->stream.batch_count, 4);
  end_sized(wire, client->stream.batch_start);
}

static Event deliver(Wire *wire, Bytes chunk) {
  size_t start = begin_command(wire, CREDIT);
  put_number(wire, 0, 1); /* the subscription's id */
  put_number(wire, 1, 2);
  end_sized(wire, start);
  take_bytes(&chunk, 5); /* the subscription's id, and the chunk's version, type and count of entries */
  return (Event){.kind = DELIVERY, .count = take_number(&chunk, 4)};
}

static Event next_event(Client *client) {
  for (Frame frame; client->stream.confirmed.left == 0;) {
    if (!next_frame(&client->wire, &frame)) {
      return (Event){.kind = NOTHING};
    }
    if (frame.key == DELIVER) {
      return deliver(&client->wire, frame.rest);
    }
    if (frame.key == PUBLISH_CONFIRM) {
      take_bytes(&frame.rest, 5); /* the publisher's id and the count */
      client->stream.confirmed = frame.rest;
    }
  }
  return (Event){.kind = CONFIRM, .number = take_number(&client->stream.confirmed, 8)};
}

const Protocol STREAM = {"stream", open_client, subscribe, close_client, publish, next_event};
