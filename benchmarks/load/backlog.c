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

/* The states of a message in the ledger. A message that a later one has replaced is ABSENT again. */
enum { ABSENT, WAITING, ACKED, RETURNED };

typedef struct {
  Client *client;
  uint64_t tag;
} Unsettled;

static Backlog backlog;
static uint8_t *ledger;
static uint64_t ledger_size;
/* For each key, the number of its latest message plus 1. */
static uint64_t *latest;
static Unsettled kept[MOST_KEPT + 1];
static uint64_t kept_count, returned, repeated;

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
  if (backlog.mark == KEY && (latest = calloc(backlog.range, sizeof *latest)) == NULL) {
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

static uint8_t *state_of(uint64_t number) {
  if (number >= ledger_size) {
    fail("a message is not in the ledger: expected a number below %" PRIu64 ", got %" PRIu64, ledger_size, number);
  }
  return &ledger[number];
}

int64_t mark_message(Client *client, uint64_t number, uint8_t *body, int64_t now) {
  memcpy(body + TIME_BYTES, &(uint64_t){htobe64(number)}, NUMBER_BYTES);
  *state_of(number) = WAITING;
  uint64_t value = scatter(number, backlog.range);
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
    settle_amqp(chosen->client, chosen->tag, backlog.outcome);
    *chosen = kept[--kept_count];
  }
  return count;
}

uint64_t settle_delivery(Client *client, const Event *delivery) {
  uint8_t *state = state_of(delivery->number);
  if (*state == ABSENT) {
    fail("message %" PRIu64 " has arrived, although it was replaced or never published", delivery->number);
  }
  if (backlog.outcome == HOLD) {
    return 1;
  }
  if (*state == WAITING && backlog.outcome != ACK) {
    *state = RETURNED;
    kept[kept_count++] = (Unsettled){client, delivery->tag};
    uint64_t count = release_down_to(++returned < backlog.expected ? backlog.kept : 0);
    return backlog.outcome == REJECT ? count : 0;
  }
  /* After a change of the leader, a message can come again that this consumer has already rejected or acked. */
  bool is_repeated = *state == ACKED || backlog.outcome == REJECT;
  settle_amqp(client, delivery->tag, backlog.outcome == REJECT ? REJECT : ACK);
  if (is_repeated) {
    repeated++;
    return 0;
  }
  *state = ACKED;
  return 1;
}

void print_ledger(void) {
  printf(", \"repeated\": %" PRIu64, repeated);
}
