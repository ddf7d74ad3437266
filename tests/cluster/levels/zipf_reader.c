/* zipf_reader.c - uses a namespace as a look-aside cache, and prints its hits in a thousand reads.
 *
 * The keys follow Zipf's law with exponent 1. The first third of the reads only warms the cache. */
#include <math.h>
#include <sherd/where.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/support/random.h"

enum { KEYS = 10000, VALUE_BYTES = 4096 };

/* Returns 1 for a hit, 0 for a miss that was then stored, and -1 after a failure. */
static int use(struct sherd_client *client, unsigned number)
{
    static const char bytes[VALUE_BYTES];
    char name[16];
    struct sherd_bytes key = {name, (size_t)snprintf(name, sizeof(name), "%u", number)};
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value value;

    if (sherd_get(client, key, &outcome, &value) < 0) return -1;
    if (outcome == SHERD_OK) {
        sherd_value_fini(&value);
        return 1;
    }
    if (outcome == SHERD_NOT_FOUND &&
        sherd_set(client, key, (struct sherd_bytes){bytes, sizeof(bytes)}, &outcome) == 0 &&
        outcome == SHERD_OK)
        return 0;
    fprintf(stderr, "key %s: %s\n", name, sherd_outcome_text(outcome));
    return -1;
}

/* A key that was never written is nowhere, but a write of it has a place. */
static bool has_place_for_new_key(struct sherd_client *client)
{
    struct sherd_bytes key = {"new", 3};
    enum sherd_outcome where = SHERD_OK, alloc = SHERD_OK;
    struct sherd_location location;

    return sherd_where(client, 0, key, &where, &location) == 0 && where == SHERD_NOT_FOUND &&
           sherd_alloc(client, 0, key, &alloc, &location) == 0 && alloc == SHERD_OK &&
           location.shards == location.slot_count;
}

int main(int argc, char **argv)
{
    long reads = argc == 4 ? strtol(argv[3], NULL, 10) : 0, hits = 0, counted = 0;
    struct sherd_client *client;
    uint64_t random = 1;
    char error[256] = "usage: zipf_reader CONF NAMESPACE READS";

    if (reads < 1 ||
        sherd_open(&(struct sherd_options){.conf = argv[1], .ns = argv[2], .timeout_ms = 30000},
                   &client, error, sizeof(error)) < 0) {
        fprintf(stderr, "%s\n", error);
        return 2;
    }

    int rc = has_place_for_new_key(client) ? 0 : -1;

    for (long i = 0; rc >= 0 && i < reads; i++) {
        double uniform = (double)(random_next(&random) >> 11) / (double)(UINT64_C(1) << 53);

        rc = use(client, (unsigned)pow(KEYS, uniform));
        if (i < reads / 3) continue;
        hits += rc;
        counted++;
    }
    sherd_close(client);
    if (rc >= 0 && counted > 0) printf("%ld\n", 1000 * hits / counted);
    return rc < 0;
}
