/* value.h - values are numbers; their bytes are of different lengths, and broken ones are noticed.
 */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_VALUE_H
#define SHERD_TESTS_SIMULATION_ACTORS_VALUE_H

#include "tests/simulation/cluster.h"

size_t sim_value_write(int64_t value, uint8_t bytes[SIM_VALUE_BYTES_MAX]); /* returns the size */
bool sim_value_read(const uint8_t *bytes, size_t size, int64_t *value);
/* With `k` data shards; the other slots of the code get parity. */
void sim_value_encode(const struct sim_code *code, uint8_t k, const uint8_t *bytes, size_t size,
                      struct sim_shards *out);

/* Makes the coders of a code whose k and m are set. Close it even if that fails. */
bool sim_code_open(struct sim_code *code);
void sim_code_close(struct sim_code *code);

#endif
