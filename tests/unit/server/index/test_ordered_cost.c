/* Prints what the ordered index costs one node in processor time: for a page of 1000 keys among ten
 * thousand and among a million, for a new key, and for opening a store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

#include <cmocka.h>

#include "tests/unit/server/index/node.h"

enum { FEW = 10000, MANY = 1000000, TURN_KEYS = 500, PAGE_KEYS = 1000, PAGES = 200 };

static double cpu_us(void)
{
    struct timespec t;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

/* They come in no order, which is the worst for the index. */
static struct sherd_bytes numbered(unsigned i)
{
    static char name[32];

    snprintf(name, sizeof(name), "photos/%08x/image.jpg", i * 2654435761u);
    return text(name);
}

static double put_us(unsigned from, unsigned to)
{
    double began = cpu_us();

    for (unsigned i = from; i < to; i++) {
        node_put(numbered(i), NODE_VALUE);
        if ((i + 1) % TURN_KEYS == 0) assert_int_equal(node_end_turn(), 0);
    }
    return (cpu_us() - began) / (to - from);
}

static double page_us(void)
{
    struct sherd_ordered_page page;
    struct sherd_ordered_item item;
    double began = cpu_us();
    unsigned items = 0;

    for (unsigned i = 0; i < PAGES; i++) {
        struct sherd_ordered_query q = {.from = numbered(i), .count = PAGE_KEYS};

        assert_int_equal(node_ask(&q, &sherd_all_rights, &page), SHERD_REASON_NONE);
        for (size_t at = 0; sherd_ordered_page_next(&page, &at, &item) == 0;)
            items++;
    }
    assert_true(items >= PAGES);
    return (cpu_us() - began) / items * (double)PAGE_KEYS;
}

static double restart_ms(void)
{
    double began = cpu_us();

    node_restart();
    return (cpu_us() - began) / 1000;
}

static void a_page_costs_little_more_among_many_keys(void **state)
{
    const char *store = *state;
    bool is_on_disk = strcmp(store, "lmdb") == 0;

    node_open(store);
    put_us(0, FEW);

    double few = page_us(), ordered = put_us(FEW, MANY), many = page_us();
    uint64_t bytes = sherd_index_bytes(&rig->node.records.index);
    double opening = is_on_disk ? restart_ms() : 0;

    node_close();
    node_open(store);
    node_set_ordered(false);
    put_us(0, FEW);
    print_message("%s: a page %.0f us among %d keys, %.0f us among %d; %.0f bytes a key\n", store,
                  few, FEW, many, MANY, (double)bytes / (double)MANY);
    print_message("%s: a new key %.2f us, without the index %.2f us\n", store, ordered,
                  put_us(FEW, MANY));
    if (is_on_disk)
        print_message("%s: opening %.0f ms, without the index %.0f ms\n", store, opening,
                      restart_ms());
    node_close();
    assert_true(many < 10 * few); /* a scan would take a hundred times as long */
}

int main(void)
{
    static char memory[] = "memory", lmdb[] = "lmdb";
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(a_page_costs_little_more_among_many_keys, memory),
        cmocka_unit_test_prestate(a_page_costs_little_more_among_many_keys, lmdb),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
