/* When operations start (pace.h), when their requests leave (wave.h), and further ones (hedge.h).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine_parts.h"
#include "tests/support/client_fixture.h"

static void bytes_count_for_two_periods_or_until_given_back(void **state)
{
    struct sherd_pace pace = {0};
    struct sherd_pace_share quick = sherd_pace_take(&pace, 1), stuck = sherd_pace_take(&pace, 20);

    (void)state;
    sherd_pace_advance(&pace, 1);
    sherd_pace_take(&pace, 300);
    sherd_pace_give_back(&pace, quick);
    assert_int_equal(sherd_pace_bytes(&pace), 320);
    sherd_pace_advance(&pace, 2);
    assert_int_equal(sherd_pace_bytes(&pace), 300);
    sherd_pace_give_back(&pace, stuck);
    assert_int_equal(sherd_pace_bytes(&pace), 300);
    sherd_pace_take(&pace, 4000);
    sherd_pace_advance(&pace, 4);
    assert_int_equal(sherd_pace_bytes(&pace), 0);
}

/* Nobody answers, so none of them ends: all start nevertheless. */
static void large_writes_start_a_few_at_a_time(void **state)
{
    enum { SIZE = 1 << 20 };
    static struct sherd_op ops[16];
    static char keys[LEN(ops)][8];
    struct fixture *f = *state;
    struct sherd_engine *e = f->client->engine;
    uint8_t *value = noise(SIZE);

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    for (unsigned i = 0; i < f->cluster->n; i++)
        atomic_store(&f->cluster->modes[i], FAKE_SILENT);
    for (size_t i = 0; i < LEN(ops); i++) {
        snprintf(keys[i], sizeof(keys[i]), "k%zu", i);
        ops[i] = (struct sherd_op){.kind = SHERD_OP_SET, .key = TEXT(keys[i]), .timeout_ms = 20000};
        ops[i].value = (struct sherd_bytes){value, SIZE};
        assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
    }
    assert_int_equal(sherd_poll(f->client, 0), 0);
    assert_int_equal(e->active_runs, 4);
    while (e->active_runs < LEN(ops)) {
        assert_in_range(sherd_next_timeout_ms(f->client), 0, 10);
        assert_int_equal(sherd_poll(f->client, 1), 0);
        assert_true(sherd_pace_bytes(&e->pace) <= SHERD_PACE_BYTES);
    }
    for (size_t i = 0; i < LEN(ops); i++)
        sherd_engine_forget(e, &ops[i]);
    assert_int_equal(sherd_pace_bytes(&e->pace), 0);
    free(value);
}

static void misses_do_not_count_as_large_reads(void **state)
{
    struct fixture *f = *state;

    f->client->engine->read_bytes = 1 << 20;
    for (int i = 0; i < 32; i++)
        run(f, &(struct sherd_op){.kind = SHERD_OP_GET, .key = TEXT("none")});
    assert_true(f->client->engine->read_bytes < 32 << 10);
}

/* Four nodes hold a write that nobody decides. */
static void leave_undecided(struct fixture *f, const char *key)
{
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT(key), .value = TEXT("w")};

    f->cluster->modes[0] = f->cluster->modes[1] = FAKE_FULL;
    assert_int_equal(sherd_submit(f->client, &op), 0);
    assert_int_equal(sherd_poll(f->client, 0), 0);
    sherd_engine_forget(f->client->engine, &op);
    run(f, &(struct sherd_op){.kind = SHERD_OP_EXPLAIN, .key = TEXT("heard from all")});
    f->cluster->modes[0] = f->cluster->modes[1] = FAKE_GOOD;
}

static void an_eviction_that_reads_waits_for_others_that_do(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = f->client->engine;
    struct sherd_op op = {.kind = SHERD_OP_EVICT, .key = TEXT("k"), .number = 1};

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    leave_undecided(f, "k");
    e->evicting_bytes = e->peers.window_bytes;
    assert_int_equal(sherd_engine_submit(e, &op), 0);
    for (int i = 0; i < 30; i++)
        assert_int_equal(sherd_engine_poll(e, 10), 0);
    e->evicting_bytes = 0;
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(e->evicting_bytes, 0);
}

static void only_who_answered_promptly_is_waited_for(void **state)
{
    struct sherd_wave w = {0};

    (void)state;
    sherd_wave_sent(&w, 1, 0);
    assert_false(sherd_wave_is_awaited(&w, 0));
    sherd_wave_answered(&w, 1, 100);
    sherd_wave_sent(&w, 3, 200);
    sherd_wave_answered(&w, 2, 300);
    assert_true(sherd_wave_is_awaited(&w, 300));
    assert_false(sherd_wave_is_awaited(&w, 200 + SHERD_WAVE_US));
    sherd_wave_sent(&w, 4, 10000); /* it has stopped */
    assert_false(sherd_wave_is_awaited(&w, 10000));
    sherd_wave_answered(&w, 4, 10000 + SHERD_WAVE_US); /* it is far */
    sherd_wave_sent(&w, 5, 20000);
    assert_false(sherd_wave_is_awaited(&w, 20000));
}

static void requests_wait_unless_they_are_many_or_have_waited(void **state)
{
    struct sherd_peer busy = {.wave.is_prompt = true}, idle = {.queued_count = 1};
    struct sherd_peer *list[] = {&busy, &idle};
    struct sherd_peers ps = {.list = list, .count = LEN(list), .now_us = 100};

    (void)state;
    assert_int_equal(sherd_peers_gather_until(&ps), 0);
    sherd_wave_sent(&busy.wave, 1, ps.now_us);
    assert_int_equal(sherd_peers_gather_until(&ps), SHERD_WAVE_US);
    idle.queued_count = SHERD_WAVE_REQUESTS_MAX;
    assert_int_equal(sherd_peers_gather_until(&ps), 0);
    idle.queued_count = 1;
    ps.now_us = SHERD_WAVE_US;
    assert_int_equal(sherd_peers_gather_until(&ps), 0);
}

/* Waves of 256 answers, of which every other takes a little longer. */
static void waves_that_differ_as_usual_are_not_hedged(void **state)
{
    struct sherd_hedge h = {.delay_us = SHERD_HEDGE_FIRST_US};
    uint64_t now_us = 0;

    (void)state;
    for (unsigned wave = 0; wave < 200; wave++) {
        uint64_t took_us = wave % 2 ? 3000 : 2000;

        assert_true(took_us <= h.delay_us);
        now_us += took_us;
        for (unsigned i = 0; i < 256; i++)
            sherd_hedge_note(&h, took_us, now_us);
    }
    assert_int_equal(h.delay_us, 3000);
    for (unsigned i = 0; i < 3000; i++)
        sherd_hedge_note(&h, 100, now_us += 100);
    assert_int_equal(h.delay_us, SHERD_HEDGE_US_MIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_count_for_two_periods_or_until_given_back),
        ON_CLUSTER(large_writes_start_a_few_at_a_time),
        ON_CLUSTER(misses_do_not_count_as_large_reads),
        ON_CLUSTER(an_eviction_that_reads_waits_for_others_that_do),
        cmocka_unit_test(only_who_answered_promptly_is_waited_for),
        cmocka_unit_test(requests_wait_unless_they_are_many_or_have_waited),
        cmocka_unit_test(waves_that_differ_as_usual_are_not_hedged),
    };

    return cmocka_run_group_tests_name("flow", tests, NULL, NULL);
}
