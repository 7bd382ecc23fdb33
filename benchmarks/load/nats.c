/* NATS JetStream. A stream must exist for the subject NAME, with a consumer that pushes to deliver.QUEUE. That consumer has the prefetch. */
#define _GNU_SOURCE
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "protocol.h"

/* A line has no line end, and only that of a MSG has a payload. */
typedef struct {
  Bytes line, payload;
} Operation;

static bool begins_with(Bytes line, const char *word) {
  return line.left >= strlen(word) && memcmp(line.at, word, strlen(word)) == 0;
}

/* Removes the part after the last separator, and returns it. */
static Bytes cut_last(Bytes *text, char separator) {
  const uint8_t *found = memrchr(text->at, separator, text->left);
  if (found == NULL) {
    fail("expected '%c' in '%.*s'", separator, (int)text->left, (const char *)text->at);
  }
  Bytes last = {.at = found + 1, .left = (size_t)(text->at + text->left - found - 1)};
  text->left -= last.left + 1;
  return last;
}

/* A blank or the line end follows each number, so the conversion stays within the buffer. */
static uint64_t decimal(Bytes word) {
  return strtoull((const char *)word.at, NULL, 10);
}

/* Returns false if no whole operation has been received. The line of a MSG loses its last word, which is the size. */
static bool next_operation(Wire *wire, Operation *operation) {
  Bytes bytes = wire_unparsed(wire);
  const uint8_t *end = memmem(bytes.at, bytes.left, "\r\n", 2);
  if (end == NULL) {
    return false;
  }
  *operation = (Operation){.line = {.at = bytes.at, .left = (size_t)(end - bytes.at)}};
  take_bytes(&bytes, operation->line.left + 2);
  if (begins_with(operation->line, "MSG ")) {
    operation->payload = (Bytes){.at = bytes.at, .left = decimal(cut_last(&operation->line, ' '))};
    return wire_take(wire, &bytes, operation->payload.left + 2);
  }
  if (begins_with(operation->line, "-ERR")) {
    fail("the broker answered %.*s", (int)operation->line.left, (const char *)operation->line.at);
  }
  if (begins_with(operation->line, "PING")) {
    put_text(wire, "PONG\r\n");
  }
  return wire_take(wire, &bytes, 0);
}

/* Waits until the server has read all that was sent. */
static void ping(Wire *wire) {
  put_text(wire, "PING\r\n");
  wire_flush(wire);
  for (Operation operation;;) {
    if (!next_operation(wire, &operation)) {
      wire_receive(wire);
    } else if (begins_with(operation.line, "PONG")) {
      return;
    }
  }
}

/* The subject of the confirms has this number, so that no publisher gets those of another or of an earlier run. */
static long inbox(const Client *client) {
  static long process;
  if (process == 0) {
    process = getpid();
  }
  return process * 100 + client->number;
}

static void open_client(Client *client, uint16_t port) {
  wire_open(&client->wire, port);
  put_text(&client->wire, "CONNECT {\"verbose\":false}\r\n");
  if (client->is_publisher) {
    put_text(&client->wire, "SUB confirm.%ld.* 1\r\n", inbox(client));
  }
  ping(&client->wire);
}

/* No ping follows, because deliveries could come before its answer. */
static void subscribe(Client *client, const char *queue) {
  put_text(&client->wire, "SUB deliver.%s %s\r\n", queue, queue);
  wire_flush(&client->wire);
}

static void close_client(Client *client) {
  ping(&client->wire);
  wire_close(&client->wire);
}

static void publish(Client *client, const char *subject, const uint8_t *body, size_t length) {
  put_text(&client->wire, "PUB %s confirm.%ld.%" PRIu64 " %zu\r\n", subject, inbox(client), client->published, length);
  put_bytes(&client->wire, body, length);
  put_bytes(&client->wire, "\r\n", 2);
}

static Event next_event(Client *client) {
  for (Operation operation; next_operation(&client->wire, &operation);) {
    Bytes payload = operation.payload;
    if (payload.left == 0) {
      continue;
    }
    if (client->is_publisher) {
      if (memmem(payload.at, payload.left, "\"error\"", strlen("\"error\"")) != NULL) {
        fail("the broker refused a message: %.*s", (int)payload.left, (const char *)payload.at);
      }
      return (Event){.kind = CONFIRM, .number = decimal(cut_last(&operation.line, '.'))};
    }
    Bytes reply = cut_last(&operation.line, ' ');
    put_bytes(&client->wire, "PUB ", 4);
    put_bytes(&client->wire, reply.at, reply.left);
    put_bytes(&client->wire, " 0\r\n\r\n", 6);
    return (Event){.kind = DELIVERY, .count = 1, .published_at = take_number(&payload, TIME_BYTES)};
  }
  return (Event){.kind = NOTHING};
}

const Protocol NATS = {"nats", open_client, subscribe, close_client, publish, next_event};
