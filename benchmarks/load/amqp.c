#define _GNU_SOURCE
#include "amqp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { FRAME_METHOD = 1, FRAME_HEADER = 2, FRAME_BODY = 3, FRAME_END = 0xCE };
enum { FRAME_HEAD_BYTES = 7, FRAME_OVERHEAD = 8, FRAME_MAX = 131072 };
enum { CONTROL = 0, CHANNEL = 1 };
enum { CLASS_BASIC = 60, DURABLE = 2, HAS_DELIVERY_MODE = 0x1000, PERSISTENT = 2, REPLY_SUCCESS = 200 };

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
  QUEUE_DECLARE = 50 << 16 | 10,
  QUEUE_DECLARE_OK = 50 << 16 | 11,
  BASIC_QOS = 60 << 16 | 10,
  BASIC_QOS_OK = 60 << 16 | 11,
  BASIC_CONSUME = 60 << 16 | 20,
  BASIC_CONSUME_OK = 60 << 16 | 21,
  BASIC_PUBLISH = 60 << 16 | 40,
  BASIC_DELIVER = 60 << 16 | 60,
  BASIC_ACK = 60 << 16 | 80,
  BASIC_NACK = 60 << 16 | 120,
  CONFIRM_SELECT = 85 << 16 | 10,
  CONFIRM_SELECT_OK = 85 << 16 | 11,
} Method;

/* `at` and `left` are the part of the payload that has not been read. */
typedef struct {
  uint8_t type;
  Method method;
  const uint8_t *at;
  size_t left;
} Frame;

void fail(const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  fputs("load: ", stderr);
  vfprintf(stderr, format, arguments);
  fputc('\n', stderr);
  va_end(arguments);
  exit(EXIT_FAILURE);
}

/* ---- writing */

static uint8_t *reserve(Connection *connection, size_t count) {
  if (count > BUFFER_BYTES - connection->queued) {
    fail("the broker does not read: more than %d bytes are waiting", BUFFER_BYTES);
  }
  connection->queued += count;
  return connection->out + connection->queued - count;
}

static void encode(uint8_t *at, uint64_t value, size_t octets) {
  for (size_t i = octets; i > 0; i--, value >>= 8) {
    at[i - 1] = (uint8_t)value;
  }
}

static void put_number(Connection *connection, uint64_t value, size_t octets) {
  encode(reserve(connection, octets), value, octets);
}

static void put_bytes(Connection *connection, const void *bytes, size_t count) {
  memcpy(reserve(connection, count), bytes, count);
}

static void put_short_string(Connection *connection, const char *text) {
  put_number(connection, strlen(text), 1);
  put_bytes(connection, text, strlen(text));
}

static void put_long_string(Connection *connection, const char *bytes, size_t count) {
  put_number(connection, count, 4);
  put_bytes(connection, bytes, count);
}

/* Leaves room for the length of a frame or a table. Returns the argument of end_sized. */
static size_t begin_sized(Connection *connection) {
  put_number(connection, 0, 4);
  return connection->queued;
}

static void end_sized(Connection *connection, size_t start) {
  encode(connection->out + start - 4, connection->queued - start, 4);
}

static size_t begin_frame(Connection *connection, uint8_t type, uint16_t channel) {
  put_number(connection, type, 1);
  put_number(connection, channel, 2);
  return begin_sized(connection);
}

static size_t begin_method(Connection *connection, uint16_t channel, Method method) {
  size_t start = begin_frame(connection, FRAME_METHOD, channel);
  put_number(connection, method, 4);
  return start;
}

static void end_frame(Connection *connection, size_t start) {
  end_sized(connection, start);
  put_number(connection, FRAME_END, 1);
}

static bool send_queued(Connection *connection, int flags) {
  while (connection->written < connection->queued) {
    size_t left = connection->queued - connection->written;
    ssize_t count = send(connection->socket, connection->out + connection->written, left, flags | MSG_NOSIGNAL);
    if (count < 0 && errno == EAGAIN) {
      return false;
    }
    if (count < 0) {
      fail("cannot write to the broker: %s", strerror(errno));
    }
    connection->written += (size_t)count;
  }
  connection->written = connection->queued = 0;
  return true;
}

bool amqp_send(Connection *connection) {
  return send_queued(connection, MSG_DONTWAIT);
}

/* ---- reading */

void amqp_receive(Connection *connection) {
  connection->received -= connection->parsed;
  memmove(connection->in, connection->in + connection->parsed, connection->received);
  connection->parsed = 0;
  ssize_t count = recv(connection->socket, connection->in + connection->received, BUFFER_BYTES - connection->received, 0);
  if (count <= 0) {
    fail("cannot read from the broker: %s", count == 0 ? "it closed the connection" : strerror(errno));
  }
  connection->received += (size_t)count;
}

static const uint8_t *take_bytes(Frame *frame, size_t count) {
  if (count > frame->left) {
    fail("a frame is too short: expected %zu more bytes, got %zu", count, frame->left);
  }
  frame->at += count;
  frame->left -= count;
  return frame->at - count;
}

static uint64_t take_number(Frame *frame, size_t octets) {
  const uint8_t *bytes = take_bytes(frame, octets);
  uint64_t value = 0;
  for (size_t i = 0; i < octets; i++) {
    value = value << 8 | bytes[i];
  }
  return value;
}

static void fail_if_refused(Frame *frame) {
  if (frame->method == BASIC_NACK) {
    fail("the broker refused a message");
  }
  if (frame->method == CONNECTION_CLOSE || frame->method == CHANNEL_CLOSE) {
    int code = (int)take_number(frame, 2);
    size_t length = take_number(frame, 1);
    fail("the broker answered %d %.*s", code, (int)length, (const char *)take_bytes(frame, length));
  }
}

/* Returns false if no whole frame has been received. */
static bool next_frame(Connection *connection, Frame *frame) {
  *frame = (Frame){.at = connection->in + connection->parsed, .left = connection->received - connection->parsed};
  if (frame->left < FRAME_HEAD_BYTES) {
    return false;
  }
  frame->type = (uint8_t)take_number(frame, 1);
  take_number(frame, 2); /* the channel */
  size_t length = take_number(frame, 4);
  if (length > FRAME_MAX) {
    fail("a frame is too large: expected at most %d bytes, got %zu", FRAME_MAX, length);
  }
  if (frame->left <= length) {
    return false;
  }
  connection->parsed += FRAME_OVERHEAD + length;
  frame->left = length;
  if (frame->type == FRAME_METHOD) {
    frame->method = (Method)take_number(frame, 4);
    fail_if_refused(frame);
  }
  return true;
}

static void await(Connection *connection, Method answer) {
  send_queued(connection, 0);
  for (Frame frame = {0}; frame.method != answer;) {
    if (!next_frame(connection, &frame)) {
      amqp_receive(connection);
    }
  }
}

static Event body_event(Connection *connection, const Frame *frame) {
  Event event = {.kind = connection->is_body_start ? BODY_START : BODY_PART, .bytes = frame->at, .length = frame->left};
  connection->is_body_start = false;
  connection->body_left -= frame->left;
  event.is_body_end = connection->body_left == 0;
  return event;
}

Event amqp_next_event(Connection *connection) {
  for (Frame frame; next_frame(connection, &frame);) {
    if (frame.method == BASIC_ACK) {
      uint64_t number = take_number(&frame, 8);
      return (Event){.kind = CONFIRM, .number = number, .is_multiple = take_number(&frame, 1) & 1};
    }
    if (frame.type == FRAME_BODY) {
      return body_event(connection, &frame);
    }
    if (frame.method == BASIC_DELIVER) {
      take_bytes(&frame, take_number(&frame, 1)); /* the consumer tag */
      connection->delivery_tag = take_number(&frame, 8);
    } else if (frame.type == FRAME_HEADER) {
      take_number(&frame, 4); /* class and weight */
      connection->body_left = take_number(&frame, 8);
      connection->is_body_start = true;
    }
  }
  return (Event){.kind = NOTHING};
}

/* ---- methods */

static void connect_socket(Connection *connection, uint16_t port) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  int on = 1;
  connection->received = connection->parsed = connection->queued = connection->written = 0;
  connection->socket = socket(AF_INET, SOCK_STREAM, 0);
  if (connection->socket < 0 || setsockopt(connection->socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      connect(connection->socket, (struct sockaddr *)&address, sizeof address) != 0) {
    fail("cannot connect to port %d: %s", port, strerror(errno));
  }
}

static void log_in(Connection *connection) {
  static const char protocol[] = {'A', 'M', 'Q', 'P', 0, 0, 9, 1};
  static const char login[] = "\0guest\0guest";
  put_bytes(connection, protocol, sizeof protocol);
  await(connection, CONNECTION_START);

  size_t start = begin_method(connection, CONTROL, CONNECTION_START_OK);
  put_number(connection, 0, 4); /* no client properties */
  put_short_string(connection, "PLAIN");
  put_long_string(connection, login, sizeof login - 1);
  put_short_string(connection, "en_US");
  end_frame(connection, start);
  await(connection, CONNECTION_TUNE);

  start = begin_method(connection, CONTROL, CONNECTION_TUNE_OK);
  put_number(connection, CHANNEL, 2); /* the highest channel */
  put_number(connection, FRAME_MAX, 4);
  put_number(connection, 0, 2); /* no heartbeats */
  end_frame(connection, start);
  start = begin_method(connection, CONTROL, CONNECTION_OPEN);
  put_short_string(connection, "/");
  put_number(connection, 0, 2); /* reserved */
  end_frame(connection, start);
  await(connection, CONNECTION_OPEN_OK);
}

static void open_channel(Connection *connection) {
  size_t start = begin_method(connection, CHANNEL, CHANNEL_OPEN);
  put_number(connection, 0, 1); /* reserved */
  end_frame(connection, start);
  await(connection, CHANNEL_OPEN_OK);
}

static void declare_queue(Connection *connection, const char *queue) {
  size_t start = begin_method(connection, CHANNEL, QUEUE_DECLARE);
  put_number(connection, 0, 2); /* reserved */
  put_short_string(connection, queue);
  put_number(connection, DURABLE, 1);
  size_t table = begin_sized(connection);
  put_short_string(connection, "x-queue-type");
  put_number(connection, 'S', 1);
  put_long_string(connection, "quorum", strlen("quorum"));
  end_sized(connection, table);
  end_frame(connection, start);
  await(connection, QUEUE_DECLARE_OK);
}

void amqp_open(Connection *connection, uint16_t port, const char *queue) {
  connect_socket(connection, port);
  log_in(connection);
  open_channel(connection);
  if (queue != NULL) {
    declare_queue(connection, queue);
  }
}

void amqp_select_confirms(Connection *connection) {
  size_t start = begin_method(connection, CHANNEL, CONFIRM_SELECT);
  put_number(connection, 0, 1); /* no flags */
  end_frame(connection, start);
  await(connection, CONFIRM_SELECT_OK);
}

void amqp_consume(Connection *connection, const char *queue, uint16_t prefetch, bool is_replay) {
  size_t start = begin_method(connection, CHANNEL, BASIC_QOS);
  put_number(connection, 0, 4); /* no limit of bytes */
  put_number(connection, prefetch, 2);
  put_number(connection, 0, 1); /* no flags */
  end_frame(connection, start);
  await(connection, BASIC_QOS_OK);

  start = begin_method(connection, CHANNEL, BASIC_CONSUME);
  put_number(connection, 0, 2); /* reserved */
  put_short_string(connection, queue);
  put_short_string(connection, ""); /* the broker chooses the consumer tag */
  put_number(connection, 0, 1);     /* no flags */
  size_t arguments = begin_sized(connection);
  if (is_replay) {
    put_short_string(connection, "x-stream-offset");
    put_number(connection, 'S', 1);
    put_long_string(connection, "first", strlen("first"));
  }
  end_sized(connection, arguments);
  end_frame(connection, start);
  await(connection, BASIC_CONSUME_OK);
}

void amqp_await_confirm(Connection *connection) {
  await(connection, BASIC_ACK);
}

void amqp_close(Connection *connection) {
  size_t start = begin_method(connection, CONTROL, CONNECTION_CLOSE);
  put_number(connection, REPLY_SUCCESS, 2);
  put_short_string(connection, "");
  put_number(connection, NO_METHOD, 4);
  end_frame(connection, start);
  await(connection, CONNECTION_CLOSE_OK);
  close(connection->socket);
  connection->socket = -1;
}

bool amqp_has_room(const Connection *connection, size_t body_length) {
  /* The other half is more than the frames around a body need. */
  return connection->queued + body_length <= BUFFER_BYTES / 2;
}

void amqp_publish(Connection *connection, const char *queue, const uint8_t *body, size_t length) {
  size_t start = begin_method(connection, CHANNEL, BASIC_PUBLISH);
  put_number(connection, 0, 2);     /* reserved */
  put_short_string(connection, ""); /* the default exchange */
  put_short_string(connection, queue);
  put_number(connection, 0, 1); /* no flags */
  end_frame(connection, start);

  start = begin_frame(connection, FRAME_HEADER, CHANNEL);
  put_number(connection, CLASS_BASIC, 2);
  put_number(connection, 0, 2); /* the weight */
  put_number(connection, length, 8);
  put_number(connection, HAS_DELIVERY_MODE, 2);
  put_number(connection, PERSISTENT, 1);
  end_frame(connection, start);

  const size_t largest_part = FRAME_MAX - FRAME_OVERHEAD;
  for (size_t done = 0; done < length; done += largest_part) {
    start = begin_frame(connection, FRAME_BODY, CHANNEL);
    put_bytes(connection, body + done, length - done < largest_part ? length - done : largest_part);
    end_frame(connection, start);
  }
}

void amqp_ack_delivery(Connection *connection) {
  size_t start = begin_method(connection, CHANNEL, BASIC_ACK);
  put_number(connection, connection->delivery_tag, 8);
  put_number(connection, 0, 1); /* this delivery only */
  end_frame(connection, start);
}
