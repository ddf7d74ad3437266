/* When operations start (pace.h, congestion.h), and when their requests leave (wave.h). */
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "coord/map/decision.h"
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

static void the_window_grows_by_what_has_just_arrived(void **state)
{
    enum { BASE = SHERD_CONGESTION_BASE_BYTES, PERIOD_US = SHERD_CONGESTION_PERIOD_US };
    struct sherd_congestion c = {0};
    struct sherd_flight first;

    (void)state;
    sherd_congestion_advance(&c, 1, 0);
    first = sherd_congestion_begin(&c, BASE);
    assert_true(sherd_congestion_is_full(&c));
    sherd_congestion_end(&c, &first, true);
    sherd_congestion_end(&c, &first, true); /* counts once */
    sherd_congestion_begin(&c, 2 * BASE - 1);
    assert_false(sherd_congestion_is_full(&c));
    sherd_congestion_begin(&c, 1);
    assert_true(sherd_congestion_is_full(&c));
    sherd_congestion_advance(&c, 2 * PERIOD_US + 1, 0);
    assert_int_equal(sherd_pace_bytes(&c.arrived), 0);
    sherd_congestion_advance(&c, 2 * SHERD_CONGESTION_STUCK_US, 0);
    assert_false(sherd_congestion_is_full(&c));
}

/* Writes of 1 MiB take two round trips of 200 ms, however many they are. */
static void the_window_grows_also_where_nodes_are_far(void **state)
{
    enum { ROUND_TRIP_US = 200000 };
    struct sherd_congestion c = {0};
    struct sherd_flight writes[32];
    size_t count = 0;

    (void)state;
    for (uint64_t round = 1; round < 12; round++) {
        sherd_congestion_advance(&c, round * 2 * ROUND_TRIP_US, ROUND_TRIP_US);
        while (count > 0)
            sherd_congestion_end(&c, &writes[--count], true);
        while (count < LEN(writes) && !sherd_congestion_is_full(&c))
            writes[count++] = sherd_congestion_begin(&c, 1 << 20);
    }
    assert_int_equal(count, LEN(writes));
    sherd_congestion_advance(&c, c.now_us + ROUND_TRIP_US, ROUND_TRIP_US);
    assert_true(sherd_pace_bytes(&c.arrived) >= LEN(writes) << 20);
}

/* The client knows all nodes, and its window is the base alone. */
static void fall_silent(struct fixture *f)
{
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    sherd_engine_flow(sherd_client_engine(f->client))->congestion.arrived = (struct sherd_pace){0};
    set_modes(f, FAKE_SILENT);
}

/* Operations on keys of their own; sets are of 1 MiB. */
static struct {
    struct sherd_op ops[32];
    char keys[32][8];
} many;

static void submit_many(struct fixture *f, enum sherd_op_kind kind)
{
    static uint8_t value[1 << 20];

    for (size_t i = 0; i < LEN(many.ops); i++) {
        snprintf(many.keys[i], sizeof(many.keys[i]), "k%zu", i);
        many.ops[i] =
            (struct sherd_op){.kind = kind, .key = TEXT(many.keys[i]), .timeout_ms = 20000};
        if (kind == SHERD_OP_SET) many.ops[i].value = (struct sherd_bytes){value, sizeof(value)};
        assert_int_equal(sherd_submit(f->client, &many.ops[i]), 0);
    }
}

static void forget_many(struct sherd_engine *e)
{
    for (size_t i = 0; i < LEN(many.ops); i++)
        sherd_engine_forget(e, &many.ops[i]);
    assert_int_equal(sherd_pace_bytes(&sherd_engine_flow(e)->in_flight), 0);
    assert_int_equal(sherd_pace_bytes(&sherd_engine_flow(e)->congestion.flying), 0);
}

/* Polls until the pace has forgotten what began before, and gives how many are under way. */
static size_t started_after_a_while(struct fixture *f)
{
    uint64_t period = sherd_engine_flow(sherd_client_engine(f->client))->in_flight.period;

    for (int polls = 0;
         polls < 3 ||
         sherd_engine_flow(sherd_client_engine(f->client))->in_flight.period < period + 4;
         polls++)
        assert_int_equal(sherd_poll(f->client, 10), 0);
    return sherd_engine_pool(sherd_client_engine(f->client))->active_runs;
}

/* Nobody answers, so none of them ends. But much has arrived just before: all start. */
static void large_writes_start_a_few_at_a_time(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    set_modes(f, FAKE_SILENT);
    submit_many(f, SHERD_OP_SET);
    sherd_pace_take(&sherd_engine_flow(e)->congestion.arrived, 1 << 30);
    assert_int_equal(sherd_poll(f->client, 0), 0);
    assert_int_equal(sherd_engine_pool(e)->active_runs, 4);
    while (sherd_engine_pool(e)->active_runs < LEN(many.ops)) {
        sherd_pace_take(&sherd_engine_flow(e)->congestion.arrived, 1 << 30);
        assert_in_range(sherd_next_timeout_ms(f->client), 0, 10);
        assert_int_equal(sherd_poll(f->client, 1), 0);
        assert_true(sherd_pace_bytes(&sherd_engine_flow(e)->in_flight) <= SHERD_PACE_BYTES);
    }
    forget_many(e);
}

static void while_nothing_arrives_no_more_than_the_base_is_sent(void **state)
{
    struct fixture *f = *state;

    fall_silent(f);
    submit_many(f, SHERD_OP_SET);
    assert_int_equal(started_after_a_while(f), SHERD_CONGESTION_BASE_BYTES >> 20);
    forget_many(sherd_client_engine(f->client));
    assert_int_equal(
        sherd_pace_bytes(&sherd_engine_flow(sherd_client_engine(f->client))->congestion.arrived),
        0);
}

/* Whether a set of this size starts while the window is full, and these nodes owe an answer. */
static bool may_start(struct fixture *f, size_t size, uint32_t nodes)
{
    static uint8_t value[SHERD_CONGESTION_SMALL_BYTES + 1];
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k")};
    bool may;

    op.value = (struct sherd_bytes){value, size};
    sherd_congestion_begin(&sherd_engine_flow(e)->congestion, 2 * SHERD_CONGESTION_BASE_BYTES);
    for (uint16_t node = 0; node < f->cluster->n; node++)
        sherd_peers_of(sherd_engine_peers(e), node)->wave.last_id = nodes >> node & 1;
    assert_int_equal(sherd_submit(f->client, &op), 0);
    may = sherd_admission_can_start(sherd_engine_admission(e));
    sherd_engine_forget(e, &op);
    return may;
}

static void a_full_window_stops_neither_small_values_nor_an_idle_link(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    assert_false(may_start(f, SHERD_CONGESTION_SMALL_BYTES + 1, 0x07));
    assert_true(may_start(f, SHERD_CONGESTION_SMALL_BYTES, 0x3f));
    assert_true(may_start(f, SHERD_CONGESTION_SMALL_BYTES + 1, 0x03));
}

static void who_waits_for_a_quorum_leaves_the_window(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    uint64_t end_us = sherd_clock_now_us() + 5000000;

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    set_modes(f, FAKE_DOWN);
    for (uint16_t node = 0; node < f->cluster->n; node++) {
        while (sherd_engine_is_reachable(e, node) && sherd_clock_now_us() < end_us)
            sherd_poll(f->client, 10);
        assert_false(sherd_engine_is_reachable(e, node));
    }
    sherd_engine_flow(e)->congestion.arrived = (struct sherd_pace){0};
    sherd_engine_connector(e)->greet_until_us =
        0; /* a busy machine may have made a pause, after which it would wait */
    submit_many(f, SHERD_OP_SET);
    assert_int_equal(sherd_poll(f->client, 0), 0);
    assert_true(sherd_engine_pool(e)->active_runs > 0);
    assert_int_equal(sherd_pace_bytes(&sherd_engine_flow(e)->congestion.flying), 0);
    assert_int_equal(sherd_pace_bytes(&sherd_engine_flow(e)->congestion.arrived), 0);
    forget_many(e);
}

/* More sets than a client has places; all of one key, so that their order shows. */
static struct sherd_op crowd[SHERD_RUNS_CHUNKS_MAX * SHERD_RUNS_CHUNK + 100];
static size_t crowd_done;

static void on_crowd_done(struct sherd_op *op)
{
    assert_int_equal(op->outcome, SHERD_OK);
    assert_ptr_equal(op, &crowd[crowd_done++]);
}

static void submit_crowd(struct fixture *f, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++) {
        crowd[i] = (struct sherd_op){.kind = SHERD_OP_SET,
                                     .key = TEXT("crowded"),
                                     .timeout_ms = 30000,
                                     .done = on_crowd_done};
        assert_int_equal(sherd_submit(f->client, &crowd[i]), 0);
    }
}

/* What ends a transaction starts, though it is a write. */
static void check_decision_passes(struct fixture *f)
{
    struct sherd_engine *e = sherd_client_engine(f->client);
    uint8_t key[SHERD_DECISION_KEY_BYTES];
    struct sherd_op op = {.kind = SHERD_OP_SET,
                          .key = sherd_decision_key(sherd_engine_new_transaction_id(e), key)};

    assert_int_equal(sherd_engine_submit(e, &op), 0);
    sherd_admission_start(sherd_engine_admission(e));
    assert_int_equal(sherd_engine_pool(e)->active_writes, SHERD_WRITES_MAX + 1);
    sherd_engine_forget(e, &op);
}

/* At 4+2 a read needs four nodes, a write five. */
static void reads_pass_writes_that_wait_for_a_quorum(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    size_t last = LEN(crowd) - 1;

    greet_all(f);
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    atomic_store(&f->cluster->modes[4], FAKE_PAUSED);
    atomic_store(&f->cluster->modes[5], FAKE_PAUSED);
    submit_crowd(f, 0, last);
    check_value(f, "k", TEXT("v"));
    submit_crowd(f, last, last + 1);
    check_value(f, "k", TEXT("v"));
    sherd_engine_forget(e, &crowd[last]); /* the last that was passed */
    check_value(f, "k", TEXT("v"));
    assert_false(
        sherd_admission_can_start(sherd_engine_admission(e))); /* else it would never sleep */
    check_decision_passes(f);

    set_modes(f, FAKE_GOOD);
    for (size_t i = 0; i < SHERD_WRITES_MAX; i++)
        sherd_engine_forget(e, &crowd[i]); /* they would only take time */
    crowd_done = SHERD_WRITES_MAX;
    while (crowd_done < last) /* each has a deadline */
        assert_true(sherd_poll(f->client, 10) >= 0);
}

static void reads_start_slowly_until_some_were_small(void **state)
{
    struct fixture *f = *state;

    fall_silent(f);
    submit_many(f, SHERD_OP_GET);
    assert_int_equal(started_after_a_while(f), 8);
    forget_many(sherd_client_engine(f->client));

    set_modes(f, FAKE_GOOD);
    for (int i = 0; i < 8; i++)
        check_value(f, "k", TEXT("v"));
    set_modes(f, FAKE_SILENT);
    submit_many(f, SHERD_OP_GET);
    assert_int_equal(sherd_poll(f->client, 0), 0);
    assert_int_equal(sherd_engine_pool(sherd_client_engine(f->client))->active_runs, LEN(many.ops));
    forget_many(sherd_client_engine(f->client));
}

/* A set that has waited so long of its minute, where operations take 40 s. */
static enum sherd_outcome set_after(struct fixture *f, uint64_t waited_s)
{
    static uint8_t value[SHERD_CONGESTION_SMALL_BYTES + 1];
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .timeout_ms = 60000};

    op.value = (struct sherd_bytes){value, sizeof(value)};
    sherd_engine_flow(sherd_client_engine(f->client))->congestion.flight_us = 40000000;
    assert_int_equal(sherd_submit(f->client, &op), 0);
    op.size -= waited_s * 1000000; /* its deadline is there while it waits */
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    return op.outcome;
}

static void what_has_waited_too_long_is_not_begun(void **state)
{
    struct fixture *f = *state;

    /* One set may count for nothing: it had to wait, or was answered between two polls. */
    for (int i = 0;
         i < 100 && sherd_engine_flow(sherd_client_engine(f->client))->congestion.flight_us == 0;
         i++)
        assert_int_equal(set(f, "k", TEXT("old")), SHERD_OK);
    assert_true(sherd_engine_flow(sherd_client_engine(f->client))->congestion.flight_us > 0);
    assert_int_equal(set_after(f, 31), SHERD_TIMEOUT);
    check_value(f, "k", TEXT("old"));
    assert_int_equal(set_after(f, 10), SHERD_OK);
}

/* One node looks at its messages only every 100 ms. */
static void where_all_takes_long_the_last_node_has_as_long(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("v")};

    greet_all(f);
    sherd_engine_flow(e)->straggler_us = 1000;
    atomic_store(&f->cluster->modes[5], FAKE_SLOW);
    for (int i = 0; i < 4; i++) {
        sherd_engine_flow(e)->congestion.flight_us = SHERD_LATE_US;
        run(f, &op);
        assert_int_equal(op.shards_held, 6);
    }
}

/* Or one slow node would be waited for because it was. */
static void the_wait_for_the_last_node_is_not_the_links(void **state)
{
    struct sherd_congestion c = {0};
    struct sherd_flight write = sherd_congestion_begin(&c, 1);

    (void)state;
    sherd_congestion_advance(&c, 800, 0);
    sherd_congestion_note_quorum(&c, &write);
    sherd_congestion_advance(&c, 80000, 0);
    sherd_congestion_note_quorum(&c, &write);
    sherd_congestion_end(&c, &write, true);
    assert_int_equal(c.flight_us, 800 / 8);
}

static void a_silent_node_does_not_make_writes_look_long(void **state)
{
    enum { STRAGGLER_US = 900000 };
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    greet_all(f);
    sherd_engine_flow(e)->straggler_us = STRAGGLER_US;
    sherd_engine_flow(e)->congestion.flight_us = 0;
    atomic_store(&f->cluster->modes[5], FAKE_SILENT);
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    /* An attempt that has failed says nothing of the link. */
    assert_int_equal(sherd_engine_flow(e)->congestion.flight_us, 0);
}

/* Else the window would grow by twice what the link has carried. */
static void a_value_of_a_transaction_arrives_once(void **state)
{
    static uint8_t value[1 << 20];
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_congestion *c = &sherd_engine_flow(e)->congestion;
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_txn *t = NULL;

    greet_all(f);
    c->period_end_us = UINT64_MAX;
    assert_int_equal(sherd_txn_begin(f->client, 0, &t), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("a"), (struct sherd_bytes){value, sizeof(value)}, 0), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("b"), TEXT("v"), 0), 0);
    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    assert_int_equal(outcome, SHERD_OK);
    sherd_txn_end(t);
    while (sherd_engine_pool(e)->active_runs > 0 || sherd_engine_has_waiting(e)) /* the COMMITs */
        sherd_poll(f->client, 10);
    assert_in_range(sherd_pace_bytes(&c->arrived), sizeof(value), 2 * sizeof(value) - 1);
}

/* Its caller may now wait long for more input, and does not poll meanwhile. */
static void a_chunk_has_begun_when_its_write_returns(void **state)
{
    static uint8_t chunk[SHERD_VALUE_MAX];
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_upload *u = NULL;

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    /* Several times: a pause of this process may empty the pace, and the chunk need not wait. */
    for (int i = 0; i < 8; i++) {
        assert_int_equal(sherd_put_begin(f->client, TEXT("k"), 0, 0, &u), 0);
        assert_int_equal(sherd_put_write(u, (struct sherd_bytes){chunk, sizeof(chunk)}, &outcome),
                         0);
        sherd_poll(f->client, 0);
        sherd_pace_take(&sherd_engine_flow(e)->in_flight, SHERD_PACE_BYTES);
        assert_int_equal(sherd_put_write(u, TEXT("one more"), &outcome), 0);
        assert_int_equal(outcome, SHERD_OK);
        assert_false(sherd_engine_has_waiting(e));
        sherd_put_end(u);
    }
}

static void answers_are_heard_and_timed(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    assert_true(sherd_peers_of(sherd_engine_peers(sherd_client_engine(f->client)), 0)->heard_us >
                0);
    sherd_engine_peers(sherd_client_engine(f->client))->tick_us = 0;
    sherd_poll(f->client, 0);
    assert_true(sherd_engine_peers(sherd_client_engine(f->client))->round_trip_us > 0);
}

static void not_all_are_well_once_a_session_ends(void **state)
{
    struct sherd_engine *e = sherd_client_engine(((struct fixture *)*state)->client);

    greet_all(*state);
    sherd_peers_disconnect(sherd_engine_peers(e), sherd_peers_of(sherd_engine_peers(e), 1));
    assert_false(sherd_engine_env_builder(e)->are_all_well);
}

static void misses_do_not_count_as_large_reads(void **state)
{
    struct fixture *f = *state;

    sherd_engine_flow(sherd_client_engine(f->client))->read_bytes = 1 << 20;
    for (int i = 0; i < 32; i++)
        run(f, &(struct sherd_op){.kind = SHERD_OP_GET, .key = TEXT("none")});
    assert_true(sherd_engine_flow(sherd_client_engine(f->client))->read_bytes < 32 << 10);
}

static void reads_that_fail_do_not_count_as_small(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("k"), .timeout_ms = 50};

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    sherd_engine_flow(sherd_client_engine(f->client))->read_bytes = 1 << 20;
    set_modes(f, FAKE_SILENT);
    run(f, &op);
    assert_int_not_equal(op.outcome, SHERD_OK);
    assert_int_equal(sherd_engine_flow(sherd_client_engine(f->client))->read_bytes, 1 << 20);
}

/* Four nodes hold a write that nobody decides. */
static void leave_undecided(struct fixture *f, const char *key)
{
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT(key), .value = TEXT("w")};

    f->cluster->modes[0] = f->cluster->modes[1] = FAKE_FULL;
    assert_int_equal(sherd_submit(f->client, &op), 0);
    assert_int_equal(sherd_poll(f->client, 0), 0);
    sherd_engine_forget(sherd_client_engine(f->client), &op);
    run(f, &(struct sherd_op){.kind = SHERD_OP_EXPLAIN, .key = TEXT("heard from all")});
    f->cluster->modes[0] = f->cluster->modes[1] = FAKE_GOOD;
}

static void an_eviction_that_reads_waits_for_others_that_do(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op = {.kind = SHERD_OP_EVICT, .key = TEXT("k"), .number = 1};

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    leave_undecided(f, "k");
    sherd_engine_flow(e)->evicting_bytes = sherd_engine_peers(e)->window_bytes;
    assert_int_equal(sherd_engine_submit(e, &op), 0);
    for (int i = 0; i < 30; i++)
        assert_int_equal(sherd_engine_poll(e, 10), 0);
    sherd_engine_flow(e)->evicting_bytes = 0;
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(sherd_engine_flow(e)->evicting_bytes, 0);
}

static enum sherd_outcome remove_as(struct fixture *f, enum sherd_op_kind kind,
                                    struct sherd_version v)
{
    struct sherd_op op = {.kind = kind, .key = TEXT("k"), .use_expect = true, .expect = v};

    assert_int_equal(sherd_engine_submit(sherd_client_engine(f->client), &op), 0);
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    return op.outcome;
}

static void a_value_that_has_expired_is_evicted_by_its_version(void **state)
{
    struct fixture *f = *state;
    struct sherd_op old = {.kind = SHERD_OP_SET, .key = TEXT("k"), .ttl_ms = 1}, put = old;

    run(f, &old);
    run(f, &put);
    while (sherd_now_ms(f->client) <= put.result.expires_ms)
        sherd_poll(f->client, 1);
    assert_int_equal(remove_as(f, SHERD_OP_EVICT, old.result.version), SHERD_NOT_FOUND);
    assert_int_equal(remove_as(f, SHERD_OP_REMOVE, put.result.version), SHERD_NOT_FOUND);
    assert_int_equal(remove_as(f, SHERD_OP_EVICT, put.result.version), SHERD_OK);
    assert_int_equal(remove_as(f, SHERD_OP_EVICT, put.result.version), SHERD_NOT_FOUND);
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

/* It was answered at q, and still waits for the last node. */
static void a_commit_leaves_when_the_client_is_closed(void **state)
{
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .ack_quorum = true};
    struct fixture *f = *state;
    uint64_t end_us = sherd_clock_now_us() + 5000000;

    greet_all(f);
    sherd_engine_flow(sherd_client_engine(f->client))->straggler_us = 5000000;
    atomic_store(&f->cluster->modes[1], FAKE_SILENT);
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    sherd_close(f->client);
    f->client = NULL;
    while (f->cluster->requests[0] < 2 && sherd_clock_now_us() < end_us)
        sched_yield();
    assert_int_equal(f->cluster->requests[0], 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_count_for_two_periods_or_until_given_back),
        cmocka_unit_test(the_window_grows_by_what_has_just_arrived),
        cmocka_unit_test(the_window_grows_also_where_nodes_are_far),
        ON_CLUSTER(large_writes_start_a_few_at_a_time),
        ON_CLUSTER(while_nothing_arrives_no_more_than_the_base_is_sent),
        ON_CLUSTER(a_full_window_stops_neither_small_values_nor_an_idle_link),
        ON_CLUSTER(who_waits_for_a_quorum_leaves_the_window),
        ON_CLUSTER(reads_pass_writes_that_wait_for_a_quorum),
        ON_CLUSTER(reads_start_slowly_until_some_were_small),
        ON_CLUSTER(what_has_waited_too_long_is_not_begun),
        ON_CLUSTER(where_all_takes_long_the_last_node_has_as_long),
        cmocka_unit_test(the_wait_for_the_last_node_is_not_the_links),
        ON_CLUSTER(a_silent_node_does_not_make_writes_look_long),
        ON_CLUSTER(a_value_of_a_transaction_arrives_once),
        ON_CLUSTER(a_chunk_has_begun_when_its_write_returns),
        ON_CLUSTER(answers_are_heard_and_timed),
        ON_CLUSTER(a_commit_leaves_when_the_client_is_closed),
        ON_CLUSTER(not_all_are_well_once_a_session_ends),
        ON_CLUSTER(reads_that_fail_do_not_count_as_small),
        ON_CLUSTER(misses_do_not_count_as_large_reads),
        ON_CLUSTER(an_eviction_that_reads_waits_for_others_that_do),
        ON_CLUSTER(a_value_that_has_expired_is_evicted_by_its_version),
        cmocka_unit_test(only_who_answered_promptly_is_waited_for),
        cmocka_unit_test(requests_wait_unless_they_are_many_or_have_waited),
    };

    return cmocka_run_group_tests_name("flow", tests, NULL, NULL);
}
