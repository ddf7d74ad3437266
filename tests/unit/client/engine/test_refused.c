/* A client that servers refuse, or whose wire version they do not speak, is told so by every call
 * long before its deadline, and works again once they accept it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { TIMEOUT_MS = 60000, PROMPT_US = 20000000 };

static struct sherd_engine *engine_of(const struct fixture *f)
{
    return sherd_client_engine(f->client);
}

static void reopen(struct fixture *f)
{
    struct sherd_options options = {.seeds = f->cluster->endpoints[0], .timeout_ms = TIMEOUT_MS};

    sherd_close(f->client);
    assert_int_equal(sherd_open(&options, &f->client, NULL, 0), 0);
}

static enum sherd_outcome get(struct fixture *f)
{
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("k")};

    run(f, &op);
    sherd_value_fini(&op.result);
    return op.outcome;
}

static enum sherd_outcome upload(struct fixture *f)
{
    struct sherd_op result = {0};
    uint8_t *bytes = noise(SHERD_VALUE_MAX + 1);
    struct sherd_bytes value = {bytes, SHERD_VALUE_MAX + 1};
    struct sherd_upload *u;
    enum sherd_outcome outcome;

    assert_int_equal(sherd_put_begin(f->client, TEXT("large"), 0, TIMEOUT_MS, &u), 0);
    assert_int_equal(sherd_put_write(u, value, &outcome), 0);
    if (outcome == SHERD_OK) {
        assert_int_equal(sherd_put_commit(u, &result), 0);
        outcome = result.outcome;
    }
    sherd_put_end(u);
    free(bytes);
    return outcome;
}

static enum sherd_outcome write_two_keys(void *context, struct sherd_txn *t)
{
    (void)context;
    assert_int_equal(sherd_txn_set(t, TEXT("a"), TEXT("1"), 0), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("b"), TEXT("2"), 0), 0);
    return SHERD_OK;
}

static void check_requests(struct fixture *f, enum sherd_outcome expected)
{
    uint64_t begun_us = sherd_clock_now_us();
    enum sherd_outcome outcome;
    char *json;

    assert_int_equal(get(f), expected);
    assert_int_equal(set(f, "k", TEXT("refused")), expected);
    assert_int_equal(upload(f), expected);
    scan_for_nothing(f, "", expected);
    assert_int_equal(sherd_txn_run(f->client, TIMEOUT_MS, write_two_keys, NULL, &outcome), 0);
    assert_int_equal(outcome, expected);
    assert_int_equal(sherd_node_stats(f->client, 0, &outcome, &json), 0);
    assert_int_equal(outcome, expected);
    assert_int_equal(sherd_node_recover(f->client, 1, &outcome), 0);
    assert_int_equal(outcome, expected);
    assert_true(sherd_clock_now_us() - begun_us < PROMPT_US);
}

static void check_all_calls(struct fixture *f, enum sherd_outcome expected, const char *why)
{
    struct sherd_ns list[SHERD_NS_MAX];
    struct sherd_cluster_info info;
    struct sherd_watch *w;
    enum sherd_outcome outcome;
    size_t count;
    uint32_t ns;

    check_requests(f, expected);
    assert_int_equal(sherd_cluster_describe(f->client, &outcome, &info), 0);
    assert_int_equal(outcome, expected);
    assert_int_equal(sherd_ns_list(f->client, list, &count, &outcome), 0);
    assert_int_equal(outcome, expected);
    assert_int_equal(sherd_ns_find(f->client, "default", &ns, &outcome), 0);
    assert_int_equal(outcome, expected);
    assert_int_equal(sherd_ns_drop(f->client, "other", &outcome), 0);
    assert_int_equal(outcome, expected);
    assert_int_equal(sherd_watch_begin(f->client, TEXT(""), &w, &outcome), 0);
    assert_int_equal(outcome, expected);
    assert_non_null(strstr(sherd_refusal_text(f->client), why));
}

static void check_recovery(struct fixture *f)
{
    set_modes(f, FAKE_GOOD);
    POLL_UNTIL(engine_of(f), !sherd_refusal_text(f->client));
    assert_int_equal(set(f, "k", TEXT("value")), SHERD_OK);
    check_value(f, "k", TEXT("value"));
}

static void check_end_of_watch(struct fixture *f, enum fake_mode mode)
{
    struct sherd_watch *w;
    struct sherd_watch_event event;
    enum sherd_outcome outcome;

    assert_int_equal(sherd_watch_begin(f->client, TEXT(""), &w, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    set_modes(f, mode);
    assert_int_equal(sherd_watch_next(w, PROMPT_US / 1000, &event), 1);
    assert_int_equal(event.kind, SHERD_WATCH_END);
    assert_int_equal(event.cause,
                     mode == FAKE_NEWER ? SHERD_WATCH_INCOMPATIBLE : SHERD_WATCH_DENIED);
    sherd_watch_end(w);
}

static void refused_from_the_start(void **state)
{
    struct fixture *f = *state;

    set_modes(f, FAKE_REVOKING);
    reopen(f);
    check_all_calls(f, SHERD_DENIED, "revoked");
    check_recovery(f);
}

static void revoked_on_open_connections(void **state)
{
    struct fixture *f = *state;

    reopen(f);
    greet_all(f);
    check_end_of_watch(f, FAKE_REVOKING);
    POLL_UNTIL(engine_of(f), sherd_engine_refusal(engine_of(f)) == SHERD_DENIED);
    check_all_calls(f, SHERD_DENIED, "revoked");
}

static void without_the_right(void **state)
{
    struct fixture *f = *state;

    reopen(f);
    greet_all(f);
    check_end_of_watch(f, FAKE_FORBIDDING);
    check_requests(f, SHERD_DENIED);
    assert_null(sherd_refusal_text(f->client));
}

/* At 4+2 writes and reads need four nodes. */
static void refused_by_some_nodes(void **state)
{
    struct fixture *f = *state;

    f->cluster->modes[5] = FAKE_REVOKING;
    reopen(f);
    scan_for_nothing(f, "", SHERD_OK);
    assert_int_equal(set(f, "k", TEXT("value")), SHERD_OK);

    f->cluster->modes[4] = FAKE_REVOKING;
    reopen(f);
    assert_int_equal(set(f, "k", TEXT("other")), SHERD_OK);
    check_value(f, "k", TEXT("other"));

    f->cluster->modes[3] = FAKE_REVOKING;
    reopen(f);
    assert_int_equal(set(f, "k", TEXT("third")), SHERD_DENIED);
    assert_int_equal(get(f), SHERD_DENIED);
    scan_for_nothing(f, "", SHERD_DENIED);
}

static bool have_all_taken_a_request(const struct fixture *f)
{
    for (unsigned i = 0; i < f->cluster->n; i++)
        if (f->cluster->requests[i] == 0) return false;
    return true;
}

static void a_write_that_nodes_took_stays_uncertain(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("value")};

    reopen(f);
    greet_all(f);
    set_modes(f, FAKE_SILENT);
    assert_int_equal(sherd_submit(f->client, &op), 0);
    POLL_UNTIL(engine_of(f), have_all_taken_a_request(f));
    set_modes(f, FAKE_REVOKING);
    for (unsigned node = 0; node < f->cluster->n; node++) {
        struct sherd_peers *peers = sherd_engine_peers(engine_of(f));

        sherd_peer_give_up(peers, sherd_peers_of(peers, (uint16_t)node));
    }
    POLL_UNTIL(engine_of(f), !op.internal);
    assert_int_equal(op.outcome, SHERD_UNCERTAIN);
}

static void no_common_version(void **state)
{
    struct fixture *f = *state;

    set_modes(f, FAKE_NEWER);
    reopen(f);
    check_all_calls(f, SHERD_INCOMPATIBLE, "speaks wire versions 200 to 201");
    check_recovery(f);
    check_end_of_watch(f, FAKE_NEWER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(refused_from_the_start),
        ON_CLUSTER(revoked_on_open_connections),
        ON_CLUSTER(without_the_right),
        ON_CLUSTER(refused_by_some_nodes),
        ON_CLUSTER(a_write_that_nodes_took_stays_uncertain),
        ON_CLUSTER(no_common_version),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
