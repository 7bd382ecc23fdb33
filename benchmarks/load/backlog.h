/* A backlog that leaves its queue in another order than it came. The publisher marks each message, and the consumers settle each as they are told.
 * They are separate runs, which share a ledger: a file with one byte for each message. */
#ifndef QUORATE_LOAD_BACKLOG_H
#define QUORATE_LOAD_BACKLOG_H

#include "protocol.h"

enum { MOST_KEPT = 60000, MOST_CONSUMERS = 100, MOST_JOB_TIMES = 8 };

typedef struct {
  /* The ledger, or NULL if the load has none. */
  const char *path;
  Mark mark;
  /* The marks are spread over so many priorities, groups, keys or tenants, or over so many microseconds from due_at. */
  uint64_t range;
  int64_t due_at;
  /* So many messages in a row have one tenant. */
  uint64_t block;
  /* The publisher's first number. Earlier messages are a backlog, whose latencies do not count. */
  uint64_t first;
  /* A consumer works so long on a message of each tenant before it acks. Without these times it acks at once. */
  int64_t job_us[MOST_JOB_TIMES];
  int job_times;
  int consumers;
  Outcome outcome;
  /* A consumer keeps so many messages unsettled, and settles a random one of them for each further one. */
  uint64_t kept;
  /* The consumers of this run get so many messages. */
  uint64_t expected;
} Backlog;

void open_ledger(const Backlog *backlog);

/* Numbers the body, enters it into the ledger, and sets the client's mark. Returns when the message is due. */
int64_t mark_message(Client *client, uint64_t number, uint8_t *body, int64_t now);

/* Returns how many messages this delivery has taken out of the queue for good. With HOLD it counts the delivery itself. */
uint64_t settle_delivery(Client *client, const Event *delivery, int64_t now);

/* Acks the messages of the jobs that have ended. Returns how many that has taken out of the queue. */
uint64_t finish_jobs(int64_t now);

/* INT64_MAX without a job. */
int64_t next_job_end(void);

/* Forgets the work until now. */
void begin_ledger_window(int64_t now);

/* Prints further fields of the figures. */
void print_ledger(int64_t now);

#endif
