/* message.h - what an MQTT request says, and how its reply is written (docs/mqtt.md). */
#ifndef SHERD_CLIENT_GATEWAY_MQTT_MESSAGE_H
#define SHERD_CLIENT_GATEWAY_MQTT_MESSAGE_H

#include <mosquitto.h>
#include <sherd/sherd.h>

enum mqtt_verb { MQTT_SET, MQTT_GET, MQTT_DELETE, MQTT_VERBS };

extern const char *const mqtt_verb_names[MQTT_VERBS];

/* The user properties of a request. */
enum mqtt_field { MQTT_USER, MQTT_PASSWORD, MQTT_TOKEN, MQTT_ID, MQTT_TTL, MQTT_KEY, MQTT_FIELDS };

/* It owns all that it points to. A text that the request lacks is NULL. */
struct mqtt_message {
    enum mqtt_verb verb;
    char ns[SHERD_NS_NAME_SIZE];
    char key[SHERD_KEY_MAX + 1];
    void *value;
    size_t value_size;
    uint64_t ttl_ms; /* 0: the namespace's default */
    char *fields[MQTT_FIELDS];
    char *content_type, *response_topic;
    void *correlation;
    uint16_t correlation_size;
};

struct mqtt_reply {
    enum sherd_outcome outcome;
    const char *text; /* why it failed; NULL: the usual sentence of the outcome */
    struct sherd_version version;
    struct sherd_bytes value, attributes;
    bool is_duplicate;
};

/* Returns a reply whose outcome is OK if the request can run. Whatever the outcome, the message can
 * be answered, and must be given to mqtt_message_fini(). */
struct mqtt_reply mqtt_message_init(struct mqtt_message *m, const struct mosquitto_message *raw,
                                    const mosquitto_property *properties);
void mqtt_message_fini(struct mqtt_message *m);

/* Publishes the reply on the response topic, which the message must have. */
void mqtt_message_answer(const struct mqtt_message *m, const struct mqtt_reply *reply,
                         struct mosquitto *client);

/* NULL gives no bytes. */
struct sherd_bytes mqtt_text(const char *text);

#endif
