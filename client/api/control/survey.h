/* survey.h - the newest map, and which of its nodes answer at this moment. */
#ifndef SHERD_CLIENT_API_CONTROL_SURVEY_H
#define SHERD_CLIENT_API_CONTROL_SURVEY_H

#include <sherd/sherd.h>

#include "coord/map/map.h"

struct sherd_survey {
    struct sherd_map *map; /* a copy, which the caller frees; NULL unless the outcome is OK */
    bool answers[SHERD_NODES_MAX];
    uint64_t incarnation[SHERD_NODES_MAX]; /* of those that answer */
};

/* Silent nodes cost one timeout together. 0, or negative errno. */
int sherd_survey_take(struct sherd_client *c, enum sherd_outcome *outcome,
                      struct sherd_survey *out);

#endif
