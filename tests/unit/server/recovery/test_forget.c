/* The leader of a round of garbage collection: only what every voter has confirmed may go, and not
 * before the pause is over. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "client/base/clock.h"
#include "coord/replica/collect.h"
#include "coord/wire/wire.h"
#include "server/common/dead_page.h"
#include "tests/unit/server/recovery/sweep_world.h"

enum { NUMBER = 7, PAUSE_MS = 60000 };

/* The service lists two keys of partition 0. */
static void list_batch(struct world *w)
{
    struct sherd_dead_batch batch = {.epoch = w->sealed.map->partitions[0].epoch, .number = NUMBER};

    w->turn.now_ms = sherd_clock_now_us() / 1000;
    w->page_size = SHERD_DEAD_HEAD_BYTES;
    add_to_page(w, 0, 0);
    add_to_page(w, 0, 1);
    batch.items.size = w->page_size - SHERD_DEAD_HEAD_BYTES;
    sherd_dead_put_head(w->page, &batch);
    answer_lists(w, SHERD_LIST_DEAD);
}

static void confirm(struct world *w, uint32_t pause_ms, bool first, bool second)
{
    uint8_t body[SHERD_VERDICTS_AT + 2] = {[SHERD_VERDICTS_AT] = first, second};

    sherd_bytes_put_u32(body, pause_ms);
    fake_answer(fake_call(w->engine, SHERD_CONFIRM),
                &(struct sherd_answer){
                    .kind = SHERD_PAGE, .body = {body, sizeof(body)}
    });
}

static unsigned forgets_after(struct world *w, unsigned ms)
{
    w->turn.now_ms += ms;
    turn(w);
    return fake_call_count(w->engine, SHERD_FORGET);
}

static void what_all_have_confirmed_goes_after_the_longest_pause(void **state)
{
    struct world *w = *state;
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    char text[16];
    uint8_t count = 0;
    size_t at = 0;

    list_batch(w);
    confirm(w, 0, true, true);
    confirm(w, PAUSE_MS, false, true);
    confirm(w, 0, true, true);
    assert_int_equal(forgets_after(w, PAUSE_MS / 2), 0);
    fake_answer(list_call(w, SHERD_LIST_DEAD), NULL);
    assert_int_equal(forgets_after(w, PAUSE_MS), SLOTS);

    const struct sherd_request *r = &fake_call(w->engine, SHERD_FORGET)->request;
    assert_int_equal(r->since, NUMBER);
    assert_int_equal(sherd_wire_next_item(r->body, &at, &key, entries, &count), 0);
    assert_memory_equal(key.data, key_of(0, 1, text).data, key.size);
    assert_int_equal(at, r->body.size);
}

static void a_voter_that_refuses_spoils_the_round(void **state)
{
    struct world *w = *state;

    list_batch(w);
    confirm(w, 0, true, true);
    fake_answer_kind(fake_call(w->engine, SHERD_CONFIRM), SHERD_NACK);
    confirm(w, 0, true, true);
    assert_int_equal(forgets_after(w, PAUSE_MS), 0);
}

static void a_voter_that_cannot_be_asked_spoils_the_round(void **state)
{
    struct world *w = *state;

    w->engine->unready[1] = true;
    list_batch(w);
    confirm(w, 0, true, true);
    confirm(w, 0, true, true);
    assert_int_equal(forgets_after(w, PAUSE_MS), 0);
}

static void no_round_while_an_older_epoch_is_open(void **state)
{
    struct world *w = *state;

    w->sealed.map->partitions[0].open_count = 2;
    list_batch(w);
    assert_null(fake_call(w->engine, SHERD_CONFIRM));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(what_all_have_confirmed_goes_after_the_longest_pause),
        CASE(a_voter_that_refuses_spoils_the_round),
        CASE(a_voter_that_cannot_be_asked_spoils_the_round),
        CASE(no_round_while_an_older_epoch_is_open),
    };

    return cmocka_run_group_tests_name("forget", tests, NULL, NULL);
}
