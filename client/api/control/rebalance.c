/* rebalance.c - the progress of planned moves, and the switch that pauses them. */
#include <errno.h>
#include <sherd/rebalance.h>
#include <stdlib.h>

#include "client/api/control/survey.h"
#include "client/api/map_change.h"
#include "coord/balance/progress.h"
#include "coord/wire/message.h"

static int describe(const struct sherd_survey *survey, struct sherd_rebalance *out)
{
    const struct sherd_namespaces *all = &survey->map->namespaces;
    struct sherd_balance *plan = malloc(sizeof(*plan));
    struct sherd_progress_of_moves progress;

    if (!plan) return -ENOMEM;
    sherd_balance_progress(plan, survey->map, survey->answers, &progress);
    free(plan);
    *out = (struct sherd_rebalance){.is_paused = survey->map->is_rebalance_paused,
                                    .remaining = progress.remaining,
                                    .moving = progress.moving,
                                    .blocked = progress.blocked,
                                    .stranded = progress.stranded,
                                    .unsettled = progress.unsettled};
    for (uint16_t place = 0; place < all->count; place++) {
        const struct sherd_namespace *ns = &all->list[place];

        if (ns->k == 0 || ns->strategy != SHERD_STRATEGY_ERASURE) continue;

        struct sherd_rebalance_ns *row = &out->namespaces[out->namespace_count++];

        memcpy(row->name, ns->name, sizeof(row->name));
        row->id = ns->id;
        row->remaining = progress.remaining_in[place];
    }
    return 0;
}

int sherd_rebalance_status(struct sherd_client *c, enum sherd_outcome *outcome,
                           struct sherd_rebalance *out)
{
    struct sherd_survey survey;
    int rc = sherd_survey_take(c, outcome, &survey);

    if (survey.map) rc = describe(&survey, out);
    free(survey.map);
    return rc;
}

static bool is_in(const struct sherd_map *map, const void *context)
{
    return map->is_rebalance_paused == (*(const uint8_t *)context != 0);
}

int sherd_rebalance_pause(struct sherd_client *c, bool is_paused, enum sherd_outcome *outcome)
{
    uint8_t body = is_paused;
    struct sherd_map_change change = {
        SHERD_REBALANCE, {&body, sizeof(body)},
         is_in, &body
    };

    return sherd_map_change_make(c, &change, outcome);
}
