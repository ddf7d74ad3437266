#include "bench/baseline/chores.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "bench/values.h"

enum {
    K = BENCH_CHORES_K,
    N = BENCH_CHORES_SERVERS,
    FRAMED_FROM = 64 << 10, /* such shards stay in their frames, as ours do */
    PART = 4096,            /* of each shard is encoded at a time, in the cache */
};

struct bench_chores {
    size_t shard, record, message; /* bytes */
    size_t places, next;           /* of messages, in `memory` and in `kept` */
    size_t joined;                 /* shards */
    struct bench_random random;
    struct sherd_ecc *code;
    zmq_msg_t *kept;
    unsigned char *memory;
    unsigned char *scratch; /* K messages, behind the places */
    unsigned char *rebuilt; /* not touched before a shard is made there; NULL: values are joined */
    size_t rebuilt_count;   /* shards that it has room for */
    uint64_t made;          /* shards */
};

struct bench_chores *bench_chores_new(const struct bench_options *o, uint64_t records)
{
    struct bench_chores *c = calloc(1, sizeof(*c));
    size_t places = ((size_t)(records - 1) / (K * o->batch) + 1) * K;

    if (!c) return NULL;
    c->shard = sherd_ecc_shard_size(K, (size_t)o->value_size);
    c->record = (size_t)o->record;
    c->message = c->record * (size_t)o->batch;
    c->memory = reallocarray(NULL, places + K, c->message);
    c->kept = calloc(places, sizeof(*c->kept));
    if (!c->memory || !c->kept || sherd_ecc_new(K, N - K, &c->code) < 0) {
        bench_chores_free(c);
        return NULL;
    }
    sherd_ecc_spare_clock(c->code);
    memset(c->memory, 1, (places + K) * c->message);
    c->scratch = c->memory + places * c->message;
    while (c->places < places)
        zmq_msg_init(&c->kept[c->places++]);
    return c;
}

int bench_chores_rebuild(struct bench_chores *c, uint64_t shards)
{
    c->rebuilt_count = (size_t)shards;
    c->rebuilt = reallocarray(NULL, c->rebuilt_count, c->shard);
    return c->rebuilt ? 0 : -ENOMEM;
}

void bench_chores_free(struct bench_chores *c)
{
    if (!c) return;
    for (size_t i = 0; i < c->places; i++)
        zmq_msg_close(&c->kept[i]);
    sherd_ecc_free(c->code);
    free(c->rebuilt);
    free(c->kept);
    free(c->memory);
    free(c);
}

static size_t next_place(struct bench_chores *c) { return c->next++ % c->places; }

static unsigned char *any_record(struct bench_chores *c)
{
    size_t records = c->places * c->message / c->record;

    return c->memory + bench_random_next(&c->random) % records * c->record;
}

static void encode_value(struct bench_chores *c, const unsigned char *value,
                         unsigned char *const parity[N - K])
{
    sherd_checksum(value, K * c->shard);
    for (size_t at = 0; at < c->shard; at += PART) {
        size_t size = MIN((size_t)PART, c->shard - at);
        void *made[N - K] = {parity[0] + at, parity[1] + at};
        const void *data[K];

        for (size_t i = 0; i < K; i++)
            data[i] = value + i * c->shard + at;
        sherd_ecc_encode(c->code, size, data, made);
        for (size_t i = 0; i < N; i++)
            sherd_crc32c(i < K ? data[i] : made[i - K], size);
    }
}

void bench_chores_encode(struct bench_chores *c, unsigned char *messages[N])
{
    for (size_t i = 0; i < N; i++)
        messages[i] =
            i < K ? c->memory + next_place(c) * c->message : c->scratch + (i - K) * c->message;
    for (size_t at = 0; at < c->message; at += c->record) {
        unsigned char *parity[N - K] = {messages[K] + at, messages[K + 1] + at};

        encode_value(c, messages[0] + K * at, parity);
    }
}

void bench_chores_keep(struct bench_chores *c, zmq_msg_t *frame)
{
    const unsigned char *message = zmq_msg_data(frame);

    if (c->shard >= FRAMED_FROM) {
        zmq_msg_move(&c->kept[next_place(c)], frame);
        return;
    }
    for (size_t at = 0; at < c->message; at += c->record)
        memcpy(any_record(c), message + at, c->record);
}

void *bench_chores_fetch(struct bench_chores *c)
{
    if (c->shard >= FRAMED_FROM) return c->memory + next_place(c) * c->message;
    for (size_t at = 0; at < c->message; at += c->record)
        memcpy(c->scratch + at, any_record(c), c->record);
    return c->scratch;
}

static void join(struct bench_chores *c, const unsigned char *shard)
{
    memcpy(c->scratch + c->joined % K * c->shard, shard, c->shard);
    if (++c->joined % K == 0) sherd_checksum(c->scratch, K * c->shard);
}

/* The last of k shards stands for all: it is in the cache. */
static void rebuild(struct bench_chores *c, const unsigned char *shard)
{
    const void *shards[N] = {NULL, shard, shard, shard, shard};
    unsigned char *made = c->rebuilt + c->made % c->rebuilt_count * c->shard;

    if (++c->joined % K != 0 || sherd_ecc_rebuild(c->code, c->shard, shards, 0, made) < 0) return;
    sherd_crc32c(made, c->shard);
    c->made++;
}

uint64_t bench_chores_made(const struct bench_chores *c) { return c->made; }

void bench_chores_check(struct bench_chores *c, const unsigned char *message)
{
    for (size_t at = 0; at < c->message; at += c->record) {
        sherd_crc32c(message + at, c->shard);
        if (c->rebuilt)
            rebuild(c, message + at);
        else
            join(c, message + at);
    }
}
