#include "client/gateway/mqtt/message.h"

#include <bsd/string.h>
#include <sherd/attributes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "client/base/conf.h"
#include "client/broker/broker.h"

enum { STATUS_SIZE = 512, ID_BYTES_MAX = 256, CONTENT_TYPE_BYTES_MAX = 256 };

const char *const mqtt_verb_names[MQTT_VERBS] = {"set", "get", "delete"};

static const char *const field_names[MQTT_FIELDS] = {"user", "password", "token",
                                                     "id",   "ttl",      "key"};

struct sherd_bytes mqtt_text(const char *text)
{
    return (struct sherd_bytes){text, text ? strlen(text) : 0};
}

/* Topics */

/* If the next level of *topic is `level`, or any level for NULL, this moves *topic behind it. */
static bool take_level(const char **topic, const char *level)
{
    size_t size = strcspn(*topic, "/");

    if (level && (size != strlen(level) || memcmp(*topic, level, size) != 0)) return false;
    *topic += size + ((*topic)[size] == '/');
    return true;
}

/* Moves behind "sherd/NAME/". */
static bool take_service(const char **topic)
{
    return take_level(topic, BROKER_ROOT) && take_level(topic, NULL);
}

static bool take_verb(const char **topic, enum mqtt_verb *out)
{
    for (enum mqtt_verb verb = 0; verb < MQTT_VERBS; verb++) {
        if (!take_level(topic, mqtt_verb_names[verb])) continue;
        *out = verb;
        return true;
    }
    return false;
}

/* The gateway publishes a reply with its own rights at the broker. A client must not borrow those
 * to send requests, to forge announcements, or to control the broker. */
static bool may_reply_to(const char *topic)
{
    enum mqtt_verb verb;

    if (*topic == '\0' || *topic == '$' || mosquitto_pub_topic_check(topic) != MOSQ_ERR_SUCCESS)
        return false;
    return !take_service(&topic) ||
           !(take_verb(&topic, &verb) || take_level(&topic, BROKER_GATEWAYS));
}

/* Requests. A function that returns a text returns NULL, or what is wrong with the request. */

/* Takes over `value`. Unknown properties are left alone, because brokers and tracers add some. */
static const char *keep_field(struct mqtt_message *m, const char *name, char *value)
{
    size_t i = 0;

    while (i < MQTT_FIELDS && strcasecmp(name, field_names[i]) != 0)
        i++;
    if (i < MQTT_FIELDS && !m->fields[i] && *value != '\0') {
        m->fields[i] = value;
        return NULL;
    }
    free(value);
    return i < MQTT_FIELDS ? "a user property is empty, or is given twice" : NULL;
}

static const char *read_fields(struct mqtt_message *m, const mosquitto_property *at)
{
    const char *fault = NULL;

    for (; at && !fault; at = mosquitto_property_next(at)) {
        char *name = NULL, *value = NULL;

        if (mosquitto_property_identifier(at) != MQTT_PROP_USER_PROPERTY) continue;
        if (!mosquitto_property_read_string_pair(at, MQTT_PROP_USER_PROPERTY, &name, &value, false))
            return "a user property cannot be read";
        fault = keep_field(m, name, value);
        free(name);
    }
    return fault;
}

static const char *read_place(struct mqtt_message *m, const char *rest)
{
    size_t size = strcspn(rest, "/");

    if (size == 0 || size >= sizeof(m->ns))
        return "the topic needs a namespace of 1 to 31 bytes, as in sherd/NAME/get/default/KEY";
    memcpy(m->ns, rest, size);
    take_level(&rest, NULL);
    if (m->fields[MQTT_KEY] && *rest != '\0')
        return "give the key in the topic or in the property 'key', not in both";
    size = strlcpy(m->key, m->fields[MQTT_KEY] ? m->fields[MQTT_KEY] : rest, sizeof(m->key));
    if (size == 0 || size > SHERD_KEY_MAX)
        return "a key of 1 to 1024 bytes must follow the namespace, as in "
               "sherd/NAME/get/default/KEY";
    return NULL;
}

static const char *read_options(struct mqtt_message *m)
{
    const char *ttl = m->fields[MQTT_TTL];

    if (ttl && m->verb != MQTT_SET) return "only a set takes the property 'ttl'";
    if (ttl && (sherd_parse_duration(ttl, 1000, &m->ttl_ms) < 0 || m->ttl_ms == 0))
        return "the property 'ttl' must be a time above zero, such as 30s or 2h";
    if (mqtt_text(m->fields[MQTT_ID]).size > ID_BYTES_MAX)
        return "the property 'id' has at most 256 bytes";
    if (mqtt_text(m->content_type).size > CONTENT_TYPE_BYTES_MAX)
        return "the content type has at most 256 bytes";
    return NULL;
}

static struct mqtt_reply copy_value(struct mqtt_message *m, const struct mosquitto_message *raw)
{
    size_t size = m->verb == MQTT_SET ? (size_t)raw->payloadlen : 0;

    if (size > SHERD_VALUE_MAX)
        return (struct mqtt_reply){.outcome = SHERD_TOO_BIG,
                                   .text = "a value has at most 4 MiB over MQTT"};
    m->value = malloc(size + 1);
    if (!m->value) return (struct mqtt_reply){.outcome = SHERD_NO_MEMORY};
    if (size != 0) memcpy(m->value, raw->payload, size);
    m->value_size = size;
    return (struct mqtt_reply){.outcome = SHERD_OK};
}

struct mqtt_reply mqtt_message_init(struct mqtt_message *m, const struct mosquitto_message *raw,
                                    const mosquitto_property *properties)
{
    const char *rest = raw->topic, *fault = NULL;

    *m = (struct mqtt_message){0};
    mosquitto_property_read_string(properties, MQTT_PROP_RESPONSE_TOPIC, &m->response_topic, false);
    mosquitto_property_read_string(properties, MQTT_PROP_CONTENT_TYPE, &m->content_type, false);
    mosquitto_property_read_binary(properties, MQTT_PROP_CORRELATION_DATA, &m->correlation,
                                   &m->correlation_size, false);
    if (!take_service(&rest) || !take_verb(&rest, &m->verb)) fault = "the topic is no request";
    if (m->response_topic && !may_reply_to(m->response_topic)) {
        free(m->response_topic);
        m->response_topic = NULL;
        fault = "the response topic has a wildcard, begins with $, or is one of the gateways' own";
    }
    if (!fault && m->verb == MQTT_GET && !m->response_topic) fault = "a get needs a response topic";
    if (!fault) fault = read_fields(m, properties);
    if (!fault) fault = read_place(m, rest);
    if (!fault) fault = read_options(m);
    if (fault) return (struct mqtt_reply){.outcome = SHERD_BAD_ARGUMENT, .text = fault};
    return copy_value(m, raw);
}

void mqtt_message_fini(struct mqtt_message *m)
{
    for (size_t i = 0; i < MQTT_FIELDS; i++) {
        if (m->fields[i]) explicit_bzero(m->fields[i], strlen(m->fields[i]));
        free(m->fields[i]);
    }
    free(m->value);
    free(m->content_type);
    free(m->response_topic);
    free(m->correlation);
    *m = (struct mqtt_message){0};
}

/* Replies */

static bool add_pair(mosquitto_property **list, const char *name, const char *value)
{
    return mosquitto_property_add_string_pair(list, MQTT_PROP_USER_PROPERTY, name, value) ==
           MOSQ_ERR_SUCCESS;
}

/* Other protocols can store a type that is no valid MQTT string. It is left out. */
static void add_content_type(mosquitto_property **list, struct sherd_bytes attributes)
{
    char text[CONTENT_TYPE_BYTES_MAX + 1] = "";
    struct sherd_bytes type;

    if (!sherd_attributes_find(attributes, SHERD_ATTRIBUTE_CONTENT_TYPE, &type) || type.size == 0 ||
        type.size >= sizeof(text) ||
        mosquitto_validate_utf8(type.data, (int)type.size) != MOSQ_ERR_SUCCESS)
        return;
    memcpy(text, type.data, type.size);
    mosquitto_property_add_string(list, MQTT_PROP_CONTENT_TYPE, text);
}

static bool describe(mosquitto_property **list, const struct mqtt_message *m,
                     const struct mqtt_reply *reply, const char *text)
{
    char version[SHERD_VERSION_TEXT_SIZE];
    bool is_ok = reply->outcome == SHERD_OK;

    sherd_version_format(reply->version, version);
    add_content_type(list, reply->attributes);
    return add_pair(list, "outcome", sherd_outcome_name(reply->outcome)) &&
           (is_ok ? add_pair(list, "version", version) : add_pair(list, "message", text)) &&
           (!m->fields[MQTT_ID] || add_pair(list, "id", m->fields[MQTT_ID])) &&
           (!reply->is_duplicate || add_pair(list, "duplicate", "true")) &&
           (m->correlation_size == 0 ||
            mosquitto_property_add_binary(list, MQTT_PROP_CORRELATION_DATA, m->correlation,
                                          m->correlation_size) == MOSQ_ERR_SUCCESS);
}

/* The payload of a get is only ever the value, so that no error can be mistaken for one. */
static int publish(const struct mqtt_message *m, const struct mqtt_reply *reply,
                   struct mosquitto *client)
{
    const char *text = reply->text ? reply->text : sherd_outcome_text(reply->outcome);
    mosquitto_property *list = NULL;
    char status[STATUS_SIZE] = "OK";
    int rc = MOSQ_ERR_NOMEM;

    if (reply->outcome != SHERD_OK)
        (void)snprintf(status, sizeof(status), "%s: %s", sherd_outcome_name(reply->outcome), text);

    struct sherd_bytes payload = m->verb == MQTT_GET ? reply->value : mqtt_text(status);

    if (describe(&list, m, reply, text))
        rc = mosquitto_publish_v5(client, NULL, m->response_topic, (int)payload.size, payload.data,
                                  0, false, list);
    mosquitto_property_free_all(&list);
    return rc;
}

void mqtt_message_answer(const struct mqtt_message *m, const struct mqtt_reply *reply,
                         struct mosquitto *client)
{
    static const struct mqtt_reply too_big = {
        .outcome = SHERD_TOO_BIG, .text = "the value is larger than the broker's largest packet"};

    if (publish(m, reply, client) == MOSQ_ERR_OVERSIZE_PACKET && m->verb == MQTT_GET)
        publish(m, &too_big, client);
}
