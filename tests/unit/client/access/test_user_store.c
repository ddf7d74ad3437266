/* What sherd_user_store() reports when requests or answers are lost. This file stands in for the
 * client and its engine, and a server's copy of the users stands in for the keeper. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include <sherd/nodes.h>

#include "client/access/roster.h"
#include "client/api/client.h"
#include "server/access/users.h"

static struct sherd_users *keeper;

/* What becomes of each call; the last letter repeats. 'a': it is answered, 'q': the request is
 * lost, 'l': the answer is lost, 'd': it is denied, 'n': there is no connection. */
static const char *script;

/* The call that the next poll ends. */
static struct {
    char fate;
    struct sherd_request request;
    sherd_call_done *done;
    void *context;
} call;

struct sherd_engine *sherd_client_engine(const struct sherd_client *c) { return (void)c, NULL; }
uint32_t sherd_client_timeout_ms(const struct sherd_client *c) { return (void)c, 200; }
int sherd_engine_check_poll(const struct sherd_engine *e) { return (void)e, 0; }
void sherd_engine_cancel(struct sherd_engine *e, const void *context) { (void)e, (void)context; }
enum sherd_outcome sherd_engine_refusal(const struct sherd_engine *e) { return (void)e, SHERD_OK; }

enum sherd_outcome sherd_engine_node_refusal(const struct sherd_engine *e, uint16_t node)
{
    (void)e, (void)node;
    return SHERD_OK;
}

bool sherd_member_is_removed(const struct sherd_client *c, uint16_t node)
{
    (void)c, (void)node;
    return false;
}

int sherd_cluster_describe(struct sherd_client *c, enum sherd_outcome *outcome,
                           struct sherd_cluster_info *out)
{
    (void)c, (void)out;
    *outcome = SHERD_NO_CLUSTER;
    return 0;
}

static enum sherd_reason serve(const struct sherd_request *request)
{
    struct sherd_roster one = {0};

    if (request->kind != SHERD_SET_USER) return SHERD_REASON_NONE;
    assert_int_equal(sherd_roster_merge(&one, request->body), 1);

    enum sherd_reason reason = sherd_users_store(keeper, one.users, 100, NULL, NULL);
    sherd_roster_fini(&one);
    return reason;
}

int sherd_engine_call(struct sherd_engine *e, uint16_t node, const struct sherd_request *request,
                      uint32_t timeout_ms, sherd_call_done *done, void *context)
{
    (void)e, (void)timeout_ms;
    assert_int_equal(node, SHERD_KEEPER);
    call.fate = *script;
    script += script[1] != '\0';
    if (call.fate == 'n') return -ENOTCONN;
    call.request = *request;
    call.done = done;
    call.context = context;
    return 0;
}

int sherd_engine_poll(struct sherd_engine *e, int timeout_ms)
{
    struct sherd_answer answer = {.reason = SHERD_REASON_DENIED};
    void *body = NULL;

    (void)e, (void)timeout_ms;
    if (!call.done) return usleep(1000);
    if (call.fate == 'a' || call.fate == 'l') answer.reason = (uint8_t)serve(&call.request);
    answer.kind = answer.reason == SHERD_REASON_NONE ? SHERD_USERS : SHERD_NACK;
    assert_int_equal(sherd_users_answer(keeper, &call.request, NULL, &body, &answer.body.size), 0);
    answer.body.data = body;
    call.done(call.context, call.fate == 'a' || call.fate == 'd' ? &answer : NULL);
    call.done = NULL;
    free(body);
    return 0;
}

static void test_outcomes(void **state)
{
    static const struct sherd_conf conf;
    static const struct {
        const char *script;
        bool is_name_taken;
        enum sherd_outcome outcome;
    } rows[] = {
        {"a",    false, SHERD_OK       },
        {"nqa",  false, SHERD_OK       },
        {"la",   false, SHERD_OK       },
        {"lala", false, SHERD_OK       },
        {"a",    true,  SHERD_CONFLICT },
        {"d",    false, SHERD_DENIED   },
        {"n",    false, SHERD_NO_QUORUM},
        {"ln",   false, SHERD_UNCERTAIN},
        {"ld",   false, SHERD_UNCERTAIN},
        {"la",   true,  SHERD_UNCERTAIN},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct sherd_user user = {.name = "alice", .role = SHERD_ROLE_READER, .public_key = {1}};
        struct sherd_user other = {.name = "alice", .role = SHERD_ROLE_READER, .public_key = {2}};
        enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;

        assert_int_equal(sherd_users_open(&conf, NULL, &keeper), 0);
        if (rows[i].is_name_taken)
            assert_int_equal(sherd_users_store(keeper, &other, 50, NULL, NULL), SHERD_REASON_NONE);
        script = rows[i].script;
        assert_int_equal(sherd_user_store(NULL, &user, &outcome), 0);
        if (outcome != rows[i].outcome) fail_msg("row %zu: %s", i, sherd_outcome_name(outcome));
        assert_int_equal(user.changed_ms, outcome == SHERD_OK ? 100 : 0);
        sherd_users_close(keeper);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_outcomes)};

    return cmocka_run_group_tests_name("user store", tests, NULL, NULL);
}
