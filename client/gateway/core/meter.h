/* meter.h - counts the requests of all protocols, and notices a thread that is stuck.
 *
 * Each thread has a meter that only it writes, so counting takes no lock and writes
 * no memory that threads share. Any thread may add the meters up meanwhile. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_METER_H
#define SHERD_CLIENT_GATEWAY_CORE_METER_H

#include <sherd/sherd.h>

#define GATEWAY_KIND_UNKNOWN "unknown"

/* One thread counts further series without their namespace. */
enum { GATEWAY_SERIES_MAX = 1024 };

/* No label may be text that a client has chosen, or clients could make series without end. */
struct gateway_labels {
    const char *protocol, *kind; /* constants of the program */
    const char *ns;              /* it is copied; empty if it is not known to exist */
};

struct gateway_meter;
struct gateway_meters;
struct sherd_metrics;

/* NULL: no memory. */
struct gateway_meters *gateway_meters_new(unsigned threads);
void gateway_meters_free(struct gateway_meters *all);

/* Hands out the next thread's meter. Only one thread may call it, at most `threads` times. */
struct gateway_meter *gateway_meters_take(struct gateway_meters *all);

/* A request is left out if its series is new and there is no memory. */
void gateway_meter_count(struct gateway_meter *meter, struct gateway_labels labels,
                         enum sherd_outcome outcome, uint64_t latency_us);

/* The thread has begun a turn of its loop at this time. 0: it waits for events. */
void gateway_meter_set_busy(struct gateway_meter *meter, uint64_t since_ms);

/* Whether some thread is still in a turn that it began before this time. */
bool gateway_meters_are_stuck(const struct gateway_meters *all, uint64_t before_ms);

/* Adds the requests and their latencies, summed over the threads. */
void gateway_meters_report(const struct gateway_meters *all, struct sherd_metrics *out);

#endif
