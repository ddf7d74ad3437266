/* mqtt.h - serves set, get and delete through an MQTT 5 broker (docs/mqtt.md).
 *
 * Unlike the other protocols, it listens nowhere. The gateway is a client of the broker, and one of
 * its threads serves that connection. */
#ifndef SHERD_CLIENT_GATEWAY_MQTT_MQTT_H
#define SHERD_CLIENT_GATEWAY_MQTT_MQTT_H

#include "client/broker/broker.h"
#include "client/gateway/core/loop.h"

enum { MQTT_NAME_SIZE = 64 }; /* with the closing zero */

struct mqtt_settings {
    struct broker broker;
    const char *name; /* the second level of the topics; NULL: a fingerprint of the cluster */
    bool is_security_none;
};

struct gateway_mqtt;

/* Begins to connect. `settings` must outlast the result. Returns NULL after it has logged why. */
struct gateway_mqtt *gateway_mqtt_start(struct gateway *gateway,
                                        const struct mqtt_settings *settings);

/* Lets this loop, which must not run yet, serve the requests. To be called once. */
void gateway_mqtt_attach(struct gateway_mqtt *mqtt, struct gateway_loop *loop);

/* The loop must have been drained. Returns false if a thread is still blocked in a connect, so that
 * the process must end without running its exit handlers. NULL is allowed. */
bool gateway_mqtt_stop(struct gateway_mqtt *mqtt);

#endif
