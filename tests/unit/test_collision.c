/* Two keys with one hash, in a cache: its queues know only hashes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "tests/unit/upkeep.h"

/* Found with Pollard's rho, in five billion tries; in the order of the store. */
static const char *const keys[] = {"ddfajeebgmeknghj", "lfehbamjnnmkekmo"};

static void change(const char *key, bool deletes, uint64_t age_ms)
{
    static const uint8_t shard[100000];
    struct sherd_request r = request_of(SHERD_PREPARE, age_ms);

    r.key = (struct sherd_bytes){key, strlen(key)};
    r.slot = 0;
    r.shard = (struct sherd_bytes){shard, deletes ? 0 : sizeof(shard)};
    if (deletes) r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
    serve(r);
    r.kind = SHERD_COMMIT;
    serve(r);
}

/* With no room at all, and after a walk: the age of the one value that is chosen to go. */
static uint64_t age_of_victim(void)
{
    struct sherd_queue_item item;

    s->store->ops->limit(s->store, 1000, 0);
    s->now_ms += MINUTE_MS;
    sherd_service_walk(s);
    sherd_service_relieve(s);
    s->store->ops->limit(s->store, 1 << 20, 0);
    assert_true(sherd_queue_pop_due(&s->victims, UINT64_MAX, &item));
    assert_int_equal(s->victims.count, 0);
    return WALL_MS - sherd_clock_wall_ms(item.ballot.clock);
}

static void both_are_evicted(void **state)
{
    struct sherd_request forget = request_of(SHERD_FORGET, 1000);

    (void)state;
    assert_int_equal(sherd_hash_key(keys[0], 16), sherd_hash_key(keys[1], 16));
    s->states[0].slot = 0;
    s->partitions.namespaces.list[0].kind = SHERD_CACHE;
    s->victims.count_max = s->undecided.count_max = 16;
    change(keys[0], false, 3000);
    change(keys[1], false, 2000);
    assert_int_equal(age_of_victim(), 3000);

    change(keys[0], true, 1000);
    s->wall_ms += 10 * MINUTE_MS;
    forget.key = (struct sherd_bytes){keys[0], 16};
    forget.slot = 0;
    serve(forget);
    assert_int_equal(age_of_victim(), 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(both_are_evicted, set_up, tear_down),
    };

    return cmocka_run_group_tests_name("collision", tests, NULL, NULL);
}
