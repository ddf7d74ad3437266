/* free_rider.c - a tenant's native client that sends requests which the library never would.
 *
 * Usage: free_rider write|read|list NAMESPACE. SHERD_CONF and SHERD_CREDENTIAL name the test's
 * cluster and the user. `write` fails if a node accepts a write under any disguise. `read` and
 * `list` fetch all shards of the key "kept" 100 times, without an ordinary read. */
#include <err.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/client.h"
#include "client/engine/maps.h"

enum { TIMEOUT_MS = 20000, ROUNDS = 100 };

static struct sherd_engine *engine;
static uint16_t ns_id;

struct reply {
    bool is_done;
    uint8_t kind, reason;
};

static void on_answer(void *context, const struct sherd_answer *a)
{
    if (!a) errx(1, "a node does not answer");
    *(struct reply *)context = (struct reply){true, a->kind, a->reason};
}

/* Sends the request to each holder of the key, and expects this answer. */
static void expect(struct sherd_request r, const char *name, bool is_reserved, struct reply wanted)
{
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    struct sherd_bytes within = {name, strlen(name)};
    struct sherd_bytes key = {bytes, sherd_key_in_space(ns_id, is_reserved, within, bytes)};

    r.partition = sherd_maps_partition_of(sherd_engine_map(engine), key);

    struct sherd_partition p = *sherd_map_partition(sherd_engine_map(engine), r.partition);

    if (r.kind != SHERD_LIST) r.key = key;
    r.epoch = p.epoch;
    r.ballot = r.version = (struct sherd_ballot){sherd_engine_clock_in(engine, 0),
                                                 sherd_engine_client(engine), p.epoch};
    for (r.slot = 0; r.slot < sherd_partition_slots(&p); r.slot++) {
        struct reply got = {0};

        while (!sherd_engine_is_reachable(engine, p.node[r.slot]))
            sherd_engine_poll(engine, SHERD_POLL_MS);
        if (sherd_engine_call(engine, p.node[r.slot], &r, TIMEOUT_MS, on_answer, &got) < 0 ||
            sherd_engine_poll_until(engine, &got.is_done) < 0)
            errx(1, "a request cannot be sent");
        if (got.kind != wanted.kind || got.reason != wanted.reason)
            errx(1, "%s: the answer is %u, with the reason %u", name, got.kind, got.reason);
    }
}

static void try_writes(void)
{
    const struct reply no_credit = {true, SHERD_NACK, SHERD_REASON_NO_CREDIT};
    const struct reply denied = {true, SHERD_NACK, SHERD_REASON_DENIED};
    static const uint8_t shard[64];
    struct sherd_request r = {.kind = SHERD_PREPARE, .shard_frame = -1};

    r.meta.size = 2 * sizeof(shard); /* the code is 2+1 */
    r.shard = (struct sherd_bytes){shard, sizeof(shard)};
    r.crc = sherd_crc32c(shard, sizeof(shard));
    expect(r, "plain", false, no_credit);
    expect(r, "reserved", true, denied);
    r.flags = SHERD_FROM_RESERVE;
    expect(r, "as a delete", false, no_credit);
    r.flags = SHERD_FROM_RESERVE | SHERD_ONE_SHOT | SHERD_WITH_EXPECT;
    expect(r, "as the finish of another's write", false, no_credit);
    r.kind = SHERD_INSERT;
    r.flags = SHERD_FROM_RESERVE | SHERD_COMMITTED;
    expect(r, "as a repair", false, denied);
    expect((struct sherd_request){.kind = SHERD_METER}, "its own budget", false, denied);
}

static void fetch(uint8_t kind, uint8_t flags, uint8_t answer)
{
    const struct sherd_request r = {.kind = kind, .flags = flags, .shard_frame = -1};

    for (unsigned i = 0; i < ROUNDS; i++)
        expect(r, "kept", false, (struct reply){true, answer, SHERD_REASON_NONE});
}

int main(int argc, char **argv)
{
    if (argc != 3) errx(2, "usage: free_rider write|read|list NAMESPACE");

    const struct sherd_options options = {.conf = getenv("SHERD_CONF"), .ns = argv[2]};
    const struct sherd_map *map = NULL;
    struct sherd_client *client = NULL;
    char error[256];

    if (sherd_open(&options, &client, error, sizeof(error)) < 0) errx(2, "%s", error);
    engine = sherd_client_engine(client);
    if (sherd_client_wait_for_map(client, TIMEOUT_MS, &map) < 0 || !sherd_engine_namespace(engine))
        errx(2, "there is no such namespace");
    ns_id = sherd_engine_namespace(engine)->id;
    if (strcmp(argv[1], "write") == 0)
        try_writes();
    else if (strcmp(argv[1], "read") == 0)
        fetch(SHERD_READ, SHERD_WITH_SHARD | SHERD_UNNOTICED, SHERD_STATE);
    else
        fetch(SHERD_LIST, SHERD_WITH_SHARD, SHERD_PAGE);
    sherd_close(client);
    return 0;
}
