/* Where the keeper's audits begin, when a node has not answered in time, and what they log. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "server/keeper/audit.h"
#include "tests/support/fake_engine.h"

struct world {
    struct sherd_auditor auditor;
    struct sherd_membership membership;
    struct sherd_engine *engine;
};

/* One audit, whose listing gives a deleted key and then fails. */
static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    struct sherd_listed *listed;

    w->membership.map = fake_map(1, 3);
    w->membership.audit_count = 1;
    w->membership.audits[0] =
        (struct sherd_audit){.state = SHERD_AUDIT_WANTED, .id = 1, .slots = 7};
    w->auditor.engine = w->engine = fake_engine_new();
    w->engine->map = w->membership.map;
    w->engine->end = SHERD_LISTING_FAILED;
    listed = &w->engine->listed[w->engine->listed_count++];
    listed->key = (struct sherd_bytes){"key", 3};
    listed->answers = sherd_answers_in(listed->seen, SHERD_SEEN_MAX);
    listed->answers.heard = 7;
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;

    sherd_auditor_reset(&w->auditor);
    free(w->membership.map);
    free(w);
    return 0;
}

/* Returns how many listings are open after it. */
static unsigned turn(struct world *w)
{
    sherd_auditor_turn(&w->auditor, &w->membership, (struct sherd_bytes){NULL, 0},
                       w->membership.now_ms);
    return w->engine->listings_open;
}

/* One listing, to its end. Returns the size of the key behind which it began. */
static size_t list_after(struct world *w, uint64_t ms)
{
    w->membership.now_ms += ms;
    assert_int_equal(turn(w), 1);
    assert_int_equal(turn(w), 0);
    return w->engine->options.after.size;
}

static void it_goes_on_behind_the_last_key_that_survives(void **state)
{
    struct world *w = *state;

    assert_int_equal(list_after(w, 0), 0);
    assert_int_equal(w->membership.audits[0].state, SHERD_AUDIT_WANTED);
    w->engine->end = SHERD_LISTING_END;
    assert_int_equal(list_after(w, SHERD_AUDIT_AGAIN_MS), 3);
    assert_memory_equal(w->engine->options.after.data, "key", 3);
    assert_int_equal(w->membership.audits[0].state, SHERD_AUDIT_PASSED);
}

static void another_audit_begins_anew(void **state)
{
    struct world *w = *state;

    list_after(w, 0);
    w->membership.audits[0].id++;
    assert_int_equal(list_after(w, SHERD_AUDIT_AGAIN_MS), 0);
}

static void it_begins_anew_after_a_verdict(void **state)
{
    struct world *w = *state;

    list_after(w, 0);
    w->engine->listed[0].answers.heard = 0;
    list_after(w, SHERD_AUDIT_AGAIN_MS);
    assert_int_equal(w->membership.audits[0].state, SHERD_AUDIT_FAILED);
    assert_int_equal(list_after(w, SHERD_AUDIT_AGAIN_MS), 0);
}

static void it_begins_anew_when_it_has_long_not_got_on(void **state)
{
    struct world *w = *state;

    list_after(w, 0);
    assert_int_equal(list_after(w, SHERD_AUDIT_LAPSE_MS), 3);
    w->engine->listed_count = 0;
    assert_int_equal(list_after(w, SHERD_AUDIT_LAPSE_MS), 3);
    assert_int_equal(list_after(w, SHERD_AUDIT_AGAIN_MS), 0);
}

/* All three have the entry, and none its shard. By this machine's clock it expired long ago. */
static void a_value_has_expired_only_if_the_nodes_say_so_too(void **state)
{
    enum { EXPIRES_MS = 1000000 };
    struct world *w = *state;
    const struct sherd_entry entry = {
        .ballot = {.clock = 1, .epoch = 1              },
        .version = {.clock = 1, .epoch = 1              },
        .meta = {.size = 8,  .expires_ms = EXPIRES_MS},
        .committed = true,
    };

    for (uint8_t slot = 0; slot < 3; slot++)
        sherd_answers_add(&w->engine->listed[0].answers, slot, &entry, 1);
    w->engine->end = SHERD_LISTING_END;
    w->engine->clock_offset_ms = EXPIRES_MS - 1;
    list_after(w, 0);
    assert_int_equal(w->membership.audits[0].state, SHERD_AUDIT_FAILED);
    list_after(w, SHERD_AUDIT_AGAIN_MS);
    assert_int_equal(w->membership.audits[0].state, SHERD_AUDIT_PASSED);
}

static void lack_of_sockets_is_logged_and_a_silent_node_is_not(void **state)
{
    struct world *w = *state;

    list_after(w, 0);
    assert_int_equal(w->auditor.logged_error, 0);
    w->engine->connect_error = -EMFILE;
    list_after(w, SHERD_AUDIT_AGAIN_MS);
    assert_int_equal(w->auditor.logged_error, -EMFILE);

    sherd_auditor_reset(&w->auditor);
    fake_engine_open_error = -ENOMEM;
    assert_false(sherd_auditor_turn(&w->auditor, &w->membership, (struct sherd_bytes){0}, 0));
    fake_engine_open_error = 0;
    assert_int_equal(w->auditor.logged_error, -ENOMEM);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_goes_on_behind_the_last_key_that_survives),
        TEST(another_audit_begins_anew),
        TEST(a_value_has_expired_only_if_the_nodes_say_so_too),
        TEST(it_begins_anew_after_a_verdict),
        TEST(it_begins_anew_when_it_has_long_not_got_on),
        TEST(lack_of_sockets_is_logged_and_a_silent_node_is_not),
    };

    return cmocka_run_group_tests_name("keeper_audit", tests, NULL, NULL);
}
