/* Which passes the recovery daemon runs, and when. Those that fail: test_recovery_again.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/server/recovery/recovery_world.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NOT_LIVE = 9 };

/* What partition 0 may look like. */
static void as_it_is(struct world *w, struct sherd_partition *p) { (void)w, (void)p; }

static void learner(struct world *w, struct sherd_partition *p)
{
    (void)p;
    make_learner(w, 0);
}

static void rebuilt_learner(struct world *w, struct sherd_partition *p)
{
    (void)p;
    make_learner(w, 0);
    w->sealed.report.rebuilt[0] = 1;
}

static void restarted_learner(struct world *w, struct sherd_partition *p)
{
    learner(w, p);
    w->sealed.report.was_rebuilt[0] = 1;
}

static void learner_not_live(struct world *w, struct sherd_partition *p)
{
    make_learner(w, 0);
    p->epoch = NOT_LIVE;
}

static void learner_of_an_earlier_life(struct world *w, struct sherd_partition *p)
{
    (void)p;
    make_learner(w, 0);
    w->sealed.map->nodes[0].incarnation = 77;
}

static void older_epoch_open(struct world *w, struct sherd_partition *p)
{
    (void)w;
    p->open[1] = p->open[0];
    p->open_count = 2;
}

static void scanned(struct world *w, struct sherd_partition *p)
{
    older_epoch_open(w, p);
    w->sealed.report.scanned[0] = 1;
}

static void somebody_learns(struct world *w, struct sherd_partition *p)
{
    older_epoch_open(w, p);
    p->voters = 3;
    p->learners = 4;
}

static void somebody_was_admitted(struct world *w, struct sherd_partition *p)
{
    somebody_learns(w, p);
    p->incarnation[1] += 500;
}

static void another_leads(struct world *w, struct sherd_partition *p)
{
    older_epoch_open(w, p);
    p->node[0] = 1;
    p->node[1] = 0;
}

static void scan_with_a_silent_voter(struct world *w, struct sherd_partition *p)
{
    older_epoch_open(w, p);
    w->engine->silent[2] = true;
}

static void rebuild_with_a_silent_voter(struct world *w, struct sherd_partition *p)
{
    learner(w, p);
    w->engine->silent[2] = true;
}

static void lost(struct world *w, struct sherd_partition *p)
{
    older_epoch_open(w, p);
    p->lost = 1;
}

/* The pass that each calls for: r rebuild, s scan, - none. */
static struct row {
    const char *name;
    void (*arrange)(struct world *w, struct sherd_partition *p);
    char pass;
} rows[] = {
    {"a clean voter",                       as_it_is,                    '-'},
    {"a learner rebuilds",                  learner,                     'r'},
    {"... though a voter is silent",        rebuild_with_a_silent_voter, 'r'},
    {"... once",                            rebuilt_learner,             '-'},
    {"... and after a restart",             restarted_learner,           'r'},
    {"... only in a live epoch",            learner_not_live,            '-'},
    {"... only in this life",               learner_of_an_earlier_life,  '-'},
    {"the lowest voter scans",              older_epoch_open,            's'},
    {"... once",                            scanned,                     '-'},
    {"... when nobody learns",              somebody_learns,             '-'},
    {"... or another was admitted",         somebody_was_admitted,       's'},
    {"... and nobody else does",            another_leads,               '-'},
    {"... with all voters",                 scan_with_a_silent_voter,    '-'},
    {"what is lost waits for the operator", lost,                        '-'},
};

static void run_row(void **state)
{
    const struct row *row = *state;
    struct world *w = open_world(1);

    row->arrange(w, &w->sealed.map->partitions[0]);
    turn(w, true);
    pass_time(w, 1000);
    assert_int_equal(w->engine->listings_opened, row->pass != '-');
    assert_int_equal(w->engine->options.with_shards, row->pass == 'r');
    close_world(w);
}

static void a_rebuilt_partition_is_reported(void **state)
{
    struct world *w = *state;

    make_learner(w, 0);
    w->engine->end = SHERD_LISTING_END;
    w->sealed.urgent = false;
    turn(w, true);
    assert_true(sherd_bit(w->sealed.report.rebuilt, 0));
    assert_true(w->sealed.urgent);
    turn(w, false);
    assert_int_equal(w->engine->listings_opened, 1);
    assert_false(sherd_recovery_is_busy(w->recovery));
}

static void a_scanned_partition_is_reported(void **state)
{
    struct world *w = *state;

    older_epoch_open(w, &w->sealed.map->partitions[0]);
    w->engine->end = SHERD_LISTING_END;
    turn(w, true);
    assert_true(sherd_bit(w->sealed.report.scanned, 0));
}

static void a_new_epoch_begins_at_once(void **state)
{
    struct world *w = *state;

    make_learner(w, 0);
    turn(w, true);
    w->sealed.map->partitions[0].epoch = 2;
    w->sealed.report.live = w->engine->epoch = 2;
    turn(w, true);
    turn(w, false);
    assert_int_equal(w->engine->listings_opened, 2);
    assert_int_equal(w->engine->listings_open, 1);
}

static void recover_looks_at_everything(void **state)
{
    struct world *w = *state;

    turn(w, true);
    w->signals.recover_asked = 2;
    turn(w, false);
    assert_int_equal(w->engine->listings_open, 2);
    assert_int_equal(w->engine->options.since, 0);
    assert_int_equal(w->progress.task, SHERD_TASK_CATCH_UP);
    assert_int_equal(w->signals.recover_done, 0);
    assert_int_equal(sherd_recovery_backlog(w->recovery), 2);
    w->engine->end = SHERD_LISTING_END;
    turn(w, false);
    assert_int_equal(w->signals.recover_done, 2);
    assert_int_equal(sherd_recovery_backlog(w->recovery), 0);
}

static void recover_waits_for_a_rebuild(void **state)
{
    struct world *w = *state;

    make_learner(w, 0);
    make_learner(w, 1);
    turn(w, true);
    w->signals.recover_asked = 1;
    pass_time(w, 100);
    assert_int_equal(w->signals.recover_done, 0);
    w->engine->heard = 7;
    w->engine->end = SHERD_LISTING_END;
    pass_time(w, 100);
    assert_int_equal(w->signals.recover_done, 1);
}

static void a_rescan_waits_a_little_and_looks_at_entries_of_any_age(void **state)
{
    struct world *w = *state;

    turn(w, true);
    w->signals.rescan_asked[0] = 2;
    turn(w, false);
    assert_int_equal(w->signals.rescan_asked[0], 0);
    pass_time(w, 950);
    assert_int_equal(w->engine->listings_opened, 0);
    pass_time(w, 50);
    assert_int_equal(w->engine->listings_opened, 1);
    assert_int_equal(w->engine->options.partition, 1);
    assert_int_equal(w->engine->options.since, 0);
}

static void a_rescan_asked_for_during_a_pass_follows_it(void **state)
{
    struct world *w = *state;

    turn(w, true);
    w->signals.rescan_asked[0] = 2;
    pass_time(w, 1050);
    assert_int_equal(w->engine->listings_open, 1);
    w->signals.rescan_asked[0] = 2;
    turn(w, false);
    w->engine->end = SHERD_LISTING_END;
    pass_time(w, 1200);
    assert_int_equal(w->engine->listings_opened, 2);
    assert_int_equal(w->signals.rescan_asked[0], 0);
    assert_false(sherd_recovery_is_busy(w->recovery));
}

/* The pass under way looks at new entries only, and may be past what is asked for. */
static void a_recover_during_a_catch_up_follows_it(void **state)
{
    struct world *w = *state;

    turn(w, true);
    sherd_recovery_catch_up(w->recovery, 500);
    turn(w, false);
    assert_int_equal(w->engine->listings_open, 2);
    w->signals.recover_asked = 1;
    turn(w, false);
    w->engine->end = SHERD_LISTING_END;
    turn(w, false);
    assert_int_equal(w->signals.recover_done, 0);
    turn(w, false);
    assert_int_equal(w->engine->listings_opened, 4);
    assert_int_equal(w->engine->options.since, 0);
    pass_time(w, 100);
    assert_int_equal(w->signals.recover_done, 1);
    assert_int_equal(w->engine->listings_opened, 4);
}

/* The service has forgotten the partition; a map that says so may be long in coming. */
static void what_was_forgotten_is_looked_through_no_more(void **state)
{
    struct world *w = *state;

    turn(w, true);
    w->sealed.report.forgotten[0] = 1;
    w->signals.recover_asked = 1;
    turn(w, false);
    assert_int_equal(w->engine->listings_opened, 1); /* the other one */
    assert_int_equal(sherd_recovery_backlog(w->recovery), 2);
    turn(w, true);
    assert_int_equal(sherd_recovery_backlog(w->recovery), 1);
}

static void a_catch_up_keeps_the_earliest_clock_and_waits_for_all_voters(void **state)
{
    struct world *w = *state;

    turn(w, true);
    w->engine->silent[1] = true;
    sherd_recovery_catch_up(w->recovery, 500);
    sherd_recovery_catch_up(w->recovery, 700);
    pass_time(w, 1000);
    assert_int_equal(w->engine->listings_opened, 0);
    w->engine->silent[1] = false;
    pass_time(w, 100);
    assert_int_equal(w->engine->listings_opened, 2);
    assert_int_equal(w->engine->options.since, 500);
}

static void who_holds_nothing_has_nothing_to_catch_up(void **state)
{
    struct world *w = *state;

    w->sealed.map->nodes[0].incarnation = 77;
    turn(w, true);
    sherd_recovery_catch_up(w->recovery, 0);
    w->signals.recover_asked = 1;
    turn(w, false);
    assert_false(sherd_recovery_is_busy(w->recovery));
    assert_int_equal(w->signals.recover_done, 1);
}

static void progress_tells_what_is_done_and_left(void **state)
{
    struct world *w = open_world(64);

    (void)state;
    for (uint16_t i = 0; i < 64; i++)
        make_learner(w, i);
    w->engine->heard = 7;
    w->sealed.urgent = false;
    turn(w, true);
    assert_int_equal(w->engine->listings_open, 16);
    assert_int_equal(w->progress.task, SHERD_TASK_REBUILD);
    assert_int_equal(w->progress.partitions_total, 64);
    assert_int_equal(w->progress.partitions_done, 0);
    assert_int_equal(w->progress.started_ms, 10000);
    w->engine->listed_count = 1; /* a key that nobody holds, in each partition */
    w->engine->listed[0].answers.heard = 7;
    w->engine->end = SHERD_LISTING_END;
    turn(w, false);
    assert_int_equal(w->progress.partitions_done, 16);
    assert_false(w->sealed.urgent); /* the keeper would wait for the rest anyway */
    assert_int_equal(w->progress.partitions_total, 64);
    assert_int_equal(w->progress.keys_done, 16);
    assert_int_equal(w->progress.keys_total, 64);
    pass_time(w, 500);
    assert_int_equal(w->progress.task, SHERD_TASK_IDLE);
    assert_int_equal(w->progress.partitions_done, 64);
    assert_true(w->progress.ended_ms != 0);
    close_world(w);
}

static void cap(struct world *w, uint64_t bytes_per_second)
{
    sherd_recovery_free(w->recovery);
    assert_int_equal(sherd_recovery_new(bytes_per_second, UINT32_MAX, &w->recovery), 0);
}

/* Two partitions are to be caught up with. One pass has asked: there may be clients. */
static void begin_two_passes(struct world *w)
{
    cap(w, 64 << 20);
    w->engine->clients = true;
    sherd_recovery_catch_up(w->recovery, 0);
    turn(w, true);
    assert_int_equal(w->engine->listings_open, 2);
    assert_int_equal(w->engine->pages_asked, 1);
    assert_int_equal(w->engine->page_records, 8 * 65);
}

static void answer_after_us(struct world *w, unsigned us)
{
    w->engine->listed[w->engine->listed_count++].answers.heard = 7;
    advance_us(w, us);
    turn(w, false);
}

static void a_pass_is_not_waited_for_long(void **state)
{
    struct world *w = *state;

    begin_two_passes(w);
    advance_us(w, 14000);
    assert_int_equal(sherd_recovery_turn(w->recovery, &w->sealed, false, &w->turn), 2);
    assert_int_equal(w->engine->pages_asked, 1);
    advance_us(w, 2000);
    turn(w, false);
    assert_int_equal(w->engine->pages_asked, 2);
}

static void among_clients_an_answer_lets_one_page_go(void **state)
{
    struct world *w = *state;

    begin_two_passes(w);
    answer_after_us(w, 1000);
    assert_int_equal(w->engine->pages_asked, 2);
}

/* The second answer has waited for 500 us: the next page is asked for 5.75 ms after it was. */
static void a_short_wait_is_followed_by_a_rest(void **state)
{
    struct world *w = *state;

    begin_two_passes(w);
    answer_after_us(w, 200);
    advance_us(w, 800);
    turn(w, false);
    answer_after_us(w, 750);
    advance_us(w, 2000);
    assert_int_equal(sherd_recovery_turn(w->recovery, &w->sealed, false, &w->turn), 3);
    assert_int_equal(w->engine->pages_asked, 2);
}

static void without_clients_all_passes_ask(void **state)
{
    struct world *w = *state;

    begin_two_passes(w);
    w->engine->clients = false;
    answer_after_us(w, 0);
    assert_int_equal(w->engine->pages_asked, 4); /* each has a key, and waits for more */
    assert_int_equal(w->engine->page_records, SHERD_LIST_RECORDS_MOST);
}

static void a_page_of_one_node_is_a_part_of_a_round(void **state)
{
    struct world *w = *state;

    w->engine->nodes_asked = 1;
    begin_two_passes(w);
    advance_us(w, 8000);
    turn(w, false);
    assert_int_equal(w->engine->pages_asked, 2);
}

/* The other voters scan at the same time. */
static void a_scan_goes_before_a_catch_up_and_counts_for_all_voters(void **state)
{
    struct world *w = *state;

    cap(w, 64 << 20);
    w->engine->clients = true;
    older_epoch_open(w, &w->sealed.map->partitions[0]);
    sherd_recovery_catch_up(w->recovery, 0);
    turn(w, true);
    assert_int_equal(w->engine->listings_open, 2);
    assert_int_equal(w->engine->page_records, 65);
    advance_us(w, 3 * 16000 - 2000);
    turn(w, false);
    assert_int_equal(w->engine->pages_asked, 1);
    advance_us(w, 2000);
    turn(w, false);
    assert_int_equal(w->engine->pages_asked, 2);
}

/* With 1+2, of which this node learns. */
static void who_cannot_lose_a_voter_gives_way_to_nobody(void **state)
{
    struct world *w = *state;

    cap(w, 64 << 20);
    for (uint16_t i = 0; i < 2; i++) {
        w->sealed.map->partitions[i].k = 1;
        w->sealed.map->partitions[i].m = 2;
        make_learner(w, i);
    }
    turn(w, true);
    assert_int_equal(w->engine->pages_asked, 1);
    w->engine->silent[2] = true;
    turn(w, false);
    assert_int_equal(w->engine->pages_asked, 2);
}

static void a_scan_takes_only_what_a_rebuild_leaves(void **state)
{
    struct world *w = *state;

    cap(w, 1000);
    older_epoch_open(w, &w->sealed.map->partitions[0]);
    make_learner(w, 1);
    w->engine->listed_count = 1; /* to scan it takes more than a second's bytes */
    w->engine->heard = w->engine->listed[0].answers.heard = 7;
    turn(w, true);
    assert_int_equal(w->engine->listings_open, 2);
    assert_int_equal(w->progress.task, SHERD_TASK_REBUILD);
    assert_int_equal(w->progress.keys_done, 1);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(a_rebuilt_partition_is_reported),
        CASE(a_scanned_partition_is_reported),
        CASE(a_new_epoch_begins_at_once),
        CASE(recover_looks_at_everything),
        CASE(recover_waits_for_a_rebuild),
        CASE(a_rescan_waits_a_little_and_looks_at_entries_of_any_age),
        CASE(a_rescan_asked_for_during_a_pass_follows_it),
        CASE(a_recover_during_a_catch_up_follows_it),
        CASE(what_was_forgotten_is_looked_through_no_more),
        CASE(a_catch_up_keeps_the_earliest_clock_and_waits_for_all_voters),
        CASE(who_holds_nothing_has_nothing_to_catch_up),
        CASE(a_pass_is_not_waited_for_long),
        CASE(among_clients_an_answer_lets_one_page_go),
        CASE(a_short_wait_is_followed_by_a_rest),
        CASE(without_clients_all_passes_ask),
        CASE(a_page_of_one_node_is_a_part_of_a_round),
        CASE(a_scan_goes_before_a_catch_up_and_counts_for_all_voters),
        CASE(who_cannot_lose_a_voter_gives_way_to_nobody),
        CASE(a_scan_takes_only_what_a_rebuild_leaves),
        cmocka_unit_test(progress_tells_what_is_done_and_left),
    };
    struct CMUnitTest table[LEN(rows)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        table[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("recovery", tests, NULL, NULL) +
           cmocka_run_group_tests_name("recovery: which pass", table, NULL, NULL);
}
