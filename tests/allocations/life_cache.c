/* life_cache.c - a cache that keeps values smaller, and the queues that say what goes from one. */
#include <stdio.h>
#include <string.h>

#include "client/api/client.h"
#include "server/cache/evict.h"
#include "tests/allocations/life.h"

enum { KEYS = 1000, SIZE = 20000, TIMEOUT_MS = 1500 };

static const struct sherd_bytes key = {"page", 4};
static uint8_t bytes[SIZE]; /* all alike: it gets much smaller */

/* Half of the keys stay. What finds no room in a queue is queued when it is seen again. */
static void queue(struct life *l)
{
    struct sherd_evict e = {.policy = SHERD_EVICT_S3FIFO};
    uint64_t hash = 0;
    size_t refused = 0;

    for (uint64_t i = 1; i <= KEYS; i++) {
        if (!sherd_evict_add(&e, i << 32 | i)) refused++;
        if (sherd_evict_peek(&e, &hash))
            sherd_evict_judge(&e, i % 2 ? SHERD_HEAT_HOT : SHERD_HEAT_COLD);
    }
    for (size_t i = 0; i < KEYS && sherd_evict_peek(&e, &hash); i++)
        sherd_evict_tidy(&e);
    if (!l->armed && refused > 0) life_fail(l, "a queue has no room, and there is memory");
    sherd_evict_fini(&e);
}

int life_open_admin(const struct life *l, struct sherd_client **out)
{
    char seed[256];
    const char *seeds[] = {seed};
    struct sherd_engine_config config = {.seeds = seeds,
                                         .seed_count = 1,
                                         .keeper = l->nodes.conf.keeper,
                                         .self_node = -1,
                                         .timeout_ms = TIMEOUT_MS};

    nodes_seed(&l->nodes, seed, sizeof(seed));
    return sherd_client_open(&config, out);
}

static int create(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_ns ns = {
        .name = "pages", .k = 2, .m = 1, .kind = SHERD_NS_CACHE, .compress = true};
    struct sherd_client *admin = NULL;
    int rc = life_open_admin(l, &admin);

    if (rc < 0) return rc;
    rc = sherd_ns_create(admin, &ns, outcome);
    if (rc == 0 && *outcome == SHERD_CONFLICT) *outcome = SHERD_OK; /* it came after all */
    sherd_close(admin);
    return rc;
}

static int drop(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_client *admin = NULL;
    int rc = life_open_admin(l, &admin);

    if (rc < 0) return rc;
    rc = sherd_ns_drop(admin, "pages", outcome);
    if (rc == 0 && *outcome == SHERD_NO_NAMESPACE) *outcome = SHERD_OK;
    sherd_close(admin);
    return rc;
}

static int use(struct life *l, enum sherd_outcome *outcome)
{
    char seeds[256], error[256];
    struct sherd_options options = {.seeds = seeds, .ns = "pages", .timeout_ms = TIMEOUT_MS};
    struct sherd_client *client = NULL;
    struct sherd_value value = {0};
    int rc;

    nodes_seed(&l->nodes, seeds, sizeof(seeds));
    rc = sherd_open(&options, &client, error, sizeof(error));
    if (rc == 0) rc = sherd_set(client, key, (struct sherd_bytes){bytes, SIZE}, outcome);
    if (rc == 0 && *outcome == SHERD_OK) rc = sherd_get(client, key, outcome, &value);
    if (rc == 0 && *outcome == SHERD_OK &&
        (value.size != SIZE || memcmp(value.data, bytes, SIZE) != 0))
        life_fail(l, "a compressed value is not what was written");
    sherd_value_fini(&value);
    sherd_close(client);
    return rc;
}

void life_cache(struct life *l)
{
    queue(l);
    life_until_done(l, "a cache is made", create);
    life_until_done(l, "a cache is used", use);
    life_until_done(l, "a cache is dropped", drop);
}
