#include "tests/chaos/cache.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sherd/sherd.h>

#include "tests/cluster/harness/report.h"

enum { KEYS = 8, PAUSE_MS = 20 };

struct key {
    char name[32];
    uint64_t least, written; /* the bounds of what a read may return */
};

static void fail(const struct key *k, const char *what)
{
    (void)fprintf(stderr, "cache: %s: %s\n", k->name, what);
    _Exit(1);
}

static void run(struct sherd_client *client, const struct key *k, struct sherd_op *op)
{
    op->key = (struct sherd_bytes){k->name, strlen(k->name)};
    if (sherd_run(client, op) < 0) fail(k, "sherd_run fails");
    if (op->outcome == SHERD_LOST) fail(k, "a loss must be a miss");
}

static void write_next(struct sherd_client *client, struct key *k)
{
    struct sherd_op op = {.kind = SHERD_OP_SET};

    k->written++;
    op.value = (struct sherd_bytes){&k->written, sizeof(k->written)};
    run(client, k, &op);
    if (op.outcome == SHERD_OK) k->least = k->written;
}

/* Returns true for a hit. */
static bool read_back(struct sherd_client *client, struct key *k)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};
    uint64_t number = 0;

    run(client, k, &op);
    if (op.outcome != SHERD_OK) return false;
    if (op.result.size == sizeof(number)) memcpy(&number, op.result.data, sizeof(number));
    if (number == 0 || number < k->least || number > k->written) fail(k, "an old or wrong value");
    k->least = number;
    sherd_value_fini(&op.result);
    return true;
}

void *cache_work(void *context)
{
    const struct cache_user *u = context;
    struct sherd_options options = {
        .seeds = u->seeds, .ns = CACHE_NAMESPACE, .timeout_ms = WORKER_TIMEOUT_MS};
    struct sherd_client *client = NULL;
    struct key keys[KEYS] = {0};
    uint64_t random = u->number;
    char error[256] = "";

    for (unsigned i = 0; i < KEYS; i++)
        (void)snprintf(keys[i].name, sizeof(keys[i].name), "%u-%u", u->number, i);
    if (sherd_open(&options, &client, error, sizeof(error)) < 0) fail(keys, error);
    for (; !*u->stop; test_pause_ms(PAUSE_MS)) {
        struct key *k = &keys[test_below(&random, KEYS)];

        if (u->control->pause) continue;
        u->control->busy[u->host]++;
        if (test_below(&random, 4) == 0)
            write_next(client, k);
        else if (read_back(client, k))
            u->control->cache_hits++;
        u->control->busy[u->host]--;
    }
    sherd_close(client);
    return NULL;
}
