/* context.h - the measured state of a node and its host: the present, and the history.
 *
 * It belongs to the service's thread, which is also the thread that it measures. */
#ifndef SHERD_SERVER_CONTEXT_CONTEXT_H
#define SHERD_SERVER_CONTEXT_CONTEXT_H

#include <jansson.h>

#include "coord/base/strain.h"
#include "server/context/sampler.h"
#include "server/context/timeline.h"

enum { SHERD_STRAIN_SAMPLES = 3 };

/* Too large for a stack. Zero it, and set `host.root` and `host.folder`. */
struct sherd_context {
    struct sherd_reading last;
    uint64_t count; /* of samples */
    struct sherd_sample now;
    uint8_t busy_percents[SHERD_STRAIN_SAMPLES]; /* the latest, in a ring */
    struct sherd_timeline timeline;
    struct sherd_host host;
};

/* True once in each second of the monotonic clock. */
bool sherd_context_is_due(const struct sherd_context *c, uint64_t now_us);

/* Reads the host. The first call makes no sample, since rates need two readings. */
void sherd_context_sample(struct sherd_context *c, const struct sherd_service_reading *service);

struct sherd_strain sherd_context_strain(const struct sherd_context *c);

/* The latest sample. NULL if there is none yet, or no memory. */
json_t *sherd_context_now_json(const struct sherd_context *c);

/* The answer to CONTEXT (docs/context.md), for free(). NULL: no memory. */
char *sherd_context_text(const struct sherd_context *c, uint64_t last_ms);

#endif
