/* Reports to the keeper and maps from it and from peers. This node is number 0. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "coord/membership/map_codec.h"
#include "server/recovery/heartbeat.h"
#include "tests/support/fake_engine.h"

struct world {
    struct sherd_engine *engine;
    struct sherd_progress progress;
    struct sherd_signals signals;
    struct sherd_sealed sealed;
    struct sherd_heartbeat heartbeat;
    struct sherd_turn turn;
    struct sherd_map *map;
    struct sherd_bytes encoded;
    uint8_t *bytes; /* ... its memory */
};

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));

    w->engine = fake_engine_new();
    w->turn = (struct sherd_turn){
        .engine = w->engine, .progress = &w->progress, .signals = &w->signals, .now_ms = 1000};
    w->map = fake_map(4, 3);
    w->encoded = fake_encode(w->map, &w->bytes);
    sherd_sealed_init(&w->sealed, 0, 1);
    sherd_heartbeat_init(&w->heartbeat, w->engine, &w->sealed, &w->progress, &w->signals);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;

    sherd_sealed_fini(&w->sealed);
    fake_engine_free(w->engine);
    free(w->bytes);
    free(w->map);
    free(w);
    return 0;
}

/* How long after an answered report the next one goes out, to within a turn of 10 ms. */
static struct row {
    const char *name;
    bool busy, urgent, sealing;
    unsigned after_ms;
} rows[] = {
    {"quiet: every 200 ms",            false, false, false, 200},
    {"busy: every 100 ms",             true,  false, false, 100},
    {"waiting for LIVE: every 100 ms", false, false, true,  100},
    {"news: at once",                  false, true,  false, 10 },
};

static void run_row(void **state)
{
    const struct row *row = *state;
    void *inner = NULL;
    unsigned ms = 0;

    set_up(&inner);
    struct world *w = inner;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, row->busy);
    fake_answer_kind(fake_call(w->engine, SHERD_HEARTBEAT), SHERD_HEARD);
    w->sealed.urgent = row->urgent;
    if (row->sealing) w->sealed.report.map_version = 1;
    while (!fake_call(w->engine, SHERD_HEARTBEAT) && ms < 1000) {
        w->turn.now_ms += 10;
        ms += 10;
        sherd_heartbeat_turn(&w->heartbeat, &w->turn, row->busy);
    }
    assert_int_equal(ms, row->after_ms);
    tear_down(&inner);
}

static void the_report_is_what_was_sealed(void **state)
{
    struct world *w = *state;
    struct sherd_report r;

    w->sealed.report.map_version = 7;
    w->sealed.report.partitions = 32;
    w->sealed.report.rebuilt[3] = 5;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);

    struct fake_call *call = fake_call(w->engine, SHERD_HEARTBEAT);
    assert_int_equal(call->node, SHERD_KEEPER);
    assert_int_equal(sherd_report_decode(call->request.body, &r), 0);
    assert_int_equal(r.map_version, 7);
    assert_int_equal(r.incarnation, 1);
    assert_int_equal(r.rebuilt[3], 5);
    assert_false(w->sealed.urgent);
}

/* Posts the lease, and returns the term that the next report names. */
static uint64_t term_told(struct world *w, struct sherd_keeper_news news)
{
    struct sherd_report r;

    sherd_keeper_post_set(&w->signals.keeper, &news);
    w->turn.now_ms += 10;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);

    struct fake_call *call = fake_call(w->engine, SHERD_HEARTBEAT);
    assert_non_null(call);
    assert_int_equal(sherd_report_decode(call->request.body, &r), 0);
    fake_answer_kind(call, SHERD_HEARD);
    return r.lease_term;
}

static void a_change_of_the_lease_is_told_at_once_and_counted(void **state)
{
    struct world *w = *state;

    assert_int_equal(term_told(w, (struct sherd_keeper_news){.term = 7}), 7);
    assert_int_equal(term_told(w, (struct sherd_keeper_news){.problem = "no etcd"}), 0);
    assert_int_equal(term_told(w, (struct sherd_keeper_news){.term = 7}), 7);
    assert_int_equal(w->progress.keeper_changes, 0);
    assert_int_equal(term_told(w, (struct sherd_keeper_news){.term = 3}), 3);
    assert_int_equal(w->progress.keeper_changes, 1);
    assert_int_equal(term_told(w, (struct sherd_keeper_news){.term = 3, .problem = "foreign"}), 0);
}

static void an_unanswered_report_is_followed_by_another(void **state)
{
    struct world *w = *state;

    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    w->turn.now_ms += 1000;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(fake_call_count(w->engine, SHERD_HEARTBEAT), 1);
    fake_answer(fake_call(w->engine, SHERD_HEARTBEAT), NULL);
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(fake_call_count(w->engine, SHERD_HEARTBEAT), 1);
    assert_int_equal(w->progress.keeper_heard_ms, 0);
}

static void news_stay_news_while_the_keeper_is_gone(void **state)
{
    struct world *w = *state;

    w->engine->keeper_gone = true;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_true(w->sealed.urgent);
    w->engine->keeper_gone = false;
    w->turn.now_ms += 10;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_non_null(fake_call(w->engine, SHERD_HEARTBEAT));
}

/* The keeper has asked for a word just before it made the map, so there always is a recent one. */
static void a_seal_is_reported_at_once(void **state)
{
    struct world *w = *state;

    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    w->sealed.report.map_version = 2;
    w->sealed.urgent = true;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(fake_call_count(w->engine, SHERD_HEARTBEAT), 2);

    w->engine->keeper_gone = true; /* no reason to spin */
    w->sealed.report.map_version = 3;
    w->sealed.urgent = true;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(sherd_heartbeat_turn(&w->heartbeat, &w->turn, false), 10);
}

/* Else they wait until something else wakes the background. */
static void news_say_when_they_are_due(void **state)
{
    struct world *w = *state;

    assert_int_equal(sherd_heartbeat_turn(&w->heartbeat, &w->turn, false), UINT32_MAX);
    w->turn.now_ms += 3;
    w->sealed.urgent = true;
    assert_int_equal(sherd_heartbeat_turn(&w->heartbeat, &w->turn, false), 7);
    assert_int_equal(fake_call_count(w->engine, SHERD_HEARTBEAT), 1);
    w->turn.now_ms += 7;
    assert_int_equal(sherd_heartbeat_turn(&w->heartbeat, &w->turn, false), UINT32_MAX);
    assert_int_equal(fake_call_count(w->engine, SHERD_HEARTBEAT), 2);
}

static void an_answer_shows_that_the_keeper_is_there(void **state)
{
    struct world *w = *state;

    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    fake_answer_kind(fake_call(w->engine, SHERD_HEARTBEAT), SHERD_HEARD);
    assert_int_equal(w->progress.keeper_heard_ms, 1000);
}

static void a_new_serial_is_reported_at_once(void **state)
{
    struct world *w = *state;
    const uint8_t heard[9] = {0};
    const struct sherd_answer answer = {
        .kind = SHERD_HEARD, .body = {heard, sizeof(heard)}
    };
    struct sherd_report r;

    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_false(w->signals.is_answered);
    fake_answer(fake_call(w->engine, SHERD_HEARTBEAT), &answer);
    assert_true(w->signals.is_answered);
    w->signals.serial = 7;
    w->turn.now_ms += 10;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(fake_call_count(w->engine, SHERD_HEARTBEAT), 1);
    assert_int_equal(sherd_report_decode(fake_call(w->engine, SHERD_HEARTBEAT)->request.body, &r),
                     0);
    assert_int_equal(r.serial, 7);
}

static void only_a_whole_serial_is_passed_on(void **state)
{
    struct world *w = *state;
    const uint8_t serial[10] = {7};

    for (size_t size = 10; size >= 9; size--) {
        assert_int_equal(w->signals.serial_heard, 0);
        w->turn.now_ms += 1000;
        sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
        fake_answer(fake_call(w->engine, SHERD_HEARTBEAT),
                    &(struct sherd_answer){
                        .kind = SHERD_HEARD, .body = {serial, size}
        });
    }
    assert_int_equal(w->signals.serial_heard, 7);
}

static void a_map_that_waits_is_told_of(void **state)
{
    struct world *w = *state;
    struct sherd_report r;

    assert_int_equal(sherd_sealed_offer(&w->sealed, w->encoded), 0);
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(sherd_report_decode(fake_call(w->engine, SHERD_HEARTBEAT)->request.body, &r),
                     0);
    assert_true(r.is_sealing);
}

/* Its own may refuse it too, and might not be found again without a name server. */
static void only_a_keeper_that_may_be_anothers_is_doubted(void **state)
{
    static const struct sherd_answer answers[] = {
        {.kind = SHERD_NACK,  .reason = SHERD_REASON_BAD     },
        {.kind = SHERD_NACK,  .reason = SHERD_REASON_STRANGER},
        {.kind = SHERD_HEARD, .reason = SHERD_REASON_NONE    },
    };
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        w->turn.now_ms += 1000;
        sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
        fake_answer(fake_call(w->engine, SHERD_HEARTBEAT), &answers[i]);
        assert_int_equal(w->engine->doubts_keeper, i == 1);
    }
}

static void a_keeper_that_looks_for_this_node_is_asked_again_at_once(void **state)
{
    struct world *w = *state;

    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    fake_answer(fake_call(w->engine, SHERD_HEARTBEAT),
                &(struct sherd_answer){.kind = SHERD_NACK, .reason = SHERD_REASON_SEALING});
    assert_false(w->heartbeat.is_refused);
    w->turn.now_ms += 10;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_non_null(fake_call(w->engine, SHERD_HEARTBEAT));
}

static void only_the_keeper_may_push(void **state)
{
    struct world *w = *state;
    struct sherd_request seal = {.kind = SHERD_SEAL, .body = w->encoded};
    struct sherd_request live = {.kind = SHERD_LIVE, .since = 4};

    w->engine->push(w->engine->push_context, 1, &seal);
    w->engine->push(w->engine->push_context, 1, &live);
    assert_int_equal(sherd_sealed_newest(&w->sealed), 0);
    assert_int_equal(w->sealed.live_offered, 0);
    w->engine->push(w->engine->push_context, SHERD_KEEPER, &seal);
    w->engine->push(w->engine->push_context, SHERD_KEEPER, &live);
    assert_int_equal(sherd_sealed_newest(&w->sealed), 1);
    assert_int_equal(w->sealed.live_offered, 4);
}

/* It waits for a word of each node before it makes a map. */
static void the_keeper_may_ask_for_a_report(void **state)
{
    struct world *w = *state;
    struct sherd_request live = {.kind = SHERD_LIVE, .since = 4};

    w->sealed.urgent = false;
    w->sealed.report.live = 3;
    w->engine->push(w->engine->push_context, SHERD_KEEPER, &live);
    assert_false(w->sealed.urgent); /* news for us */
    w->sealed.report.live = 4;
    w->engine->push(w->engine->push_context, SHERD_KEEPER, &live);
    assert_true(w->sealed.urgent);
}

/* No peer is asked before it has had the time to hear them all. */
static void be_started(struct world *w)
{
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_null(fake_call(w->engine, SHERD_GET_MAP));
    w->turn.now_ms += 1000;
}

static void a_peers_newer_map_is_fetched_as_it_is(void **state)
{
    struct world *w = *state;
    struct sherd_answer answer = {.kind = SHERD_MAP, .body = w->encoded};

    w->engine->map = w->map;
    be_started(w);
    w->engine->silent[1] = true; /* asked in vain, so to say */
    for (int i = 0; i < 4; i++) {
        w->turn.now_ms += 10;
        sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    }
    assert_int_equal(fake_call_count(w->engine, SHERD_GET_MAP), 1);
    assert_int_equal(fake_call(w->engine, SHERD_GET_MAP)->node, 2);
    fake_answer(fake_call(w->engine, SHERD_GET_MAP), &answer);
    assert_int_equal(sherd_sealed_newest(&w->sealed), 1);
    w->turn.now_ms += 1000;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_null(fake_call(w->engine, SHERD_GET_MAP)); /* nothing newer is known */
}

/* The peer that is asked first may hold one that a takeover has missed. */
static void a_map_of_an_earlier_term_is_not_taken(void **state)
{
    struct world *w = *state;
    struct sherd_answer answer = {.kind = SHERD_MAP, .body = w->encoded};

    w->map->version = w->map->term = SHERD_TERM_GAP;
    w->engine->map = w->map;
    be_started(w);
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    fake_answer(fake_call(w->engine, SHERD_GET_MAP), &answer);
    assert_int_equal(sherd_sealed_newest(&w->sealed), 0);
}

/* It was needed when it was asked for; then the keeper sent one with the same epochs. */
static void a_map_that_is_not_needed_is_not_taken(void **state)
{
    struct world *w = *state;
    struct sherd_answer answer = {.kind = SHERD_MAP};
    uint8_t *bytes = NULL;

    w->map->version = w->map->live = 2;
    answer.body = fake_encode(w->map, &bytes);
    w->engine->map = w->map;
    be_started(w);
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(sherd_sealed_offer(&w->sealed, w->encoded), 0);
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    fake_answer(fake_call(w->engine, SHERD_GET_MAP), &answer);
    assert_int_equal(sherd_sealed_newest(&w->sealed), 1);
    w->turn.now_ms += 1000;
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_null(fake_call(w->engine, SHERD_GET_MAP));
    free(bytes);
}

static void the_first_report_has_what_was_kept(void **state)
{
    struct world *w = *state;
    struct sherd_report r;

    w->map->live = 0;
    free(w->bytes);
    assert_int_equal(sherd_sealed_resume(&w->sealed, fake_encode(w->map, &w->bytes), 1), 0);
    sherd_sealed_turn(&w->sealed, &w->turn);
    sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
    assert_int_equal(sherd_report_decode(fake_call(w->engine, SHERD_HEARTBEAT)->request.body, &r),
                     0);
    assert_int_equal(r.map_version, 1);
    assert_int_equal(r.live, 1);
}

/* How many reports go out in so many turns, each answered. */
static unsigned reports_in(struct world *w, unsigned turns, unsigned turn_ms)
{
    unsigned reports = 0;

    for (; turns > 0; turns--) {
        struct fake_call *call;

        w->turn.now_ms += turn_ms;
        sherd_heartbeat_turn(&w->heartbeat, &w->turn, false);
        call = fake_call(w->engine, SHERD_HEARTBEAT);
        if (call) fake_answer_kind(call, SHERD_HEARD);
        reports += call != NULL;
    }
    return reports;
}

static void a_node_whose_service_is_stuck_falls_silent(void **state)
{
    struct world *w = *state;

    w->signals.ticks = 1;
    assert_int_equal(reports_in(w, 10, 200), 10);
    assert_int_equal(reports_in(w, 10, 200), 0);
    w->signals.ticks++;
    assert_int_equal(reports_in(w, 1, 200), 1);
    assert_int_equal(reports_in(w, 1, 60000), 1); /* both threads were stopped */
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(the_report_is_what_was_sealed),
        CASE(a_change_of_the_lease_is_told_at_once_and_counted),
        CASE(an_unanswered_report_is_followed_by_another),
        CASE(news_stay_news_while_the_keeper_is_gone),
        CASE(a_seal_is_reported_at_once),
        CASE(news_say_when_they_are_due),
        CASE(an_answer_shows_that_the_keeper_is_there),
        CASE(a_new_serial_is_reported_at_once),
        CASE(only_a_whole_serial_is_passed_on),
        CASE(a_map_that_waits_is_told_of),
        CASE(only_the_keeper_may_push),
        CASE(only_a_keeper_that_may_be_anothers_is_doubted),
        CASE(a_keeper_that_looks_for_this_node_is_asked_again_at_once),
        CASE(the_keeper_may_ask_for_a_report),
        CASE(a_peers_newer_map_is_fetched_as_it_is),
        CASE(a_map_of_an_earlier_term_is_not_taken),
        CASE(a_map_that_is_not_needed_is_not_taken),
        CASE(a_node_whose_service_is_stuck_falls_silent),
        CASE(the_first_report_has_what_was_kept),
    };
    struct CMUnitTest table[sizeof(rows) / sizeof(rows[0])] = {0};

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        table[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("heartbeat", tests, NULL, NULL) +
           cmocka_run_group_tests_name("heartbeat: pace", table, NULL, NULL);
}
