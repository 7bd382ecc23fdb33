/* What AMQP 0-9-1 can do beyond a Protocol. */
#ifndef QUORATE_LOAD_AMQP_H
#define QUORATE_LOAD_AMQP_H

#include "protocol.h"

enum { DURABLE = 2, EXCLUSIVE = 4 };

/* These wait for the broker. A queue without a name gets one from the broker, and one without a type gets the default. */
Name amqp_declare_queue(Wire *wire, const char *queue, unsigned flags, const char *type);
void amqp_delete_queue(Wire *wire, const char *queue);
void amqp_declare_exchange(Wire *wire, const char *exchange);
void amqp_bind(Wire *wire, const char *queue, const char *exchange, const char *key);
void amqp_reopen_channel(Wire *wire);
void amqp_select_transactions(Wire *wire);
void amqp_commit(Wire *wire);
void amqp_cancel(Wire *wire, const char *tag);

/* Returns the consumer tag. */
Name amqp_consume(Client *client, const char *queue);

/* These only fill the output buffer. The answer to a get is a DELIVERY or EMPTY. */
void amqp_get(Wire *wire, const char *queue);
void amqp_settle(Client *client, uint64_t tag, Outcome outcome);

/* Unlike the protocol's next_event, it leaves each ack to the caller. */
Event amqp_next_unsettled(Client *client);

#endif
