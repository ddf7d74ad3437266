#include "client/api/accounts/ask.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>

#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/base/clock.h"

enum { PAUSE_US = 50000 }; /* before a request is repeated */

struct sherd_bytes sherd_account_text(const char *text)
{
    return text ? (struct sherd_bytes){text, strlen(text)} : (struct sherd_bytes){"", 0};
}

struct sherd_account_request sherd_account_request_of(uint8_t action, const char *tenant)
{
    return (struct sherd_account_request){
        .action = action,
        .tenant = sherd_account_text(tenant),
        .price_mib_hour = SHERD_ACCOUNT_NO_PRICE,
        .price_read = SHERD_ACCOUNT_NO_PRICE,
        .price_write = SHERD_ACCOUNT_NO_PRICE,
    };
}

int sherd_account_refuse(struct sherd_account_result *out, const char *why)
{
    *out = (struct sherd_account_result){.outcome = SHERD_BAD_ARGUMENT};
    strlcpy(out->why, why, sizeof(out->why));
    return 0;
}

bool sherd_account_lacks_name(const char *name, struct sherd_account_result *out)
{
    if (name && name[0] != '\0') return false;
    sherd_account_refuse(out, "the tenant's name must not be empty");
    return true;
}

/* Takes q->text over. */
static void take_answer(struct sherd_question *q, struct sherd_account_result *out, size_t *size)
{
    struct sherd_account_answer answer;

    if (sherd_account_answer_decode((struct sherd_bytes){q->text, q->text_size}, &answer) != 0) {
        out->outcome = SHERD_INCOMPATIBLE;
        free(q->text);
        return;
    }
    memmove(q->text, answer.content.data, answer.content.size);
    q->text[answer.content.size] = '\0';
    out->outcome = answer.outcome;
    if (answer.outcome == SHERD_OK) {
        out->json = q->text;
        if (size) *size = answer.content.size;
        return;
    }
    strlcpy(out->why, q->text, sizeof(out->why));
    free(q->text);
}

/* Sets *may_be_done if the accountant may have carried the request out without saying so. */
static int ask_once(struct sherd_client *c, struct sherd_bytes body, uint64_t end_us,
                    struct sherd_account_result *out, size_t *size, bool *may_be_done)
{
    struct sherd_question q = {
        .node = SHERD_KEEPER, .kind = SHERD_ACCOUNT, .want = SHERD_RESULT, .body = body};
    int rc = sherd_nodes_ask_until(c, &q, 1, end_us);

    *out = (struct sherd_account_result){.outcome = q.outcome};
    if (rc < 0) {
        free(q.text);
        return rc;
    }
    if (q.outcome == SHERD_OK)
        take_answer(&q, out, size);
    else if (q.outcome == SHERD_DENIED && q.reason != SHERD_REASON_DENIED)
        out->outcome = SHERD_NO_QUORUM; /* that server is not the keeper at present */
    *may_be_done = *may_be_done || q.was_lost || out->outcome == SHERD_UNCERTAIN ||
                   q.outcome == SHERD_NO_MEMORY;
    return 0;
}

static bool is_final(enum sherd_outcome outcome)
{
    return outcome != SHERD_TIMEOUT && outcome != SHERD_NO_QUORUM && outcome != SHERD_UNCERTAIN;
}

static int poll_until(struct sherd_client *c, uint64_t end_us)
{
    int rc = 0;

    while (rc >= 0 && sherd_clock_now_us() < end_us)
        rc = sherd_engine_poll(sherd_client_engine(c), SHERD_POLL_MS);
    return rc < 0 ? rc : 0;
}

static int ask_until_final(struct sherd_client *c, struct sherd_bytes body,
                           struct sherd_account_result *out, size_t *size, bool *may_be_done)
{
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);

    for (;;) {
        int rc = ask_once(c, body, end_us, out, size, may_be_done);
        uint64_t again_us = sherd_clock_now_us() + PAUSE_US;

        if (rc < 0 || is_final(out->outcome) || again_us + PAUSE_US >= end_us) return rc;
        rc = poll_until(c, again_us);
        if (rc < 0) return rc;
    }
}

static bool is_too_long(const struct sherd_account_request *r)
{
    return r->tenant.size > SHERD_ACCOUNT_TEXT_BYTES_MAX ||
           r->users.size > SHERD_ACCOUNT_TEXT_BYTES_MAX ||
           r->namespaces.size > SHERD_ACCOUNT_TEXT_BYTES_MAX ||
           r->reference.size > SHERD_ACCOUNT_TEXT_BYTES_MAX;
}

static void note_uncertain(const struct sherd_account_request *r, struct sherd_account_result *out)
{
    bool is_repeatable = r->action != SHERD_ACCOUNT_CREDIT || r->reference.size != 0;

    out->outcome = SHERD_UNCERTAIN;
    (void)snprintf(out->why, sizeof(out->why), "the accountant has not confirmed this; %s",
                   is_repeatable ? "it may have taken effect"
                                 : "check the tenant's statement before paying again");
}

int sherd_account_ask(struct sherd_client *c, struct sherd_account_request *request,
                      struct sherd_account_result *out, size_t *size)
{
    bool is_command = sherd_account_is_command(request->action), may_be_done = false;

    *out = (struct sherd_account_result){.outcome = SHERD_NO_MEMORY};
    if (is_too_long(request))
        return sherd_account_refuse(out, "a name, a list or a reference has more than 8192 bytes");
    while (is_command && request->id == 0)
        arc4random_buf(&request->id, sizeof(request->id));

    size_t body_size = sherd_account_request_bytes(request);
    uint8_t *body = malloc(body_size);

    if (!body) return -ENOMEM;
    sherd_account_request_encode(request, body);

    int rc = ask_until_final(c, (struct sherd_bytes){body, body_size}, out, size, &may_be_done);
    /* Only the accountant's own verdict, which comes with a reason, covers an earlier attempt. */
    bool is_judged = out->outcome == SHERD_OK || (is_final(out->outcome) && out->why[0] != '\0');

    free(body);
    if (rc == 0 && is_command && may_be_done && !is_judged) note_uncertain(request, out);
    return rc;
}
