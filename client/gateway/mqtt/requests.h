/* requests.h - runs MQTT requests: signs each in, checks its rights, and asks the cluster.
 *
 * The requests of one key run one after the other, in the order of their arrival. */
#ifndef SHERD_CLIENT_GATEWAY_MQTT_REQUESTS_H
#define SHERD_CLIENT_GATEWAY_MQTT_REQUESTS_H

#include "client/gateway/core/lanes.h"
#include "client/gateway/core/loop.h"
#include "client/gateway/mqtt/message.h"

struct mqtt_requests {
    struct gateway_loop *loop;
    struct mosquitto *client; /* the owner sets it; while it is NULL, replies are dropped */
    size_t count;             /* that are not answered yet */

    /* For requests.c. */
    struct gateway_lanes lanes;
    STAILQ_HEAD(mqtt_request_list, mqtt_request) paused;
    uint64_t resume_ms;
};

void mqtt_requests_init(struct mqtt_requests *all, struct gateway_loop *loop);
/* No request may be under way. */
void mqtt_requests_fini(struct mqtt_requests *all);

void mqtt_requests_add(struct mqtt_requests *all, const struct mosquitto_message *raw,
                       const mosquitto_property *properties);

/* Starts the requests whose turn has come. Returns as `turn` of struct gateway_task. */
int mqtt_requests_turn(struct mqtt_requests *all);

#endif
