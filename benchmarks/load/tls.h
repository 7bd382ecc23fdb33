/* TLS on a connected socket. The certificate is not checked, because the broker is on loopback, and no session is resumed. */
#ifndef QUORATE_LOAD_TLS_H
#define QUORATE_LOAD_TLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct ssl_st Tls;

Tls *tls_open(int socket);
void tls_close(Tls *tls);

/* Returns how many bytes the socket has taken. That is 0 only if it is full and the caller does not wait. */
size_t tls_send(Tls *tls, const uint8_t *bytes, size_t count, bool waits);

/* Waits for the socket, and returns all that it has, since no poll would announce what stays in the library. That is 0 after a part of a record. */
size_t tls_receive(Tls *tls, uint8_t *bytes, size_t room);

#endif
