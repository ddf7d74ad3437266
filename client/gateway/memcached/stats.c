#include "client/gateway/memcached/stats.h"

#include <inttypes.h>
#include <limits.h>
#include <time.h>
#include <unistd.h>

#include "client/gateway/core/users.h"
#include "client/gateway/memcached/words.h"

#define COUNTER_MAP(X) \
    X(cmd_get)         \
    X(cmd_set)         \
    X(cmd_flush)       \
    X(cmd_touch)       \
    X(get_hits)        \
    X(get_misses)      \
    X(delete_hits)     \
    X(delete_misses)   \
    X(incr_hits)       \
    X(incr_misses)     \
    X(decr_hits)       \
    X(decr_misses)     \
    X(cas_hits)        \
    X(cas_misses)      \
    X(cas_badval)      \
    X(touch_hits)      \
    X(touch_misses)

static struct {
#define X(name) _Atomic uint64_t name;
    COUNTER_MAP(X)
#undef X
} counters;

static void count(enum memcached_status status, _Atomic uint64_t *hits, _Atomic uint64_t *misses)
{
    if (status == MEMCACHED_OK) gateway_count(hits, 1);
    if (status == MEMCACHED_NOT_FOUND) gateway_count(misses, 1);
}

void memcached_stats_count(const struct memcached_request *r, enum memcached_status status)
{
    if (r->command == MEMCACHED_GET && r->has_exptime) {
        gateway_count(&counters.cmd_touch, 1);
        count(status, &counters.touch_hits, &counters.touch_misses);
    } else if (r->command == MEMCACHED_GET) {
        gateway_count(&counters.cmd_get, 1);
        count(status, &counters.get_hits, &counters.get_misses);
    } else if (memcached_is_store(r->command)) {
        gateway_count(&counters.cmd_set, 1);
        if (r->has_cas) count(status, &counters.cas_hits, &counters.cas_misses);
        if (status == MEMCACHED_EXISTS) gateway_count(&counters.cas_badval, 1);
    } else if (r->command == MEMCACHED_DELETE) {
        count(status, &counters.delete_hits, &counters.delete_misses);
    } else if (r->command == MEMCACHED_INCREMENT) {
        count(status, &counters.incr_hits, &counters.incr_misses);
    } else if (r->command == MEMCACHED_DECREMENT) {
        count(status, &counters.decr_hits, &counters.decr_misses);
    } else if (r->command == MEMCACHED_FLUSH) {
        gateway_count(&counters.cmd_flush, 1);
    }
}

static void add(struct gateway_buffer *out, const char *name, uint64_t value)
{
    gateway_buffer_printf(out, " %s %" PRIu64, name, value);
}

static void report_general(const struct gateway *gateway, struct gateway_buffer *out)
{
    add(out, "pid", (uint64_t)getpid());
    add(out, "uptime", (gateway_now_ms() - gateway->started_ms) / 1000);
    add(out, "time", (uint64_t)time(NULL));
    gateway_buffer_add_text(out, " version " MEMCACHED_VERSION_TEXT);
    add(out, "pointer_size", sizeof(void *) * CHAR_BIT);
    add(out, "threads", gateway->threads);
    add(out, "max_connections", gateway->connections_max);
    add(out, "curr_connections", gateway->counters.connections);
    add(out, "total_connections", gateway->counters.connections_total);
    add(out, "rejected_connections", gateway->counters.refused_connections);
    add(out, "refusals", gateway_users_count_refusals());
#define X(name) add(out, #name, counters.name);
    COUNTER_MAP(X)
#undef X
}

void memcached_stats_report(const struct gateway *gateway, const struct memcached_request *r,
                            struct memcached_result *result)
{
    struct sherd_bytes group = {r->key.data, r->key.size};

    if (group.size == 0) {
        report_general(gateway, &result->value);
    } else if (memcached_word_is(group, "settings")) {
        add(&result->value, "maxconns", gateway->connections_max);
        add(&result->value, "num_threads", gateway->threads);
        add(&result->value, "item_size_max", SHERD_VALUE_MAX);
    } else if (memcached_word_is(group, "reset")) {
#define X(name) counters.name = 0;
        COUNTER_MAP(X)
#undef X
    } else if (!memcached_word_is(group, "items") && !memcached_word_is(group, "slabs")) {
        result->status = MEMCACHED_UNKNOWN_COMMAND;
    }
}
