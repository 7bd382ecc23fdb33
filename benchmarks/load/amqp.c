/* AMQP 0-9-1 with one channel for each connection. */
#include "amqp.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { FRAME_METHOD = 1, FRAME_HEADER = 2, FRAME_BODY = 3, FRAME_END = 0xCE };
enum { FRAME_HEAD_BYTES = 7, FRAME_OVERHEAD = 8, FRAME_MAX = 131072 };
enum { CONTROL = 0, CHANNEL = 1 };
enum { CLASS_BASIC = 60, NO_ACK = 2, TRANSIENT = 1, PERSISTENT = 2, REPLY_SUCCESS = 200 };
enum { HAS_FIRST = 0x8000, HAS_HEADERS = 0x2000, HAS_DELIVERY_MODE = 0x1000, HAS_PRIORITY = 0x800, HAS_REPLY_TO = 0x200, HAS_EXPIRATION = 0x100 };

/* The class and the method, as the four octets that begin a method frame. */
typedef enum {
  NO_METHOD = 0,
  CONNECTION_START = 10 << 16 | 10,
  CONNECTION_START_OK = 10 << 16 | 11,
  CONNECTION_TUNE = 10 << 16 | 30,
  CONNECTION_TUNE_OK = 10 << 16 | 31,
  CONNECTION_OPEN = 10 << 16 | 40,
  CONNECTION_OPEN_OK = 10 << 16 | 41,
  CONNECTION_CLOSE = 10 << 16 | 50,
  CONNECTION_CLOSE_OK = 10 << 16 | 51,
  CHANNEL_OPEN = 20 << 16 | 10,
  CHANNEL_OPEN_OK = 20 << 16 | 11,
  CHANNEL_CLOSE = 20 << 16 | 40,
  CHANNEL_CLOSE_OK = 20 << 16 | 41,
  EXCHANGE_DECLARE = 40 << 16 | 10,
  EXCHANGE_DECLARE_OK = 40 << 16 | 11,
  QUEUE_DECLARE = 50 << 16 | 10,
  QUEUE_DECLARE_OK = 50 << 16 | 11,
  QUEUE_BIND = 50 << 16 | 20,
  QUEUE_BIND_OK = 50 << 16 | 21,
  QUEUE_DELETE = 50 << 16 | 40,
  QUEUE_DELETE_OK = 50 << 16 | 41,
  BASIC_QOS = 60 << 16 | 10,
  BASIC_QOS_OK = 60 << 16 | 11,
  BASIC_CONSUME = 60 << 16 | 20,
  BASIC_CONSUME_OK = 60 << 16 | 21,
  BASIC_CANCEL = 60 << 16 | 30,
  BASIC_CANCEL_OK = 60 << 16 | 31,
  BASIC_PUBLISH = 60 << 16 | 40,
  BASIC_DELIVER = 60 << 16 | 60,
  BASIC_GET = 60 << 16 | 70,
  BASIC_GET_OK = 60 << 16 | 71,
  BASIC_GET_EMPTY = 60 << 16 | 72,
  BASIC_ACK = 60 << 16 | 80,
  BASIC_REJECT = 60 << 16 | 90,
  BASIC_NACK = 60 << 16 | 120,
  CONFIRM_SELECT = 85 << 16 | 10,
  CONFIRM_SELECT_OK = 85 << 16 | 11,
  TX_SELECT = 90 << 16 | 10,
  TX_SELECT_OK = 90 << 16 | 11,
  TX_COMMIT = 90 << 16 | 20,
  TX_COMMIT_OK = 90 << 16 | 21,
} Method;

typedef struct {
  uint8_t type;
  Method method;
  Bytes rest;
} Frame;

/* ---- frames */

static size_t begin_frame(Wire *wire, uint8_t type, uint16_t channel) {
  put_number(wire, type, 1);
  put_number(wire, channel, 2);
  return begin_sized(wire);
}

static size_t begin_method(Wire *wire, uint16_t channel, Method method) {
  size_t start = begin_frame(wire, FRAME_METHOD, channel);
  put_number(wire, method, 4);
  return start;
}

static void end_frame(Wire *wire, size_t start) {
  end_sized(wire, start);
  put_number(wire, FRAME_END, 1);
}

static void fail_if_refused(Frame *frame) {
  if (frame->method == BASIC_NACK) {
    fail("the broker refused a message");
  }
  if (frame->method == CONNECTION_CLOSE || frame->method == CHANNEL_CLOSE) {
    int code = (int)take_number(&frame->rest, 2);
    size_t length = take_number(&frame->rest, 1);
    fail("the broker answered %d %.*s", code, (int)length, (const char *)take_bytes(&frame->rest, length));
  }
}

/* Returns false if no whole frame has been received. */
static bool next_frame(Wire *wire, Frame *frame) {
  *frame = (Frame){.rest = wire_unparsed(wire)};
  if (frame->rest.left < FRAME_HEAD_BYTES) {
    return false;
  }
  frame->type = (uint8_t)take_number(&frame->rest, 1);
  take_number(&frame->rest, 2); /* the channel */
  if (!wire_take(wire, &frame->rest, take_number(&frame->rest, 4) + 1)) {
    return false;
  }
  frame->rest.left--; /* the frame's end */
  if (frame->type == FRAME_METHOD) {
    frame->method = (Method)take_number(&frame->rest, 4);
    fail_if_refused(frame);
  }
  return true;
}

/* Returns the arguments of the answer. */
static Bytes await(Wire *wire, Method answer) {
  wire_flush(wire);
  Frame frame = {0};
  while (frame.method != answer) {
    if (!next_frame(wire, &frame)) {
      wire_receive(wire);
    }
  }
  return frame.rest;
}

/* Ends the method that began at start, and waits for its answer. */
static Bytes call(Wire *wire, size_t start, Method answer) {
  end_frame(wire, start);
  return await(wire, answer);
}

/* Many methods begin with a reserved number and the name of a queue or an exchange. */
static size_t begin_method_on(Wire *wire, Method method, const char *name) {
  size_t start = begin_method(wire, CHANNEL, method);
  put_number(wire, 0, 2);
  put_string(wire, name, 1);
  return start;
}

static Name take_name(Bytes bytes) {
  Name name = {0};
  size_t length = take_number(&bytes, 1);
  memcpy(name.text, take_bytes(&bytes, length), length);
  return name;
}

/* ---- methods */

static void log_in(Wire *wire) {
  static const char protocol[] = {'A', 'M', 'Q', 'P', 0, 0, 9, 1};
  static const char login[] = "\0guest\0guest";
  put_bytes(wire, protocol, sizeof protocol);
  await(wire, CONNECTION_START);

  size_t start = begin_method(wire, CONTROL, CONNECTION_START_OK);
  put_number(wire, 0, 4); /* no client properties */
  put_string(wire, "PLAIN", 1);
  put_number(wire, sizeof login - 1, 4);
  put_bytes(wire, login, sizeof login - 1);
  put_string(wire, "en_US", 1);
  call(wire, start, CONNECTION_TUNE);

  start = begin_method(wire, CONTROL, CONNECTION_TUNE_OK);
  put_number(wire, CHANNEL, 2); /* the highest channel */
  put_number(wire, FRAME_MAX, 4);
  put_number(wire, 0, 2); /* no heartbeats */
  end_frame(wire, start);
  start = begin_method(wire, CONTROL, CONNECTION_OPEN);
  put_string(wire, "/", 1);
  put_number(wire, 0, 2); /* reserved */
  call(wire, start, CONNECTION_OPEN_OK);
}

static void open_channel(Wire *wire) {
  size_t start = begin_method(wire, CHANNEL, CHANNEL_OPEN);
  put_number(wire, 0, 1); /* reserved */
  call(wire, start, CHANNEL_OPEN_OK);
}

static void call_close(Wire *wire, uint16_t channel, Method method, Method answer) {
  size_t start = begin_method(wire, channel, method);
  put_number(wire, REPLY_SUCCESS, 2);
  put_string(wire, "", 1);
  put_number(wire, NO_METHOD, 4);
  call(wire, start, answer);
}

void amqp_reopen_channel(Wire *wire) {
  call_close(wire, CHANNEL, CHANNEL_CLOSE, CHANNEL_CLOSE_OK);
  open_channel(wire);
}

Name amqp_declare_queue(Wire *wire, const char *queue, unsigned flags, const char *type) {
  size_t start = begin_method_on(wire, QUEUE_DECLARE, queue);
  put_number(wire, flags, 1);
  size_t table = begin_sized(wire);
  if (type != NULL) {
    put_string(wire, "x-queue-type", 1);
    put_number(wire, 'S', 1);
    put_string(wire, type, 4);
  }
  end_sized(wire, table);
  return take_name(call(wire, start, QUEUE_DECLARE_OK));
}

void amqp_delete_queue(Wire *wire, const char *queue) {
  size_t start = begin_method_on(wire, QUEUE_DELETE, queue);
  put_number(wire, 0, 1); /* no flags */
  call(wire, start, QUEUE_DELETE_OK);
}

void amqp_declare_exchange(Wire *wire, const char *exchange) {
  size_t start = begin_method_on(wire, EXCHANGE_DECLARE, exchange);
  put_string(wire, "direct", 1);
  put_number(wire, DURABLE, 1);
  put_number(wire, 0, 4); /* no arguments */
  call(wire, start, EXCHANGE_DECLARE_OK);
}

void amqp_bind(Wire *wire, const char *queue, const char *exchange, const char *key) {
  size_t start = begin_method_on(wire, QUEUE_BIND, queue);
  put_string(wire, exchange, 1);
  put_string(wire, key, 1);
  put_number(wire, 0, 5); /* no flags and no arguments */
  call(wire, start, QUEUE_BIND_OK);
}

void amqp_select_transactions(Wire *wire) {
  call(wire, begin_method(wire, CHANNEL, TX_SELECT), TX_SELECT_OK);
}

void amqp_commit(Wire *wire) {
  call(wire, begin_method(wire, CHANNEL, TX_COMMIT), TX_COMMIT_OK);
}

static void select_confirms(Wire *wire) {
  size_t start = begin_method(wire, CHANNEL, CONFIRM_SELECT);
  put_number(wire, 0, 1); /* no flags */
  call(wire, start, CONFIRM_SELECT_OK);
}

/* The client declares the quorum queue, as applications do. */
static void open_client(Client *client, uint16_t port) {
  Wire *wire = &client->wire;
  wire_open(wire, port);
  log_in(wire);
  open_channel(wire);
  if (!client->target->is_declared) {
    amqp_declare_queue(wire, client->target->name, DURABLE, "quorum");
  }
  if (client->is_publisher && !client->target->is_unconfirmed) {
    select_confirms(wire);
  }
}

Name amqp_consume(Client *client, const char *queue) {
  Wire *wire = &client->wire;
  size_t start = begin_method_on(wire, BASIC_CONSUME, queue);
  put_string(wire, "", 1); /* the broker chooses the consumer tag */
  put_number(wire, client->target->is_auto_ack ? NO_ACK : 0, 1);
  size_t arguments = begin_sized(wire);
  if (client->target->is_replay) {
    put_string(wire, "x-stream-offset", 1);
    put_number(wire, 'S', 1);
    put_string(wire, "first", 4);
  }
  end_sized(wire, arguments);
  return take_name(call(wire, start, BASIC_CONSUME_OK));
}

void amqp_cancel(Wire *wire, const char *tag) {
  size_t start = begin_method(wire, CHANNEL, BASIC_CANCEL);
  put_string(wire, tag, 1);
  put_number(wire, 0, 1); /* no flags */
  call(wire, start, BASIC_CANCEL_OK);
}

static void subscribe(Client *client, const char *queue) {
  Wire *wire = &client->wire;
  size_t start = begin_method(wire, CHANNEL, BASIC_QOS);
  put_number(wire, 0, 4); /* no limit of bytes */
  put_number(wire, client->target->prefetch, 2);
  put_number(wire, 0, 1); /* no flags */
  call(wire, start, BASIC_QOS_OK);
  amqp_consume(client, queue);
}

static void close_client(Client *client) {
  call_close(&client->wire, CONTROL, CONNECTION_CLOSE, CONNECTION_CLOSE_OK);
  wire_close(&client->wire);
}

static void put_properties(Client *client, const char *mark_text) {
  static const int flags[] = {
      [DELAY] = HAS_HEADERS, [GROUP] = HAS_HEADERS, [TENANT] = HAS_HEADERS, [PRIORITY] = HAS_PRIORITY, [EXPIRATION] = HAS_EXPIRATION, [KEY] = 0};
  Wire *wire = &client->wire;
  put_number(wire, (uint64_t)(HAS_DELIVERY_MODE | flags[client->mark] | (client->reply_to != NULL ? HAS_REPLY_TO : 0)), 2);
  if (flags[client->mark] == HAS_HEADERS) {
    size_t table = begin_sized(wire);
    if (client->mark == DELAY) {
      put_string(wire, "x-delay", 1);
      put_number(wire, 'l', 1);
      put_number(wire, client->mark_value, 8);
    } else {
      put_string(wire, client->mark == GROUP ? "x-group" : "tenant", 1);
      put_number(wire, 'S', 1);
      put_string(wire, mark_text, 4);
    }
    end_sized(wire, table);
  }
  put_number(wire, client->target->is_transient ? TRANSIENT : PERSISTENT, 1);
  if (client->mark == PRIORITY) {
    put_number(wire, client->mark_value, 1);
  }
  if (client->reply_to != NULL) {
    put_string(wire, client->reply_to, 1);
  }
  if (client->mark == EXPIRATION) {
    put_string(wire, mark_text, 1);
  }
}

static void publish(Client *client, const char *queue, const uint8_t *body, size_t length) {
  Wire *wire = &client->wire;
  char mark_text[24] = "";
  if (client->mark != NO_MARK) {
    snprintf(mark_text, sizeof mark_text, "%" PRIu64, client->mark_value);
  }
  size_t start = begin_method_on(wire, BASIC_PUBLISH, client->target->is_fan_out ? client->target->name : "");
  put_string(wire, client->mark == KEY ? mark_text : queue, 1);
  put_number(wire, 0, 1); /* no flags */
  end_frame(wire, start);

  start = begin_frame(wire, FRAME_HEADER, CHANNEL);
  put_number(wire, CLASS_BASIC, 2);
  put_number(wire, 0, 2); /* the weight */
  put_number(wire, length, 8);
  put_properties(client, mark_text);
  end_frame(wire, start);

  const size_t largest_part = FRAME_MAX - FRAME_OVERHEAD;
  for (size_t done = 0; done < length; done += largest_part) {
    start = begin_frame(wire, FRAME_BODY, CHANNEL);
    put_bytes(wire, body + done, length - done < largest_part ? length - done : largest_part);
    end_frame(wire, start);
  }
}

void amqp_get(Wire *wire, const char *queue) {
  size_t start = begin_method_on(wire, BASIC_GET, queue);
  put_number(wire, 0, 1); /* no flags */
  end_frame(wire, start);
}

void amqp_settle(Client *client, uint64_t tag, Outcome outcome) {
  Wire *wire = &client->wire;
  size_t start = begin_method(wire, CHANNEL, outcome == ACK ? BASIC_ACK : BASIC_REJECT);
  put_number(wire, tag, 8);
  put_number(wire, outcome == REQUEUE, 1); /* an ack is for this delivery only */
  end_frame(wire, start);
}

static void note_reply_to(Client *client, Bytes properties) {
  uint64_t flags = take_number(&properties, 2);
  if (!(flags & HAS_REPLY_TO)) {
    return;
  }
  for (uint64_t flag = HAS_FIRST; flag > HAS_REPLY_TO; flag >>= 1) {
    if (flags & flag) {
      bool is_octet = flag == HAS_DELIVERY_MODE || flag == HAS_PRIORITY;
      take_bytes(&properties, is_octet ? 1 : take_number(&properties, flag == HAS_HEADERS ? 4 : 1));
    }
  }
  client->received_reply_to = take_name(properties);
}

Event amqp_next_unsettled(Client *client) {
  for (Frame frame; next_frame(&client->wire, &frame);) {
    if (frame.method == BASIC_ACK) {
      uint64_t number = take_number(&frame.rest, 8);
      return (Event){.kind = CONFIRM, .number = number, .is_multiple = take_number(&frame.rest, 1) & 1};
    }
    if (frame.method == BASIC_GET_EMPTY) {
      return (Event){.kind = EMPTY};
    }
    if (frame.method == BASIC_DELIVER) {
      take_bytes(&frame.rest, take_number(&frame.rest, 1)); /* the consumer tag */
    }
    if (frame.method == BASIC_DELIVER || frame.method == BASIC_GET_OK) {
      client->amqp.delivery_tag = take_number(&frame.rest, 8);
      client->amqp.is_redelivered = take_number(&frame.rest, 1) & 1;
    } else if (frame.type == FRAME_HEADER) {
      take_number(&frame.rest, 4); /* class and weight */
      client->amqp.body_left = take_number(&frame.rest, 8);
      client->amqp.is_body_start = true;
      note_reply_to(client, frame.rest);
    } else if (frame.type == FRAME_BODY) {
      client->amqp.body_left -= frame.rest.left;
      if (client->amqp.is_body_start) {
        client->amqp.published_at = frame.rest.left >= TIME_BYTES ? take_number(&frame.rest, TIME_BYTES) : 0;
        client->amqp.number = client->target->has_ledger ? take_number(&frame.rest, NUMBER_BYTES) : 0;
        client->amqp.is_body_start = false;
      }
      if (client->amqp.body_left == 0) {
        return (Event){
            .kind = DELIVERY, .count = 1, .published_at = client->amqp.published_at, .number = client->amqp.number, .tag = client->amqp.delivery_tag,
            .is_redelivered = client->amqp.is_redelivered};
      }
    }
  }
  return (Event){.kind = NOTHING};
}

static Event next_event(Client *client) {
  Event event = amqp_next_unsettled(client);
  if (event.kind == DELIVERY && !client->target->has_ledger && !client->target->is_auto_ack) {
    amqp_settle(client, event.tag, ACK);
  }
  return event;
}

const Protocol AMQP = {"amqp", open_client, subscribe, close_client, publish, next_event};
