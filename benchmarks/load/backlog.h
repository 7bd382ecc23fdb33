/* A backlog that leaves its queue in another order than it came. The publisher marks each message, and the consumers settle each as they are told.
 * They are separate runs, which share a ledger: a file with one byte for each message. */
#ifndef QUORATE_LOAD_BACKLOG_H
#define QUORATE_LOAD_BACKLOG_H

#include "protocol.h"

typedef struct {
  /* The ledger, or NULL if the load has none. */
  const char *path;
  Mark mark;
  /* The marks are spread over so many priorities, groups or keys, or over so many microseconds from due_at. */
  uint64_t range;
  int64_t due_at;
  Outcome outcome;
  /* A consumer keeps so many messages unsettled, and settles a random one of them for each further one. */
  uint64_t kept;
  /* The consumers of this run get so many messages. */
  uint64_t expected;
} Backlog;

enum { MOST_KEPT = 60000 };

void open_ledger(const Backlog *backlog);

/* Numbers the body, enters it into the ledger, and sets the client's mark. Returns when the message is due. */
int64_t mark_message(Client *client, uint64_t number, uint8_t *body, int64_t now);

/* Returns how many messages this delivery has taken out of the queue for good. With HOLD it counts the delivery itself. */
uint64_t settle_delivery(Client *client, const Event *delivery);

/* Prints further fields of the figures. */
void print_ledger(void);

#endif
