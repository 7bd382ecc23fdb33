#define _GNU_SOURCE
#include "tls.h"

#include "wire.h"

/* All other loads must build without OpenSSL. */
#if __has_include(<openssl/ssl.h>)
#include <fcntl.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>

static void await_socket(const Tls *tls, short events) {
  poll(&(struct pollfd){.fd = SSL_get_fd(tls), .events = events}, 1, -1);
}

Tls *tls_open(int socket) {
  static SSL_CTX *context;
  if (context == NULL) {
    context = SSL_CTX_new(TLS_client_method());
    signal(SIGPIPE, SIG_IGN); /* OpenSSL writes without MSG_NOSIGNAL */
  }
  Tls *tls = SSL_new(context);
  if (tls == NULL || SSL_set_fd(tls, socket) != 1 || SSL_connect(tls) != 1) {
    fail("the TLS handshake failed");
  }
  SSL_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE);
  SSL_set_read_ahead(tls, 1);
  fcntl(socket, F_SETFL, O_NONBLOCK);
  return tls;
}

void tls_close(Tls *tls) {
  SSL_shutdown(tls);
  SSL_free(tls);
}

size_t tls_send(Tls *tls, const uint8_t *bytes, size_t count, bool waits) {
  size_t sent = 0;
  while (SSL_write_ex(tls, bytes, count, &sent) != 1) {
    if (SSL_get_error(tls, 0) != SSL_ERROR_WANT_WRITE) {
      fail("cannot write to the broker over TLS");
    }
    if (!waits) {
      return 0;
    }
    await_socket(tls, POLLOUT);
  }
  return sent;
}

size_t tls_receive(Tls *tls, uint8_t *bytes, size_t room) {
  size_t total = 0;
  await_socket(tls, POLLIN);
  for (size_t count; total < room && SSL_read_ex(tls, bytes + total, room - total, &count) == 1;) {
    total += count;
  }
  if (total == 0 && SSL_get_error(tls, 0) != SSL_ERROR_WANT_READ) {
    fail("cannot read from the broker over TLS");
  }
  return total;
}

#else
#pragma GCC diagnostic ignored "-Wunused-parameter"

static _Noreturn void refuse(void) {
  fail("TLS needs the headers of OpenSSL (apt-get install libssl-dev)");
}

Tls *tls_open(int socket) { refuse(); }
void tls_close(Tls *tls) { refuse(); }
size_t tls_send(Tls *tls, const uint8_t *bytes, size_t count, bool waits) { refuse(); }
size_t tls_receive(Tls *tls, uint8_t *bytes, size_t room) { refuse(); }
#endif
