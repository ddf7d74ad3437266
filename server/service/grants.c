#include "server/service/grants.h"

#include <stdbool.h>
#include <string.h>
#include <sys/param.h>

static size_t place_of(const struct sherd_grants *g, uint64_t session)
{
    size_t at = 0;

    while (at < g->count && g->list[at].session != session)
        at++;
    return at;
}

static bool has_asked(const struct sherd_grants *g, const struct sherd_grant *wanted)
{
    for (size_t i = 0; i < g->count; i++)
        if (memcmp(g->list[i].identity, wanted->identity, sizeof(wanted->identity)) == 0)
            return true;
    return false;
}

void sherd_grants_ask(struct sherd_grants *g, const struct sherd_grant *wanted)
{
    if (g->count == SHERD_GRANTS_MAX || has_asked(g, wanted)) return;
    g->list[g->count] = *wanted;
    g->list[g->count++].bytes = MIN(wanted->bytes, g->bytes_max); /* the sum cannot overflow */
}

void sherd_grants_end(struct sherd_grants *g, uint64_t session)
{
    size_t at = place_of(g, session);

    if (at == g->count) return;
    if (at < g->granted) {
        g->bytes -= g->list[at].bytes;
        g->granted--;
    }
    g->count--;
    memmove(&g->list[at], &g->list[at + 1], (g->count - at) * sizeof(g->list[0]));
}

const struct sherd_grant *sherd_grants_next(struct sherd_grants *g, uint64_t now_ms)
{
    struct sherd_grant *next;

    while (g->granted > 0 && g->list[0].end_ms <= now_ms)
        sherd_grants_end(g, g->list[0].session);
    if (g->granted == g->count || g->bytes >= g->bytes_max) return NULL;
    next = &g->list[g->granted++];
    next->end_ms = now_ms + SHERD_GRANT_MS;
    g->bytes += next->bytes;
    return next;
}
