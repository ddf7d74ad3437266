/* What the background tells the keeper of who answers at an endpoint. This node is number 0. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "server/recovery/turn.h"
#include "tests/support/fake_engine.h"

enum { OWN = 1, THERE = 2, CLAIMED = 3 };

static void who_answers_is_seen_not_who_is_sought(void **state)
{
    struct sherd_conf_node nodes[2] = {0};
    const struct sherd_conf conf = {.node_count = 2, .nodes = nodes};
    struct sherd_signals signals = {
        .sightings.sought = {CLAIMED, CLAIMED}
    };
    struct sherd_sightings *s = &signals.sightings;
    struct sherd_engine *e = fake_engine_new();
    const struct sherd_turn t = {.engine = e, .signals = &signals};

    (void)state;
    e->life = THERE;
    sherd_turn_answer_sightings(&t, &conf, OWN);
    assert_int_equal(e->sought, CLAIMED);
    assert_int_equal(s->seen[0], OWN);
    assert_int_equal(s->seen[1], THERE);

    e->sought = 0;
    sherd_turn_answer_sightings(&t, &conf, OWN);
    assert_int_equal(e->sought, 0); /* one look for each report */

    s->sought[1] = THERE;
    e->life = 0;
    sherd_turn_answer_sightings(&t, &conf, OWN);
    assert_int_equal(s->seen[1], 0); /* it is gone */
    fake_engine_free(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(who_answers_is_seen_not_who_is_sought)};

    return cmocka_run_group_tests_name("sightings", tests, NULL, NULL);
}
