/* test_listed_values.c - which values come with the keys of an ordered listing, and that they are
 * the right ones: on disk and in memory, coded, replicated and compressed, and with a node down. */
#include <sherd/list.h>
#include <stdio.h>
#include <string.h>

#include "tests/cluster/harness/cluster.h"

enum { CLIENT_MS = 5000, KEYS = 40, LARGEST = 100000, KEY_SIZE = 8 };

static const size_t sizes[] = {
    0, 1, 255, 513, 3000, SHERD_LIST_VALUE_MAX, SHERD_LIST_VALUE_MAX + 1, LARGEST};

struct record {
    char key[KEY_SIZE];
    struct sherd_bytes value, attributes;
    struct sherd_version version;
};

struct page {
    struct sherd_list_page page;
    enum sherd_outcome outcome;
    bool is_done;
};

static struct test test;
static struct sherd_client *client;
static struct record records[KEYS];
static uint8_t pattern[2 * LARGEST]; /* it repeats, so that values can be compressed */

static uint32_t create(struct sherd_ns ns)
{
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;
    uint32_t number = 0;

    TEST_CHECK(sherd_ns_create(client, &ns, &outcome) == 0 && outcome == SHERD_OK);
    TEST_CHECK(sherd_ns_find(client, ns.name, &number, &outcome) == 0 && outcome == SHERD_OK);
    return number;
}

/* Gives each key another value than it had. */
static void write_all(uint32_t ns)
{
    static unsigned round;

    round++;
    for (unsigned i = 0; i < KEYS; i++) {
        struct record *r = &records[i];

        snprintf(r->key, sizeof(r->key), "k%02u", i);
        r->value = (struct sherd_bytes){pattern + i + round, sizes[(i + round) % LEN(sizes)]};
        r->attributes = (struct sherd_bytes){r->key, i % 3};

        struct sherd_op op = {
            .kind = SHERD_OP_SET,
            .ns = ns,
            .key = {r->key, strlen(r->key)},
            .value = r->value,
            .attributes = r->attributes
        };

        TEST_CHECK(sherd_run(client, &op) == 0 && op.outcome == SHERD_OK);
        r->version = op.result.version;
    }
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct page *p = context;

    p->outcome = outcome;
    p->is_done = true;
}

static bool is_same(struct sherd_bytes a, struct sherd_bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

/* Checks one page of all keys, and returns how many came with their values. */
static unsigned list(uint32_t ns, size_t count, bool with_values)
{
    const struct sherd_list_options options = {.ns = ns, .with_values = with_values};
    struct sherd_lister *lister = NULL;
    struct page p = {0};
    unsigned values = 0;

    TEST_CHECK(sherd_list_begin(client, &options, &lister) == 0);
    TEST_CHECK(sherd_list_submit(lister, count, &p.page, on_page, &p) == 0);
    while (!p.is_done)
        TEST_CHECK(sherd_poll(client, -1) >= 0);
    TEST_CHECK(p.outcome == SHERD_OK && p.page.count == KEYS);
    for (unsigned i = 0; i < KEYS; i++) {
        const struct sherd_list_item *item = &p.page.items[i];
        const struct record *r = &records[i];

        TEST_CHECK(is_same(item->key, (struct sherd_bytes){r->key, strlen(r->key)}));
        TEST_CHECK(item->size == r->value.size && item->version.clock == r->version.clock);
        if (!item->has_value) continue;
        TEST_CHECK(is_same(item->value, r->value) && is_same(item->attributes, r->attributes));
        values++;
    }
    sherd_list_end(lister);
    return values;
}

static unsigned count_up_to(size_t bytes)
{
    unsigned count = 0;

    for (unsigned i = 0; i < KEYS; i++)
        count += records[i].value.size + records[i].attributes.size <= bytes;
    return count;
}

/* A listing does without a node that has just been slow, and so without its shards. */
static bool brings_all_small_values(void *context)
{
    uint32_t ns = *(uint32_t *)context;

    return list(ns, KEYS, true) == count_up_to(SHERD_LIST_VALUE_MAX) &&
           list(ns, SHERD_LIST_PAGE_MAX, true) ==
               count_up_to(SHERD_LIST_VALUES_BYTES / SHERD_LIST_PAGE_MAX);
}

static void expect_values(uint32_t ns)
{
    for (unsigned round = 0; round < 2; round++) {
        write_all(ns);
        TEST_CHECK(test_wait(brings_all_small_values, &ns, CLUSTER_HEALTHY_MS));
        TEST_CHECK(list(ns, KEYS, false) == 0);
    }
}

int main(int argc, char **argv)
{
    struct cluster c;

    test_begin(&test, "listed_values", argc, argv);
    for (size_t i = 0; i < sizeof(pattern); i++)
        pattern[i] = (uint8_t)(i % 251);
    cluster_up(&c, "2+2", (const char *const[]){"--store", "disk", NULL});
    client = cluster_client_by_conf(&c, NULL, CLIENT_MS * test_patience());
    expect_values(0);
    expect_values(SHERD_NS_RESERVED);
    expect_values(
        create((struct sherd_ns){.name = "memory", .k = 3, .m = 1, .tier = SHERD_NS_MEMORY}));
    expect_values(create((struct sherd_ns){.name = "copies", .k = 1, .m = 2}));
    expect_values(create((struct sherd_ns){.name = "packed", .k = 2, .m = 1, .compress = true}));

    uint32_t cache = create((struct sherd_ns){.name = "cache",
                                              .k = 2,
                                              .m = 1,
                                              .kind = SHERD_NS_CACHE,
                                              .tier = SHERD_NS_MEMORY,
                                              .order = SHERD_NS_BY_BYTES});

    write_all(cache);
    TEST_CHECK(list(cache, KEYS, true) == 0);

    /* The node misses a round of writes, and comes back with shards of the old values. */
    write_all(0);
    cluster_kill(&c, 1);
    TEST_CHECK(list(0, KEYS, true) < count_up_to(SHERD_LIST_VALUE_MAX));
    write_all(0);
    cluster_start(&c, 1);
    TEST_CHECK(
        test_wait(brings_all_small_values, &(uint32_t){0}, UINT64_C(2) * CLUSTER_HEALTHY_MS));
    sherd_close(client);
    cluster_down(&c);
    return test_end(&test);
}
