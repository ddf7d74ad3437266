/* choose.c - what one of several clients does next, and to which record. */
#include "bench/load/choose.h"

/* YCSB draws from so many ranks, however many records there are (its ScrambledZipfianGenerator). */
#define SCRAMBLED_RANKS UINT64_C(10000000000)

struct bench_chooser bench_chooser_of(const struct bench_workload *load, uint64_t seed,
                                      unsigned client, unsigned clients)
{
    struct bench_chooser c = {
        .workload = load, .random = {seed + client}, .client = client, .clients = clients};

    bench_zipf_init(&c.zipf, load->wanted == BENCH_SCRAMBLED ? SCRAMBLED_RANKS : load->records);
    return c;
}

enum bench_kind bench_choose_kind(struct bench_chooser *c)
{
    double at = bench_random_share(&c->random);
    unsigned last = 0;

    for (unsigned kind = 0; kind < BENCH_KINDS; kind++) {
        double share = c->workload->share[kind];
        if (at < share) return (enum bench_kind)kind;
        if (share > 0) last = kind;
        at -= share;
    }
    return (enum bench_kind)last; /* the shares' sum was rounded */
}

static uint64_t scramble(uint64_t rank) { return bench_random_next(&(struct bench_random){rank}); }

static uint64_t number_of_insert(const struct bench_chooser *c, uint64_t which)
{
    return c->workload->records + which * c->clients + c->client;
}

static uint64_t choose_latest(struct bench_chooser *c, uint64_t sure)
{
    uint64_t back = bench_zipf_next(&c->zipf, &c->random);

    if (back < sure) return number_of_insert(c, sure - 1 - back);
    return c->workload->records - 1 - (back - sure);
}

/* Each client has its part of the records. */
static uint64_t choose_in_order(struct bench_chooser *c)
{
    uint64_t records = c->workload->records;
    uint64_t first = records * c->client / c->clients;
    uint64_t last = records * (c->client + 1) / c->clients;

    if (c->next < first || c->next >= last) c->next = first;
    return c->next++;
}

uint64_t bench_choose_insert(struct bench_chooser *c)
{
    if (c->workload->fills) return choose_in_order(c);
    return number_of_insert(c, c->inserted++);
}

uint64_t bench_choose_record(struct bench_chooser *c, uint64_t sure)
{
    uint64_t records = c->workload->records;

    switch (c->workload->wanted) {
    case BENCH_ZIPFIAN: return bench_zipf_next(&c->zipf, &c->random);
    case BENCH_SCRAMBLED: return scramble(bench_zipf_next(&c->zipf, &c->random)) % records;
    case BENCH_LATEST: return choose_latest(c, sure);
    case BENCH_ORDERED: return choose_in_order(c);
    default: return bench_random_next(&c->random) % records;
    }
}

static void add(struct bench_records *to, uint64_t record) { to->list[to->count++] = record; }

size_t bench_choose_batch(struct bench_chooser *c, size_t depth, uint64_t left,
                          struct bench_batch *b)
{
    uint64_t sure = c->inserted;
    size_t begun = 0;

    b->writes.count = b->reads.count = 0;
    for (size_t i = 0; i < b->changes.count; i++)
        add(&b->writes, b->changes.list[i]);
    b->changes.count = 0;
    for (; begun < left && b->writes.count + b->reads.count < depth; begun++) {
        enum bench_kind kind = bench_choose_kind(c);
        uint64_t record =
            kind == BENCH_INSERT ? bench_choose_insert(c) : bench_choose_record(c, sure);

        add(kind == BENCH_READ || kind == BENCH_CHANGE ? &b->reads : &b->writes, record);
        if (kind == BENCH_CHANGE) add(&b->changes, record);
    }
    return begun;
}
