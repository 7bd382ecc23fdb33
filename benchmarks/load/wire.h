/* A connection to 127.0.0.1 with its two buffers. Numbers are big-endian. Every error ends the program with a message. */
#ifndef QUORATE_LOAD_WIRE_H
#define QUORATE_LOAD_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tls.h"

/* The input buffer is large, because a stream can deliver all unconfirmed messages in one frame. Only AMQP cuts a body into frames. */
enum { INPUT_BYTES = 1 << 25, LARGEST_BODY = 1 << 20, LARGEST_AMQP_BODY = 1 << 29 };

typedef struct {
  /* The socket is -1 while the connection is not open. */
  int socket;
  Tls *tls;
  uint8_t *in, *out;
  size_t received, parsed, queued, written;
} Wire;

/* The received bytes that a parser has not read yet. */
typedef struct {
  const uint8_t *at;
  size_t left;
} Bytes;

_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Makes the output buffers large enough for such bodies. It comes before the first wire_open. */
void wire_expect_bodies(size_t length);

/* Makes all later connections use TLS. */
void wire_use_tls(void);

void wire_open(Wire *wire, uint16_t port);
void wire_close(Wire *wire);

/* These only fill the output buffer. A string follows its length, which has that many octets. */
bool wire_has_room(const Wire *wire, size_t body_length);
void put_number(Wire *wire, uint64_t value, size_t octets);
void put_bytes(Wire *wire, const void *bytes, size_t count);
void put_string(Wire *wire, const char *text, size_t octets);
void put_text(Wire *wire, const char *format, ...) __attribute__((format(printf, 2, 3)));
void set_number(Wire *wire, size_t position, uint64_t value, size_t octets);

/* Leaves four octets for the length of what follows. Returns the argument of end_sized. */
size_t begin_sized(Wire *wire);
void end_sized(Wire *wire, size_t start);

/* Writes what the socket takes without waiting. Returns whether the output buffer is empty. */
bool wire_send(Wire *wire);

/* Waits until the output buffer is empty. */
void wire_flush(Wire *wire);

/* Reads from the socket once, which makes all earlier Bytes invalid. */
void wire_receive(Wire *wire);

/* A parser looks at the unparsed bytes, and calls wire_take with them once it knows the length of the frame that follows. wire_take returns false
 * if that frame has not arrived in full. Otherwise it cuts the bytes to the frame, and counts all up to their end as parsed. */
Bytes wire_unparsed(const Wire *wire);
bool wire_take(Wire *wire, Bytes *bytes, size_t length);

const uint8_t *take_bytes(Bytes *bytes, size_t count);
uint64_t take_number(Bytes *bytes, size_t octets);

#endif
