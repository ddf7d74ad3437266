/* stats.h - the counters of one engine's traffic. The connections count messages, records and
 * bytes, and the engine adds what it finds when it reads the answers. */
#ifndef SHERD_CLIENT_NET_STATS_H
#define SHERD_CLIENT_NET_STATS_H

#include <stdint.h>

struct sherd_engine_stats {
    uint64_t messages_in, messages_out, records_in, records_out, bytes_in, bytes_out;
    uint64_t bad_messages; /* refused: not ours, beyond a limit, unknown ids are not counted */
    uint64_t late_answers; /* to operations that had ended */
    uint64_t reconnects, corrupt_shards, hedges;
};

#endif
