#include "client/gateway/mqtt/mqtt.h"

#include <bsd/string.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/mqtt/dialer.h"
#include "client/gateway/mqtt/requests.h"

enum {
    TICK_MS = 100,
    REQUESTS_MAX = 64, /* at once; further ones wait in the broker */
    /* An announcement expires, because a broker that crashes cannot publish the last will. */
    ANNOUNCEMENT_EXPIRY_S = 60,
    ANNOUNCE_EVERY_MS = 20000,
    LEAVE_WITHIN_MS = 2000,
    FILTER_SIZE = MQTT_TOPIC_SIZE + 32,
    REASON_FAILURE_MIN = 0x80,
};

enum phase {
    PHASE_OFFLINE,
    PHASE_CONNECTING,
    PHASE_SUBSCRIBING,
    PHASE_SERVING,
    PHASE_LEAVING, /* it has unsubscribed, but requests may still be on their way */
    PHASE_LEFT,
};

struct gateway_mqtt {
    struct gateway_task task; /* first */
    struct gateway_watcher watcher;
    struct gateway_loop *loop;
    const struct mqtt_settings *settings;
    struct mqtt_dialer *dialer;
    struct mqtt_line *line; /* NULL in PHASE_OFFLINE */
    enum phase phase;
    struct mqtt_requests requests;
    uint64_t tick_ms, announce_ms;
    uint64_t leave_ms; /* not 0: the gateway stops, and waits for the broker until then */
    char announced[MQTT_ANNOUNCEMENT_SIZE];
    bool has_printed;
};

static struct gateway_mqtt *owner_of(void *line) { return ((struct mqtt_line *)line)->context; }

static void fail(struct gateway_mqtt *mqtt, const char *what, const char *why)
{
    struct broker_link *link = &mqtt->line->link;

    (void)snprintf(link->failure, sizeof(link->failure), "%s: %s", what, why);
}

/* Subscriptions */

/* Gateways of one name share a subscription, so the broker gives each request to only one. */
static void change_subscriptions(struct gateway_mqtt *mqtt, enum phase phase)
{
    struct broker_link *link = &mqtt->line->link;
    char filters[MQTT_VERBS][FILTER_SIZE], *list[MQTT_VERBS];

    for (size_t i = 0; i < MQTT_VERBS; i++) {
        (void)snprintf(filters[i], FILTER_SIZE, "%s%s/%s/#",
                       link->can_share ? "$share/" BROKER_ROOT "/" : "", mqtt->line->topic,
                       mqtt_verb_names[i]);
        list[i] = filters[i];
    }
    mqtt->phase = phase;

    int rc = phase == PHASE_SUBSCRIBING
                 ? mosquitto_subscribe_multiple(link->client, NULL, MQTT_VERBS, list, 1, 0, NULL)
                 : mosquitto_unsubscribe_multiple(link->client, NULL, MQTT_VERBS, list, NULL);
    if (rc != MOSQ_ERR_SUCCESS) fail(mqtt, "cannot subscribe", mosquitto_strerror(rc));
}

static void on_subscribed(struct mosquitto *client, void *line, int id, int count,
                          const int *reasons)
{
    struct gateway_mqtt *mqtt = owner_of(line);
    const struct broker *broker = &mqtt->settings->broker;

    (void)client;
    (void)id;
    for (int i = 0; i < count; i++) {
        if (reasons[i] < REASON_FAILURE_MIN) continue;
        fail(mqtt, "the broker refuses the subscription", mosquitto_reason_string(reasons[i]));
        return;
    }
    if (mqtt->phase != PHASE_SUBSCRIBING) return;
    mqtt->phase = PHASE_SERVING;
    mqtt->announce_ms = mqtt->tick_ms = 0;
    log_info("serving %s at the MQTT broker %s:%d", mqtt->line->topic, broker->host, broker->port);
}

static void on_unsubscribed(struct mosquitto *client, void *line, int id)
{
    (void)client;
    (void)id;
    owner_of(line)->phase = PHASE_LEFT;
}

/* A message with the retain flag comes from the broker's store, and would run at each connect. */
static void on_message(struct mosquitto *client, void *line, const struct mosquitto_message *raw,
                       const mosquitto_property *properties)
{
    (void)client;
    if (!raw->retain) mqtt_requests_add(&owner_of(line)->requests, raw, properties);
}

/* The announcement */

static void on_published(struct mosquitto *client, void *line, int id, int reason,
                         const mosquitto_property *properties)
{
    (void)client;
    (void)line;
    (void)id;
    (void)properties;
    if (reason >= REASON_FAILURE_MIN)
        log_warn("the MQTT broker refuses the announcement: %s", mosquitto_reason_string(reason));
}

static void announce(struct gateway_mqtt *mqtt)
{
    struct mqtt_line *line = mqtt->line;
    char text[MQTT_ANNOUNCEMENT_SIZE];
    mosquitto_property *list = NULL;
    int rc = MOSQ_ERR_QOS_NOT_SUPPORTED;

    mqtt_dialer_announcement(mqtt->dialer, text);
    if (gateway_now_ms() < mqtt->announce_ms && strcmp(text, mqtt->announced) == 0) return;
    mosquitto_property_add_int32(&list, MQTT_PROP_MESSAGE_EXPIRY_INTERVAL, ANNOUNCEMENT_EXPIRY_S);
    for (int qos = 1; qos >= 0 && rc == MOSQ_ERR_QOS_NOT_SUPPORTED; qos--)
        rc = mosquitto_publish_v5(line->link.client, NULL, line->address, (int)strlen(text), text,
                                  qos, true, list);
    mosquitto_property_free_all(&list);
    if (rc != MOSQ_ERR_SUCCESS) log_warn("cannot announce the gateway: %s", mosquitto_strerror(rc));
    strlcpy(mqtt->announced, text, sizeof(mqtt->announced));
    mqtt->announce_ms = gateway_now_ms() + ANNOUNCE_EVERY_MS;
    if (mqtt->has_printed) return;
    mqtt->has_printed = true;
    printf("mqtt %s\n", line->topic);
    (void)fflush(stdout);
}

/* The connection */

/* libmosquitto closes a socket that has failed, and another thread may reuse its number at once. So
 * the loop watches a duplicate. */
static void take_line(struct gateway_mqtt *mqtt)
{
    mqtt->line = mqtt_dialer_take(mqtt->dialer);
    if (!mqtt->line) return;

    struct mosquitto *client = mqtt->line->link.client;

    mqtt->line->context = mqtt;
    mqtt->phase = PHASE_CONNECTING;
    mqtt->watcher.fd = fcntl(broker_link_socket(&mqtt->line->link), F_DUPFD_CLOEXEC, 0);
    mosquitto_subscribe_callback_set(client, on_subscribed);
    mosquitto_unsubscribe_callback_set(client, on_unsubscribed);
    mosquitto_publish_v5_callback_set(client, on_published);
    mosquitto_message_v5_callback_set(client, on_message);
}

static void drop_line(struct gateway_mqtt *mqtt)
{
    gateway_loop_watch(mqtt->loop, &mqtt->watcher, 0);
    if (mqtt->watcher.fd >= 0) close(mqtt->watcher.fd);
    mqtt->requests.client = NULL;
    mqtt->line = NULL;
    mqtt_dialer_give_back(mqtt->dialer, mqtt->phase >= PHASE_SERVING);
    mqtt->phase = PHASE_OFFLINE;
}

/* Nothing is read while replies are unsent or many requests run, which bounds the memory. */
static uint32_t wanted_events(const struct gateway_mqtt *mqtt)
{
    if (mqtt->phase == PHASE_CONNECTING && mosquitto_want_write(mqtt->line->link.client))
        return EPOLLIN | EPOLLOUT; /* the handshake of TLS needs both */
    if (mosquitto_want_write(mqtt->line->link.client)) return EPOLLOUT;
    return mqtt->requests.count < REQUESTS_MAX ? EPOLLIN : 0;
}

static void step(struct gateway_mqtt *mqtt, bool is_readable)
{
    struct broker_link *link = &mqtt->line->link;

    if (!broker_link_step(link, is_readable)) {
        drop_line(mqtt);
    } else if (mqtt->phase == PHASE_CONNECTING && link->is_accepted) {
        mqtt->requests.client = link->client;
        change_subscriptions(mqtt, PHASE_SUBSCRIBING);
    }
}

static void on_events(struct gateway_watcher *w, uint32_t events)
{
    step((void *)((char *)w - offsetof(struct gateway_mqtt, watcher)),
         (events & ~(uint32_t)EPOLLOUT) != 0);
}

static void tick(struct gateway_mqtt *mqtt)
{
    mqtt->tick_ms = gateway_now_ms() + TICK_MS;
    if (!mqtt->line && mqtt->leave_ms == 0) take_line(mqtt);
    if (!mqtt->line) return;
    if (mqtt->phase == PHASE_SERVING) announce(mqtt);
    step(mqtt, false);
}

static int turn(struct gateway_task *task)
{
    struct gateway_mqtt *mqtt = (struct gateway_mqtt *)task;

    if (gateway_now_ms() >= mqtt->tick_ms) tick(mqtt);

    int wait_ms = mqtt_requests_turn(&mqtt->requests);
    int rc = mqtt->line ? gateway_loop_watch(mqtt->loop, &mqtt->watcher, wanted_events(mqtt)) : 0;

    if (rc < 0) {
        fail(mqtt, "cannot watch the socket", strerror(-rc));
        drop_line(mqtt);
    }
    return wait_ms >= 0 ? wait_ms : TICK_MS;
}

static bool drain(struct gateway_task *task)
{
    struct gateway_mqtt *mqtt = (struct gateway_mqtt *)task;

    if (mqtt->leave_ms == 0) mqtt->leave_ms = gateway_now_ms() + LEAVE_WITHIN_MS;
    if (mqtt->phase == PHASE_CONNECTING) drop_line(mqtt);
    if (mqtt->phase == PHASE_SUBSCRIBING || mqtt->phase == PHASE_SERVING)
        change_subscriptions(mqtt, PHASE_LEAVING);
    if (mqtt->requests.count != 0) return false;
    if (mqtt->line && (gateway_now_ms() >= mqtt->leave_ms ||
                       (mqtt->phase == PHASE_LEFT && wanted_events(mqtt) == EPOLLIN)))
        drop_line(mqtt);
    return !mqtt->line;
}

struct gateway_mqtt *gateway_mqtt_start(struct gateway *gateway,
                                        const struct mqtt_settings *settings)
{
    const struct broker *broker = &settings->broker;

    if (!broker->is_loopback && !settings->is_security_none &&
        !(broker->has_tls && gateway->users)) {
        log_error("the MQTT broker %s is not on loopback, so the gateway needs mqtts:// and "
                  "sign-in, or --security none; see docs/mqtt.md",
                  broker->host);
        return NULL;
    }

    struct gateway_mqtt *mqtt = calloc(1, sizeof(*mqtt));

    if (!mqtt) {
        log_error("cannot serve MQTT: there is no memory");
        return NULL;
    }
    mqtt->settings = settings;
    mqtt->dialer = mqtt_dialer_start(gateway, settings);
    if (mqtt->dialer) return mqtt;
    free(mqtt);
    return NULL;
}

void gateway_mqtt_attach(struct gateway_mqtt *mqtt, struct gateway_loop *loop)
{
    mqtt->loop = loop;
    mqtt->task = (struct gateway_task){.turn = turn, .drain = drain};
    mqtt->watcher.on_events = on_events;
    mqtt_requests_init(&mqtt->requests, loop);
    gateway_loop_add_task(loop, &mqtt->task);
}

bool gateway_mqtt_stop(struct gateway_mqtt *mqtt)
{
    if (!mqtt) return true;

    bool has_stopped = mqtt_dialer_stop(mqtt->dialer);

    mqtt_requests_fini(&mqtt->requests);
    free(mqtt);
    return has_stopped;
}
