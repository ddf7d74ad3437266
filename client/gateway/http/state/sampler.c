#include "client/gateway/http/state/sampler.h"

#include <stdlib.h>
#include <time.h>

#include "client/gateway/http/helper.h"
#include "client/report/diagnosis.h"
#include "client/report/snapshot.h"

enum {
    FRESH_MS = 800, /* so that a client that polls each second always gets a new sample */
    IDLE_MS = 30000,
    STOP_CHECK_NS = 100 * 1000 * 1000,
    NS_PER_S = 1000 * 1000 * 1000,
};

static struct {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    struct http_helper *helper; /* NULL: none takes samples */
    struct http_sample *latest;
    bool is_wanted;
} sampler = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER};

void http_sample_release(struct http_sample *sample)
{
    if (!sample || atomic_fetch_sub(&sample->holders, 1) > 1) return;
    report_health_fini(&sample->health);
    json_decref(sample->history);
    json_decref(sample->snapshot);
    free(sample);
}

/* The helper's thread */

static enum sherd_outcome survey(struct http_sample *s, struct sherd_client *client,
                                 json_t *history)
{
    struct report_health *h = &s->health;

    if (report_health_ask((struct report_source){.client = client}, h) < 0) return SHERD_NO_MEMORY;
    if (h->refusal != SHERD_OK) return h->refusal;
    report_diagnose(h);
    s->space_count = report_space_sum(h, s->spaces);
    s->history = json_copy(history);
    s->snapshot = report_snapshot_take(history, h, NULL);
    s->rebalance_outcome = SHERD_NO_QUORUM;
    if (h->has_info && h->silent < h->members &&
        sherd_rebalance_status(client, &s->rebalance_outcome, &s->rebalance) < 0)
        return SHERD_NO_MEMORY;
    return s->history && s->snapshot ? SHERD_OK : SHERD_NO_MEMORY;
}

/* Without memory there is no sample, and the requests that wait ask again. */
static struct http_sample *take_sample(struct sherd_client *client, json_t *history)
{
    struct http_sample *sample = calloc(1, sizeof(*sample));

    if (!sample) return NULL;
    sample->outcome = survey(sample, client, history);
    sample->ended_ms = gateway_now_ms();
    sample->holders = 1;
    return sample;
}

/* With the lock held. False: the helper is to end. */
static bool await_demand(const struct http_helper *h)
{
    uint64_t until_ms = gateway_now_ms() + IDLE_MS;

    while (!sampler.is_wanted && !atomic_load(&h->must_stop) && gateway_now_ms() < until_ms) {
        struct timespec at;

        clock_gettime(CLOCK_MONOTONIC, &at);
        at.tv_sec += (at.tv_nsec + STOP_CHECK_NS) / NS_PER_S;
        at.tv_nsec = (at.tv_nsec + STOP_CHECK_NS) % NS_PER_S;
        pthread_cond_clockwait(&sampler.wake, &sampler.lock, CLOCK_MONOTONIC, &at);
    }
    return sampler.is_wanted;
}

static void work(struct http_helper *h, struct sherd_client *client)
{
    json_t *history = json_array();
    struct http_sample *sample = NULL;

    pthread_mutex_lock(&sampler.lock);
    while (await_demand(h)) {
        struct http_sample *old = sample;

        pthread_mutex_unlock(&sampler.lock);
        sample = take_sample(client, history);
        pthread_mutex_lock(&sampler.lock);
        sampler.latest = sample;
        sampler.is_wanted = false;
        pthread_mutex_unlock(&sampler.lock);
        http_sample_release(old);
        pthread_mutex_lock(&sampler.lock);
    }
    sampler.latest = NULL;
    sampler.helper = NULL;
    pthread_mutex_unlock(&sampler.lock);
    http_sample_release(sample);
    json_decref(history);
}

/* The servers' threads */

static void on_news(struct http_helper *h, bool has_ended)
{
    if (!has_ended) return;
    pthread_mutex_lock(&sampler.lock);
    if (sampler.helper == h) sampler.helper = NULL; /* it could not open a client */
    pthread_mutex_unlock(&sampler.lock);
    free(h);
}

static struct http_helper *start_helper(struct http_server *server)
{
    struct http_helper *h = calloc(1, sizeof(*h));

    if (!h) return NULL;
    h->options = server->gateway->cluster;
    h->options.timeout_ms = REPORT_HEALTH_TIMEOUT_MS;
    h->work = work;
    h->on_news = on_news;
    if (http_helper_start(server, h) == 0) return h;
    free(h);
    return NULL;
}

static bool is_fresh(uint64_t asked_ms)
{
    return sampler.latest && sampler.latest->ended_ms + FRESH_MS > asked_ms;
}

struct http_sample *http_sample_hold(struct http_server *server, uint64_t asked_ms)
{
    struct http_sample *sample = NULL;

    pthread_mutex_lock(&sampler.lock);
    if (is_fresh(asked_ms)) {
        sample = sampler.latest;
        atomic_fetch_add(&sample->holders, 1);
    } else {
        sampler.is_wanted = true;
        if (!sampler.helper) sampler.helper = start_helper(server);
        pthread_cond_signal(&sampler.wake);
    }
    pthread_mutex_unlock(&sampler.lock);
    return sample;
}

bool http_sample_is_ready(uint64_t asked_ms)
{
    pthread_mutex_lock(&sampler.lock);

    bool is_ready = is_fresh(asked_ms);

    pthread_mutex_unlock(&sampler.lock);
    return is_ready;
}
