/* whatif.c - a forecast for the cluster as it is now. */
#include <stdlib.h>

#include "client/api/control/forecast.h"

static bool are_members(const struct sherd_map *map, const bool *is_chosen)
{
    for (size_t i = 0; i < SHERD_WHATIF_NODES; i++)
        if (is_chosen[i] && (i >= map->node_count || map->nodes[i].state == SHERD_NODE_REMOVED))
            return false;
    return true;
}

int sherd_whatif(struct sherd_client *c, const struct sherd_whatif *question,
                 enum sherd_outcome *outcome, struct sherd_whatif_result *out)
{
    struct sherd_survey survey;
    int rc = sherd_survey_take(c, outcome, &survey);

    if (!survey.map) return rc;
    if (are_members(survey.map, question->is_chosen))
        sherd_forecast(&survey, question, out);
    else
        *outcome = SHERD_NOT_FOUND;
    free(survey.map);
    return 0;
}
