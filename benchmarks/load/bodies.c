#include "bodies.h"

#include <stdlib.h>
#include <string.h>

#include "wire.h"

enum { NOISE_BYTES = 1 << 22 };

static uint8_t *noise;
static size_t body_size, taken;

void make_bodies(size_t size, uint64_t seed) {
  uint64_t state = seed | 1;
  size_t length = NOISE_BYTES + size;
  body_size = size;
  if ((noise = malloc(length + sizeof state)) == NULL) {
    fail("no memory for a body of %zu bytes", size);
  }
  for (size_t at = 0; at < length; at += sizeof state) {
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    memcpy(noise + at, &state, sizeof state);
  }
}

uint8_t *next_body(void) {
  return noise + taken++ * body_size % NOISE_BYTES;
}
