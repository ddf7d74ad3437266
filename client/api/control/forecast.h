/* forecast.h - what an outage of some nodes would do to each namespace.
 *
 * It follows the quorums of the partitions as they are, and the rules by which the keeper marks
 * nodes out and fills their slots (PROTOCOL 7.7). */
#ifndef SHERD_CLIENT_API_CONTROL_FORECAST_H
#define SHERD_CLIENT_API_CONTROL_FORECAST_H

#include <sherd/rebalance.h>

#include "client/api/control/survey.h"

void sherd_forecast(const struct sherd_survey *survey, const struct sherd_whatif *question,
                    struct sherd_whatif_result *out);

#endif
