/* forecast.h - what an outage of some nodes would do, and how much would be rebuilt. */
#ifndef SHERD_CLIENT_REPORT_FORECAST_H
#define SHERD_CLIENT_REPORT_FORECAST_H

#include <sherd/rebalance.h>

#include "client/report/health.h"

struct report_forecast {
    struct sherd_whatif question;
    struct sherd_whatif_result result;
    uint64_t rebuilt_bytes[SHERD_NS_MAX], all_rebuilt_bytes;
};

/* Marks the members that are in the zone. False: there is none. */
bool report_forecast_choose_zone(const struct sherd_client *client, const char *zone,
                                 bool *is_chosen);

/* Answers f->question, which names the nodes. The results are those of sherd_whatif(). */
int report_forecast_ask(const struct report_health *h, struct report_forecast *f,
                        enum sherd_outcome *outcome);

/* The answer in one line. */
const char *report_forecast_summary(const struct sherd_whatif_result *r);

/* A new object, or NULL if memory is short. */
json_t *report_forecast_json(const struct report_forecast *f);

#endif
