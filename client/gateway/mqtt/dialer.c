#include "client/gateway/mqtt/dialer.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <jansson.h>
#include <pthread.h>
#include <sherd/accounts.h>
#include <sodium/crypto_generichash.h>
#include <sodium/utils.h>
#include <time.h>

#include "client/base/log.h"

enum {
    TURN_MS = 50,
    RETRY_MIN_MS = 100,
    RETRY_MAX_MS = 1000,
    PRICES_EVERY_MS = 5000,
    CLUSTER_TIMEOUT_MS = 1000,
    STOP_WITHIN_S = 3,
    FINGERPRINT_BYTES = 4,
    ID_BYTES = 8,
};

struct mqtt_dialer {
    const struct mqtt_settings *settings;
    bool needs_sign_in;
    pthread_t thread;
    _Atomic bool must_stop;

    /* While `is_open`, these belong to the event loop, and otherwise to the thread. */
    _Atomic bool is_open;
    struct mqtt_line line;
    char logged[BROKER_ERROR_SIZE]; /* the last failure, which is not logged again */
    uint64_t dial_ms, retry_ms;

    pthread_mutex_t lock;
    char announcement[MQTT_ANNOUNCEMENT_SIZE];

    /* For the thread. */
    struct sherd_client *client;
    char id[2 * ID_BYTES + 1], name[MQTT_NAME_SIZE];
};

static void retry_later(struct mqtt_dialer *d, const char *failure)
{
    const struct broker *broker = &d->settings->broker;

    if (*failure != '\0' && strcmp(failure, d->logged) != 0)
        log_warn("no connection to the MQTT broker %s:%d, and the gateway keeps trying: %s",
                 broker->host, broker->port, failure);
    strlcpy(d->logged, failure, sizeof(d->logged));
    d->dial_ms = gateway_now_ms() + d->retry_ms;
    d->retry_ms = 2 * d->retry_ms < RETRY_MAX_MS ? 2 * d->retry_ms : RETRY_MAX_MS;
}

/* The default name differs between clusters, so two that share a broker never get each other's
 * requests. It is a digest, because the cluster's id seeds the hash of the keys. */
static bool find_name(struct mqtt_dialer *d)
{
    uint8_t digest[crypto_generichash_BYTES];
    struct sherd_cluster_info info;
    enum sherd_outcome outcome;

    if (*d->name != '\0') return true;
    if (sherd_cluster_describe(d->client, &outcome, &info) < 0 || outcome != SHERD_OK) return false;

    uint64_t id = htole64(info.cluster);

    crypto_generichash(digest, sizeof(digest), (const uint8_t *)&id, sizeof(id), NULL, 0);
    sodium_bin2hex(d->name, sizeof(d->name), digest, FINGERPRINT_BYTES);
    return true;
}

/* Returns the state of accounting, or NULL if it is not known. */
static json_t *ask_accountant(struct mqtt_dialer *d)
{
    struct sherd_account_result result = {0};

    if (sherd_accounting_describe(d->client, &result) < 0 || !result.json) return NULL;

    json_t *state = json_loads(result.json, 0, NULL);

    free(result.json);
    return state;
}

/* While the accountant does not answer, the last prices stay. */
static void write_announcement(struct mqtt_dialer *d)
{
    json_t *state = ask_accountant(d), *is_enabled = json_object_get(state, "enabled");

    if (!state && *d->announcement != '\0') return;

    json_t *object = json_pack("{ss ss+ ss sb sO? sO?}", "gateway", d->id, "topic", BROKER_ROOT "/",
                               d->name, "version", SHERD_VERSION_TEXT, "sign_in", d->needs_sign_in,
                               "accounting", is_enabled, "prices",
                               json_is_true(is_enabled) ? json_object_get(state, "prices") : NULL);
    char *text = json_dumps(object, JSON_COMPACT);

    pthread_mutex_lock(&d->lock);
    if (text) strlcpy(d->announcement, text, sizeof(d->announcement));
    pthread_mutex_unlock(&d->lock);
    free(text);
    json_decref(object);
    json_decref(state);
}

static void dial(struct mqtt_dialer *d)
{
    struct mqtt_line *line = &d->line;
    char client_id[sizeof(BROKER_ROOT) + sizeof(d->id)];

    (void)snprintf(client_id, sizeof(client_id), BROKER_ROOT "%s", d->id);
    (void)snprintf(line->topic, sizeof(line->topic), BROKER_ROOT "/%s", d->name);
    (void)snprintf(line->address, sizeof(line->address), BROKER_ROOT "/%s/" BROKER_GATEWAYS "/%s",
                   d->name, d->id);
    if (broker_link_open(&line->link, &d->settings->broker, client_id, line->address))
        d->is_open = true;
    else
        retry_later(d, line->link.failure);
}

static void *run(void *argument)
{
    static const struct timespec turn = {.tv_nsec = TURN_MS * 1000000L};
    struct mqtt_dialer *d = argument;
    uint64_t prices_ms = 0;

    for (; !d->must_stop; nanosleep(&turn, NULL)) {
        if (!find_name(d)) {
            retry_later(d, "the cluster does not answer, so the default --mqtt-name is unknown");
            continue;
        }
        if (gateway_now_ms() >= prices_ms) {
            write_announcement(d);
            prices_ms = gateway_now_ms() + PRICES_EVERY_MS;
        }
        if (!d->must_stop && !d->is_open && gateway_now_ms() >= d->dial_ms) dial(d);
    }
    return NULL;
}

static void free_dialer(struct mqtt_dialer *d)
{
    broker_link_close(&d->line.link);
    sherd_close(d->client);
    pthread_mutex_destroy(&d->lock);
    free(d);
}

struct mqtt_dialer *mqtt_dialer_start(const struct gateway *gateway,
                                      const struct mqtt_settings *settings)
{
    struct mqtt_dialer *d = calloc(1, sizeof(*d));
    struct sherd_options options = gateway->cluster;
    char error[BROKER_ERROR_SIZE];
    uint8_t id[ID_BYTES];

    if (!d) {
        log_error("cannot serve MQTT: there is no memory");
        return NULL;
    }
    d->settings = settings;
    d->needs_sign_in = gateway->users != NULL;
    d->retry_ms = RETRY_MIN_MS;
    pthread_mutex_init(&d->lock, NULL);
    arc4random_buf(id, sizeof(id));
    sodium_bin2hex(d->id, sizeof(d->id), id, sizeof(id));
    if (settings->name) strlcpy(d->name, settings->name, sizeof(d->name));
    options.ns = NULL; /* the gateway's namespace need not exist */
    options.timeout_ms = CLUSTER_TIMEOUT_MS;
    if (sherd_open(&options, &d->client, error, sizeof(error)) == 0) {
        if (pthread_create(&d->thread, NULL, run, d) == 0) return d;
        strlcpy(error, "no thread can be started", sizeof(error));
    }
    log_error("cannot serve MQTT: %s", error);
    free_dialer(d);
    return NULL;
}

/* A connect to a host that does not answer can block for minutes. The process ends without it. */
bool mqtt_dialer_stop(struct mqtt_dialer *dialer)
{
    struct timespec end;

    if (!dialer) return true;
    dialer->must_stop = true;
    clock_gettime(CLOCK_REALTIME, &end);
    end.tv_sec += STOP_WITHIN_S;
    if (pthread_timedjoin_np(dialer->thread, NULL, &end) != 0) return false;
    free_dialer(dialer);
    return true;
}

struct mqtt_line *mqtt_dialer_take(struct mqtt_dialer *dialer)
{
    return dialer->is_open ? &dialer->line : NULL;
}

void mqtt_dialer_give_back(struct mqtt_dialer *dialer, bool has_served)
{
    if (has_served) {
        dialer->retry_ms = RETRY_MIN_MS;
        *dialer->logged = '\0';
    }
    retry_later(dialer, dialer->line.link.failure);
    broker_link_close(&dialer->line.link);
    dialer->is_open = false;
}

void mqtt_dialer_announcement(struct mqtt_dialer *dialer, char out[MQTT_ANNOUNCEMENT_SIZE])
{
    pthread_mutex_lock(&dialer->lock);
    memcpy(out, dialer->announcement, MQTT_ANNOUNCEMENT_SIZE);
    pthread_mutex_unlock(&dialer->lock);
}
