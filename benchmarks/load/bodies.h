/* Each body is another part of one block of noise, because equal bodies would favour a broker that compresses its batches. */
#ifndef QUORATE_LOAD_BODIES_H
#define QUORATE_LOAD_BODIES_H

#include <stddef.h>
#include <stdint.h>

void make_bodies(size_t size, uint64_t seed);

/* The caller may write into the body. */
uint8_t *next_body(void);

#endif
