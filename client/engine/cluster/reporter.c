#include "client/engine/cluster/reporter.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/value/key_space.h"

enum { REPORT_US = 1000000 };

static_assert((int)SHERD_USAGE_TAKE == (int)SHERD_OP_TAKE, "the kinds begin with the public ones");
static_assert((int)SHERD_USAGE_SOURCES == (int)SHERD_READ_SOURCES, "each source has a count");

void sherd_reporter_fini(struct sherd_reporter *r)
{
    for (unsigned i = 0; i < SHERD_REPORTER_PLACES; i++)
        free(r->places[i].usage);
}

/* Returns NULL if there is no place or no memory for another namespace. */
static struct sherd_usage *usage_of(struct sherd_reporter *r, uint32_t ns)
{
    for (unsigned i = 0; i < r->used; i++)
        if (r->places[i].ns == ns) return r->places[i].usage;
    if (r->used == SHERD_REPORTER_PLACES) return NULL;

    struct sherd_unreported *place = &r->places[r->used];

    if (!place->usage) place->usage = malloc(sizeof(*place->usage));
    if (!place->usage) return NULL;
    memset(place->usage, 0, offsetof(struct sherd_usage, samples));
    place->ns = ns;
    if (r->used++ == 0) r->due_us = r->peers->now_us + REPORT_US;
    return place->usage;
}

void sherd_reporter_count(struct sherd_reporter *r, uint32_t ns, enum sherd_usage_kind kind,
                          enum sherd_outcome outcome, uint64_t begun_us)
{
    struct sherd_usage *usage = usage_of(r, sherd_ns_number(ns));
    uint64_t now_us = r->peers->now_us;

    if (usage) sherd_tally_count(&usage->tallies[kind], outcome, now_us - MIN(begun_us, now_us));
}

void sherd_reporter_count_read(struct sherd_reporter *r, uint32_t ns, enum sherd_read_source source)
{
    struct sherd_usage *usage = usage_of(r, sherd_ns_number(ns));

    r->reads[source]++;
    if (usage) usage->reads[source]++;
}

/* Knuth's linear congruential generator, of which only the high bits are good. */
static uint64_t random_below(struct sherd_reporter *r, uint64_t bound)
{
    r->random_state = r->random_state * UINT64_C(6364136223846793005) + 1;
    return (r->random_state >> 32) * MIN(bound, UINT32_MAX) >> 32;
}

/* This is reservoir sampling, so a busy client copies hardly any key. Reserved keys are left out,
 * because all readers of a namespace see its hot keys. */
void sherd_reporter_note_key(struct sherd_reporter *r, uint32_t ns, struct sherd_bytes key)
{
    struct sherd_usage *usage = sherd_ns_key_is_own(ns, key) ? NULL : usage_of(r, ns);

    if (!usage) return;

    uint64_t at = usage->key_uses++;

    if (at >= SHERD_USAGE_SAMPLES_MAX) at = random_below(r, usage->key_uses);
    if (at >= SHERD_USAGE_SAMPLES_MAX) return;
    usage->samples[at].size = (uint8_t)MIN(key.size, SHERD_USAGE_KEY_BYTES_MAX);
    memcpy(usage->samples[at].bytes, key.data, usage->samples[at].size);
}

/* A message that leaves anyway is best. After that, the node that answered last is the likeliest to
 * be alive. */
static uint64_t fitness(const struct sherd_peer *p)
{
    if (p->straggling || p->slow || sherd_outbox_is_holding(&p->outbox)) return 0;
    return p->batch.count != 0 ? UINT64_MAX : p->heard_us;
}

static struct sherd_peer *choose_peer(struct sherd_reporter *r)
{
    uint16_t count = r->current->map ? r->current->map->node_count : 0;
    uint64_t first = random_below(r, count);
    struct sherd_peer *best = NULL;

    for (uint16_t i = 0; i < count; i++) {
        uint16_t node = (uint16_t)((first + i) % count);
        struct sherd_peer *p = sherd_peers_of(r->peers, node);

        if (!sherd_identity_is_reachable(r->identity, node)) continue;
        if (sherd_peer_refusal(r->peers, p) != SHERD_OK) continue;
        if (!best || fitness(p) > fitness(best)) best = p;
    }
    return best;
}

/* Returns false if the counts must be kept. Those of a namespace that does not exist are dropped.
 */
static bool report(struct sherd_reporter *r, struct sherd_peer *p,
                   const struct sherd_unreported *place)
{
    const struct sherd_namespace *ns = r->current->ns;
    uint8_t body[SHERD_USAGE_BYTES_MAX];
    struct sherd_request request = {.kind = SHERD_USAGE, .shard_frame = -1};

    if (place->ns != 0)
        ns = sherd_namespaces_numbered(&r->current->map->namespaces, (uint16_t)(place->ns - 1));
    if (!ns) return true;
    request.body = (struct sherd_bytes){body, sherd_usage_encode(place->usage, ns->id, body)};
    return sherd_peer_add(r->peers, p, &request, NULL) == 0;
}

void sherd_reporter_send(struct sherd_reporter *r)
{
    struct sherd_peer *p = r->used > 0 ? choose_peer(r) : NULL;

    while (p && r->used > 0 && report(r, p, &r->places[r->used - 1]))
        r->used--;
    r->due_us = r->peers->now_us + REPORT_US;
}
