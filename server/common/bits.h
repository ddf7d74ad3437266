/* bits.h - a set of partitions as an array of bytes: partition i is bit i % 8 of byte i / 8. */
#ifndef SHERD_SERVER_COMMON_BITS_H
#define SHERD_SERVER_COMMON_BITS_H

#include <stdint.h>

static inline bool sherd_bit(const uint8_t *bits, uint16_t i) { return bits[i / 8] >> i % 8 & 1; }

static inline void sherd_put_bit(uint8_t *bits, uint16_t i, bool value)
{
    bits[i / 8] = (uint8_t)((bits[i / 8] & ~(1u << i % 8)) | (unsigned)value << i % 8);
}

#endif
