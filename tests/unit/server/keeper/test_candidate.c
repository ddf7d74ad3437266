/* Two candidates on one folder, whose nodes are only what the test says that they reach. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/base/clock.h"
#include "server/keeper/election/candidate.h"
#include "tests/unit/server/keeper/keeper_world.h"

enum { PATIENCE_MS = 30000, STEP_US = 10000 };

struct server {
    struct sherd_conf conf;
    struct sherd_progress progress;
    struct sherd_signals signals;
    struct sherd_candidate *candidate;
};

static uint64_t now_ms(void) { return sherd_clock_now_us() / 1000; }

static struct server *open_server(struct world *w, int self)
{
    struct server *s = calloc(1, sizeof(*s));

    assert_non_null(s);
    s->conf = w->conf;
    s->conf.self = self;
    (void)snprintf(s->conf.keeper, sizeof(s->conf.keeper), "inproc://candidate-%d", self);
    assert_int_equal(sherd_candidate_open(&s->conf, &w->access, false, &s->candidate), 0);
    assert_int_equal(sherd_candidate_start(s->candidate, w->zmq_context, &s->progress, &s->signals),
                     0);
    sherd_candidate_stand(s->candidate, w->nodes[0].cluster);
    return s;
}

static void close_server(struct server *s)
{
    sherd_candidate_stop(s->candidate);
    sherd_candidate_close(s->candidate);
    free(s);
}

/* Waits until `s` has posted that `node` is the keeper. */
static void await_keeper(struct server *s, uint16_t node)
{
    struct sherd_keeper_news news = {0};

    for (uint64_t end_ms = now_ms() + PATIENCE_MS; !news.endpoint[0] || news.node != node;) {
        assert_true(now_ms() < end_ms);
        usleep(STEP_US);
        sherd_keeper_post_get(&s->signals.keeper, &news);
    }
}

static void a_keeper_that_is_cut_off_gives_way(void **state)
{
    struct world *w = *state;

    start_cluster(w);
    stop(w);

    uint64_t began_ms = now_ms();
    struct server *isolated = open_server(w, 0);

    await_keeper(isolated, 0);
    assert_true(now_ms() - began_ms >= 2000); /* It has left the lease to better ones first. */

    struct server *connected = open_server(w, 1);

    connected->progress.reached_ms[2] = now_ms() + PATIENCE_MS;
    await_keeper(connected, 0);
    await_keeper(connected, 1);
    await_keeper(isolated, 1);
    close_server(isolated);
    close_server(connected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {WITH_WORLD(a_keeper_that_is_cut_off_gives_way)};

    return cmocka_run_group_tests_name("candidate", tests, NULL, NULL);
}
