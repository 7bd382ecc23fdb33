/* As much of an AMQP 0-9-1 client as the load generator needs: one channel for each connection, to 127.0.0.1, as guest.
 * Every error ends the program with a message. */
#ifndef QUORATE_LOAD_AMQP_H
#define QUORATE_LOAD_AMQP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BUFFER_BYTES = 1 << 22, LARGEST_BODY = BUFFER_BYTES / 4 };

typedef struct {
  int socket;
  uint8_t in[BUFFER_BYTES];
  size_t received, parsed;
  uint8_t out[BUFFER_BYTES];
  size_t queued, written;
  /* The delivery that is arriving. */
  uint64_t delivery_tag, body_left;
  bool is_body_start;
} Connection;

typedef struct {
  enum { NOTHING, CONFIRM, BODY_START, BODY_PART } kind;
  /* CONFIRM: the number of the message, and whether all earlier ones are meant too. */
  uint64_t number;
  bool is_multiple;
  /* BODY_START and BODY_PART: valid until the next amqp_receive. */
  const uint8_t *bytes;
  size_t length;
  bool is_body_end;
} Event;

_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* These wait for the broker's answer. amqp_open also declares the quorum queue, as applications do, unless it is NULL. */
void amqp_open(Connection *connection, uint16_t port, const char *queue);
void amqp_select_confirms(Connection *connection);
void amqp_consume(Connection *connection, const char *queue, uint16_t prefetch, bool is_replay);
void amqp_await_confirm(Connection *connection);
void amqp_close(Connection *connection);

/* These only fill the output buffer. */
bool amqp_has_room(const Connection *connection, size_t body_length);
void amqp_publish(Connection *connection, const char *queue, const uint8_t *body, size_t length);
void amqp_ack_delivery(Connection *connection);

/* Writes what the socket takes without waiting. Returns whether the output buffer is empty. */
bool amqp_send(Connection *connection);

/* Reads from the socket once. amqp_next_event then returns the events, and at last NOTHING. */
void amqp_receive(Connection *connection);
Event amqp_next_event(Connection *connection);

#endif
