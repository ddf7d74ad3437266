/* dialer.h - the thread that does what would block a gateway's event loop: it connects to the
 * broker, and asks the cluster for its identity and its prices. */
#ifndef SHERD_CLIENT_GATEWAY_MQTT_DIALER_H
#define SHERD_CLIENT_GATEWAY_MQTT_DIALER_H

#include "client/gateway/core/loop.h"
#include "client/gateway/mqtt/mqtt.h"

enum { MQTT_TOPIC_SIZE = 160, MQTT_ANNOUNCEMENT_SIZE = 512 };

struct mqtt_dialer;

/* A connection, and the topics that belong to it. */
struct mqtt_line {
    struct broker_link link;       /* first, so that libmosquitto's callbacks find the line */
    void *context;                 /* the user's */
    char topic[MQTT_TOPIC_SIZE];   /* sherd/NAME */
    char address[MQTT_TOPIC_SIZE]; /* of the announcement */
};

/* `settings` must outlast the dialer. Returns NULL after it has logged the reason. */
struct mqtt_dialer *mqtt_dialer_start(const struct gateway *gateway,
                                      const struct mqtt_settings *settings);

/* Closes the line, too. Returns false if the thread is blocked, and still runs. NULL is allowed. */
bool mqtt_dialer_stop(struct mqtt_dialer *dialer);

/* Returns NULL until a connection is open. It then belongs to the caller until it is given back. */
struct mqtt_line *mqtt_dialer_take(struct mqtt_dialer *dialer);

/* Closes the connection, logs its failure if it has one, and has a new one opened. After a
 * connection that has served requests, that happens sooner. */
void mqtt_dialer_give_back(struct mqtt_dialer *dialer, bool has_served);

/* Copies the JSON text of the gateway's announcement. */
void mqtt_dialer_announcement(struct mqtt_dialer *dialer, char out[MQTT_ANNOUNCEMENT_SIZE]);

#endif
