/* Loads in which a client repeats one step, and waits for each answer in it. */
#ifndef QUORATE_LOAD_STEPS_H
#define QUORATE_LOAD_STEPS_H

#include "protocol.h"

typedef struct {
  const char *name;
  const Protocol *protocol;
  Target target;
  /* The worker that answers calls has its own port. */
  uint16_t port, worker_port;
  size_t size;
  uint64_t burst;
} Steps;

void open_steps(const Steps *steps);

/* Returns how many operations the step counts for. */
uint64_t take_step(void);

void close_steps(void);

#endif
