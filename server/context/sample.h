/* sample.h - what a server measures of its host and of itself, once a second.
 *
 * The names are the keys in JSON, and docs/context.md explains them. What cannot be read is 0. */
#ifndef SHERD_SERVER_CONTEXT_SAMPLE_H
#define SHERD_SERVER_CONTEXT_SAMPLE_H

#include <stdint.h>

#define SHERD_SAMPLE_MAP(X)          \
    X(busy_percent)                  \
    X(full_percent)                  \
    X(requests_per_second)           \
    X(cpu_percent)                   \
    X(cpu_millicores)                \
    X(memory_used_bytes)             \
    X(memory_total_bytes)            \
    X(disk_used_bytes)               \
    X(disk_total_bytes)              \
    X(disk_percent)                  \
    X(disk_read_bytes_per_second)    \
    X(disk_written_bytes_per_second) \
    X(network_in_bytes_per_second)   \
    X(network_out_bytes_per_second)

struct sherd_sample {
    uint64_t time_ms; /* the node's wall clock at the end of what was measured */
#define X(name) uint64_t name;
    SHERD_SAMPLE_MAP(X)
#undef X
};

#endif
