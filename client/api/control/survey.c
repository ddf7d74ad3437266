#include "client/api/control/survey.h"

#include <errno.h>
#include <stdlib.h>

#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/base/clock.h"

/* Pings the members of the client's map, and sets *version to the newest map that they follow. */
static int ping_members(struct sherd_client *c, struct sherd_survey *out, uint64_t *version)
{
    struct sherd_engine *e = sherd_client_engine(c);
    const struct sherd_map *map = sherd_engine_map(e);
    struct sherd_question *pings = calloc(map->node_count, sizeof(*pings));
    size_t count = 0;

    if (!pings) return -ENOMEM;
    for (uint16_t i = 0; i < map->node_count; i++)
        if (map->nodes[i].state != SHERD_NODE_REMOVED && !out->answers[i])
            pings[count++] =
                (struct sherd_question){.node = i, .kind = SHERD_PING, .want = SHERD_PONG};

    int rc = sherd_nodes_ask(c, pings, count);

    for (const struct sherd_question *q = pings; rc == 0 && q < pings + count; q++) {
        if (q->outcome != SHERD_OK || sherd_engine_is_of_other_cluster(e, q->node)) continue;
        out->answers[q->node] = true;
        sherd_engine_incarnation_of(e, q->node, &out->incarnation[q->node]);
        if (q->map_version > *version) *version = q->map_version;
    }
    free(pings);
    return rc;
}

static int await_version(struct sherd_client *c, uint64_t version, enum sherd_outcome *outcome)
{
    struct sherd_engine *e = sherd_client_engine(c);
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);
    int rc = 0;

    while (rc >= 0 && version != 0 && sherd_clock_now_us() < end_us &&
           sherd_engine_map(e)->version < version) {
        sherd_engine_refresh(e);
        rc = sherd_engine_poll(e, SHERD_POLL_MS);
    }
    if (version == 0)
        *outcome = SHERD_NO_QUORUM;
    else
        *outcome = sherd_engine_map(e)->version < version ? SHERD_TIMEOUT : SHERD_OK;
    return rc < 0 ? rc : 0;
}

int sherd_survey_take(struct sherd_client *c, enum sherd_outcome *outcome, struct sherd_survey *out)
{
    struct sherd_engine *e = sherd_client_engine(c);
    const struct sherd_map *map = NULL;
    uint64_t version = 0;
    uint16_t asked;
    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);

    *out = (struct sherd_survey){0};
    if (rc < 0) return rc;
    if (!map) {
        *outcome = sherd_engine_map_outcome(e);
        return 0;
    }
    do { /* a newer map may have more nodes */
        asked = map->node_count;
        rc = ping_members(c, out, &version);
        if (rc == 0) rc = await_version(c, version, outcome);
        if (rc < 0 || *outcome != SHERD_OK) return rc;
        map = sherd_engine_map(e);
    } while (map->node_count > asked);
    out->map = malloc(sherd_map_size(map->partition_count));
    if (!out->map) return -ENOMEM;
    sherd_map_copy(out->map, map);
    return 0;
}
