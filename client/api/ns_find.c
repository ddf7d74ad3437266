/* ns_find.c - finds the number of a namespace by its name, or waits for one by its number. */
#include <bsd/string.h>
#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>

#include "client/api/client.h"
#include "client/api/completion.h"
#include "client/base/clock.h"

struct search {
    struct sherd_engine *engine;
    struct sherd_client_cleanup cleanup;
    struct sherd_wait wait;
    struct sherd_alarm alarm;
    uint64_t end_us, ask_us;
    char name[SHERD_NAMESPACE_BYTES_MAX]; /* empty if what was given is no name */
    uint32_t number;                      /* if not 0, that is wanted in place of a name */
    uint32_t *ns;
    sherd_done_fn *done;
    void *context;
};

static void free_search(void *context)
{
    struct search *s = context;

    sherd_engine_cancel_wait(s->engine, &s->wait);
    sherd_engine_cancel_alarm(s->engine, &s->alarm);
    sherd_client_remove_cleanup(&s->cleanup);
    free(s);
}

static const struct sherd_namespace *find(const struct search *s)
{
    const struct sherd_map *map = sherd_engine_map(s->engine);

    if (map && s->number != 0)
        return sherd_namespaces_numbered(&map->namespaces, (uint16_t)(s->number - 1));
    return map && s->name[0] != '\0' ? sherd_namespaces_named(&map->namespaces, s->name) : NULL;
}

static void finish(void *context)
{
    struct search *s = context;
    enum sherd_outcome outcome = sherd_engine_map_outcome(s->engine);
    const struct sherd_namespace *found = outcome == SHERD_OK ? find(s) : NULL;
    sherd_done_fn *done = s->done;
    void *done_context = s->context;

    if (s->ns) *s->ns = found ? found->id + 1U : 0;
    free_search(s);
    done(done_context, outcome == SHERD_OK && !found ? SHERD_NO_NAMESPACE : outcome);
}

/* The namespace may have been made a moment ago, so the nodes are asked for a newer map. */
static bool has_appeared(void *context)
{
    struct search *s = context;
    uint64_t now_us = sherd_clock_now_us();

    if (find(s)) return true;
    if (now_us >= s->ask_us) {
        sherd_engine_refresh(s->engine);
        s->ask_us = now_us + SHERD_POLL_MS * UINT64_C(1000);
    }
    return false;
}

static void on_map(void *context)
{
    struct search *s = context;

    if (find(s) || sherd_engine_map_outcome(s->engine) != SHERD_OK ||
        (s->name[0] == '\0' && s->number == 0))
        finish(s);
    else
        sherd_engine_set_alarm(s->engine, &s->alarm, s->end_us);
}

static struct search *start(struct sherd_client *c, const char *name, uint32_t number, uint32_t *ns,
                            sherd_done_fn *done, void *context)
{
    struct search *s = calloc(1, sizeof(*s));

    if (!s) return NULL;
    s->engine = sherd_client_engine(c);
    s->cleanup = (struct sherd_client_cleanup){.run = free_search, .context = s};
    s->alarm = (struct sherd_alarm){.ring = finish, .is_ready = has_appeared, .context = s};
    s->end_us = sherd_clock_now_us() + SHERD_NAMESPACE_US;
    if (sherd_namespace_is_name(name)) strlcpy(s->name, name, sizeof(s->name));
    s->number = number;
    s->ns = ns;
    s->done = done;
    s->context = context;
    sherd_client_add_cleanup(c, &s->cleanup);
    sherd_engine_await_map(s->engine, &s->wait, sherd_client_timeout_ms(c), on_map, s);
    return s;
}

int sherd_ns_find_submit(struct sherd_client *c, const char *name, uint32_t *ns,
                         sherd_done_fn *done, void *context)
{
    if (!done) return -EINVAL;
    return start(c, name, 0, ns, done, context) ? 0 : -ENOMEM;
}

int sherd_ns_await_submit(struct sherd_client *c, uint32_t ns, sherd_done_fn *done, void *context)
{
    if (!done || sherd_ns_number(ns) == 0 || sherd_ns_number(ns) > UINT16_MAX) return -EINVAL;
    return start(c, "", sherd_ns_number(ns), NULL, done, context) ? 0 : -ENOMEM;
}

int sherd_ns_find(struct sherd_client *c, const char *name, uint32_t *ns,
                  enum sherd_outcome *outcome)
{
    struct sherd_completion completion = {0};
    int rc = sherd_engine_check_poll(sherd_client_engine(c));

    *ns = 0;
    *outcome = SHERD_NO_CLUSTER;
    if (rc < 0) return rc;

    struct search *s = start(c, name, 0, ns, sherd_completion_done, &completion);

    if (!s) return -ENOMEM;
    rc = sherd_engine_poll_until(s->engine, &completion.is_done);
    if (completion.is_done)
        *outcome = completion.outcome;
    else
        free_search(s);
    return rc;
}
