#define _GNU_SOURCE
#include "wire.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static size_t output_bytes = 4 * LARGEST_BODY;
static bool uses_tls;

void fail(const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  fputs("load: ", stderr);
  vfprintf(stderr, format, arguments);
  fputc('\n', stderr);
  va_end(arguments);
  exit(EXIT_FAILURE);
}

void wire_expect_bodies(size_t length) {
  if (length > LARGEST_BODY) {
    output_bytes = 4 * length;
  }
}

void wire_use_tls(void) {
  uses_tls = true;
}

void wire_open(Wire *wire, uint16_t port) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  int on = 1;
  /* The buffers outlive a connection, so that a load with one connection for each message pays for them once. */
  if (wire->in == NULL && (wire->in = malloc(INPUT_BYTES + output_bytes)) == NULL) {
    fail("no memory for the buffers of a connection");
  }
  wire->out = wire->in + INPUT_BYTES;
  wire->received = wire->parsed = wire->queued = wire->written = 0;
  wire->socket = socket(AF_INET, SOCK_STREAM, 0);
  if (wire->socket < 0 || setsockopt(wire->socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      connect(wire->socket, (struct sockaddr *)&address, sizeof address) != 0) {
    fail("cannot connect to port %d: %s", port, strerror(errno));
  }
  wire->tls = uses_tls ? tls_open(wire->socket) : NULL;
}

void wire_close(Wire *wire) {
  if (wire->tls != NULL) {
    tls_close(wire->tls);
  }
  close(wire->socket);
  wire->socket = -1;
}

/* ---- writing */

bool wire_has_room(const Wire *wire, size_t body_length) {
  /* The other half is more than the frames around a body need. */
  return wire->queued + body_length <= output_bytes / 2;
}

/* Returns the position of the reserved bytes. */
static size_t reserve(Wire *wire, size_t count) {
  if (count > output_bytes - wire->queued) {
    fail("the broker does not read: more than %zu bytes are waiting", output_bytes);
  }
  wire->queued += count;
  return wire->queued - count;
}

void set_number(Wire *wire, size_t position, uint64_t value, size_t octets) {
  for (size_t i = octets; i > 0; i--, value >>= 8) {
    wire->out[position + i - 1] = (uint8_t)value;
  }
}

void put_number(Wire *wire, uint64_t value, size_t octets) {
  set_number(wire, reserve(wire, octets), value, octets);
}

void put_bytes(Wire *wire, const void *bytes, size_t count) {
  memcpy(wire->out + reserve(wire, count), bytes, count);
}

void put_string(Wire *wire, const char *text, size_t octets) {
  put_number(wire, strlen(text), octets);
  put_bytes(wire, text, strlen(text));
}

void put_text(Wire *wire, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  int count = vsnprintf((char *)wire->out + wire->queued, output_bytes - wire->queued, format, arguments);
  va_end(arguments);
  /* The text is whole only if its closing zero had room as well. */
  reserve(wire, (size_t)count + 1);
  wire->queued--;
}

size_t begin_sized(Wire *wire) {
  put_number(wire, 0, 4);
  return wire->queued;
}

void end_sized(Wire *wire, size_t start) {
  set_number(wire, start - 4, wire->queued - start, 4);
}

static size_t send_plain(int socket, const uint8_t *bytes, size_t count, bool waits) {
  ssize_t sent = send(socket, bytes, count, waits ? MSG_NOSIGNAL : MSG_NOSIGNAL | MSG_DONTWAIT);
  if (sent < 0 && errno != EAGAIN) {
    fail("cannot write to the broker: %s", strerror(errno));
  }
  return sent < 0 ? 0 : (size_t)sent;
}

static bool send_queued(Wire *wire, bool waits) {
  while (wire->written < wire->queued) {
    const uint8_t *bytes = wire->out + wire->written;
    size_t left = wire->queued - wire->written;
    size_t count = wire->tls != NULL ? tls_send(wire->tls, bytes, left, waits) : send_plain(wire->socket, bytes, left, waits);
    if (count == 0) {
      return false;
    }
    wire->written += count;
  }
  wire->written = wire->queued = 0;
  return true;
}

bool wire_send(Wire *wire) {
  return send_queued(wire, false);
}

void wire_flush(Wire *wire) {
  send_queued(wire, true);
}

/* ---- reading */

void wire_receive(Wire *wire) {
  if (wire->parsed > 0) {
    wire->received -= wire->parsed;
    memmove(wire->in, wire->in + wire->parsed, wire->received);
    wire->parsed = 0;
  }
  if (wire->tls != NULL) {
    wire->received += tls_receive(wire->tls, wire->in + wire->received, INPUT_BYTES - wire->received);
    return;
  }
  ssize_t count = recv(wire->socket, wire->in + wire->received, INPUT_BYTES - wire->received, 0);
  if (count <= 0) {
    fail("cannot read from the broker: %s", count == 0 ? "it closed the connection" : strerror(errno));
  }
  wire->received += (size_t)count;
}

Bytes wire_unparsed(const Wire *wire) {
  return (Bytes){.at = wire->in + wire->parsed, .left = wire->received - wire->parsed};
}

bool wire_take(Wire *wire, Bytes *bytes, size_t length) {
  if (length > INPUT_BYTES - LARGEST_BODY) {
    fail("a frame is too large: expected at most %d bytes, got %zu", INPUT_BYTES - LARGEST_BODY, length);
  }
  if (bytes->left < length) {
    return false;
  }
  bytes->left = length;
  wire->parsed = (size_t)(bytes->at - wire->in) + length;
  return true;
}

const uint8_t *take_bytes(Bytes *bytes, size_t count) {
  if (count > bytes->left) {
    fail("a frame is too short: expected %zu more bytes, got %zu", count, bytes->left);
  }
  bytes->at += count;
  bytes->left -= count;
  return bytes->at - count;
}

uint64_t take_number(Bytes *bytes, size_t octets) {
  const uint8_t *at = take_bytes(bytes, octets);
  uint64_t value = 0;
  for (size_t i = 0; i < octets; i++) {
    value = value << 8 | at[i];
  }
  return value;
}
