#define _GNU_SOURCE
#include "backlog.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "amqp.h"

/* The states of a message in the ledger. A message that a later one has replaced is ABSENT again. */
enum { ABSENT, WAITING, ACKED, RETURNED };

typedef struct {
  Client *client;
  uint64_t tag;
} Unsettled;

/* What a consumer works on. It has no job while the client is NULL. */
typedef struct {
  Client *client;
  Event delivery;
  int64_t counted_until, ends_at;
} Job;

static Backlog backlog;
static uint8_t *ledger;
static uint64_t ledger_size;
/* For each key, or for each consumer and tenant, the number of its latest message plus 1. */
static uint64_t *latest;
static Unsettled kept[MOST_KEPT + 1];
static uint64_t kept_count, returned, repeated, flagged;
static Job jobs[MOST_CONSUMERS];
static int64_t worked_us[MOST_JOB_TIMES];

void open_ledger(const Backlog *wanted) {
  backlog = *wanted;
  int file = open(backlog.path, O_RDWR);
  if (file < 0) {
    fail("cannot open the ledger %s: %s", backlog.path, strerror(errno));
  }
  ledger_size = (uint64_t)lseek(file, 0, SEEK_END);
  ledger = mmap(NULL, ledger_size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
  if (ledger == MAP_FAILED) {
    fail("cannot map the ledger %s: expected a file with one byte for each message", backlog.path);
  }
  uint64_t count = backlog.mark == KEY ? backlog.range : backlog.mark == TENANT ? backlog.range * (uint64_t)backlog.consumers : 0;
  if (count > 0 && (latest = calloc(count, sizeof *latest)) == NULL) {
    fail("no memory for the keys");
  }
}

/* Looks random, and is the same in each run. */
static uint64_t scatter(uint64_t number, uint64_t range) {
  for (int round = 0; round < 3; round++) {
    number = (number + 1) * 0x9E3779B97F4A7C15U;
    number ^= number >> 32;
  }
  return number % range;
}

static uint64_t tenant_of(uint64_t number) {
  return number / backlog.block % backlog.range;
}

static uint8_t *state_of(uint64_t number) {
  if (number >= ledger_size) {
    fail("a message is not in the ledger: expected a number below %" PRIu64 ", got %" PRIu64, ledger_size, number);
  }
  return &ledger[number];
}

int64_t mark_message(Client *client, uint64_t number, uint8_t *body, int64_t now) {
  memcpy(body + TIME_BYTES, &(uint64_t){htobe64(number)}, NUMBER_BYTES);
  *state_of(number) = WAITING;
  uint64_t value = backlog.mark == TENANT ? tenant_of(number) : scatter(number, backlog.range);
  int64_t due_at = now;
  if (backlog.mark == DELAY || backlog.mark == EXPIRATION) {
    int64_t wait_ms = (backlog.due_at + (int64_t)value - now) / 1000;
    value = wait_ms > 1 ? (uint64_t)wait_ms : 1;
    due_at += (int64_t)value * 1000;
  }
  if (backlog.mark == KEY) {
    if (latest[value] > 0) {
      *state_of(latest[value] - 1) = ABSENT;
    }
    latest[value] = number + 1;
  }
  client->mark = backlog.mark;
  client->mark_value = value;
  return due_at;
}

/* Requeues or rejects random ones of the kept messages, until at most so many are left. Returns their number. */
static uint64_t release_down_to(uint64_t left) {
  uint64_t count = 0;
  for (; kept_count > left; count++) {
    Unsettled *chosen = &kept[scatter(returned + kept_count, kept_count)];
    amqp_settle(chosen->client, chosen->tag, backlog.outcome);
    *chosen = kept[--kept_count];
  }
  return count;
}

/* A message that returns from one consumer can reach another one late. */
static void check_order(const Client *client, const Event *delivery) {
  uint64_t *its_latest = &latest[(uint64_t)client->number * backlog.range + tenant_of(delivery->number)];
  if (delivery->number >= *its_latest) {
    *its_latest = delivery->number + 1;
  } else if (!delivery->is_redelivered || backlog.consumers == 1) {
    fail("a tenant's messages are out of order: expected %" PRIu64 " before %" PRIu64, delivery->number, *its_latest - 1);
  }
}

static uint64_t settle(Client *client, const Event *delivery) {
  uint8_t *state = state_of(delivery->number);
  if (*state == WAITING && backlog.outcome != ACK) {
    *state = RETURNED;
    kept[kept_count++] = (Unsettled){client, delivery->tag};
    uint64_t count = release_down_to(++returned < backlog.expected ? backlog.kept : 0);
    return backlog.outcome == REJECT ? count : 0;
  }
  /* After a change of the leader, a message can come again that this consumer has already rejected or acked. */
  bool is_repeated = *state == ACKED || backlog.outcome == REJECT;
  amqp_settle(client, delivery->tag, backlog.outcome == REJECT ? REJECT : ACK);
  if (is_repeated) {
    repeated++;
    return 0;
  }
  *state = ACKED;
  return 1;
}

uint64_t settle_delivery(Client *client, const Event *delivery, int64_t now) {
  uint8_t state = *state_of(delivery->number);
  if (state == ABSENT) {
    fail("message %" PRIu64 " has arrived, although it was replaced or never published", delivery->number);
  }
  flagged += delivery->is_redelivered;
  if (backlog.mark == TENANT && state == WAITING) {
    check_order(client, delivery);
  }
  if (backlog.outcome == HOLD) {
    return 1;
  }
  if (backlog.job_times == 0) {
    return settle(client, delivery);
  }
  if (jobs[client->number].client != NULL) {
    fail("message %" PRIu64 " has arrived at a consumer that has a job: expected a prefetch of 1", delivery->number);
  }
  jobs[client->number] = (Job){client, *delivery, now, now + backlog.job_us[tenant_of(delivery->number)]};
  return 0;
}

static void count_work(Job *job, int64_t now) {
  if (job->client != NULL) {
    worked_us[tenant_of(job->delivery.number)] += now - job->counted_until;
    job->counted_until = now;
  }
}

uint64_t finish_jobs(int64_t now) {
  uint64_t count = 0;
  for (int i = 0; backlog.job_times > 0 && i < backlog.consumers; i++) {
    if (jobs[i].client != NULL && jobs[i].ends_at <= now) {
      count_work(&jobs[i], now);
      count += settle(jobs[i].client, &jobs[i].delivery);
      jobs[i].client = NULL;
    }
  }
  return count;
}

int64_t next_job_end(void) {
  int64_t first = INT64_MAX;
  for (int i = 0; backlog.job_times > 0 && i < backlog.consumers; i++) {
    if (jobs[i].client != NULL && jobs[i].ends_at < first) {
      first = jobs[i].ends_at;
    }
  }
  return first;
}

static void count_all_work(int64_t now) {
  for (int i = 0; i < backlog.consumers; i++) {
    count_work(&jobs[i], now);
  }
}

void begin_ledger_window(int64_t now) {
  count_all_work(now);
  memset(worked_us, 0, sizeof worked_us);
}

void print_ledger(int64_t now) {
  count_all_work(now);
  printf(", \"repeated\": %" PRIu64 ", \"flagged\": %" PRIu64, repeated, flagged);
  for (int tenant = 0; tenant < backlog.job_times; tenant++) {
    printf(", \"worked_%d_us\": %" PRId64, tenant, worked_us[tenant]);
  }
}
