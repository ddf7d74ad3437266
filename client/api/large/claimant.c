#include "client/api/large/claimant.h"

#include "client/api/large/chunks.h"
#include "client/base/clock.h"

enum {
    ATTEMPTS = 3,
    RENEWALS_A_TERM = 15,
};

static void fail(struct sherd_claimant *c, enum sherd_outcome outcome)
{
    if (outcome == SHERD_NOT_FOUND) outcome = SHERD_CONFLICT;
    if (c->status->outcome == SHERD_OK)
        c->status->outcome = outcome == SHERD_UNCERTAIN ? SHERD_NO_QUORUM : outcome;
}

static bool is_written(const struct sherd_claimant *c)
{
    return c->status->claim_version.clock != 0;
}

static void submit(struct sherd_claimant *c, struct sherd_op op)
{
    c->op = op;
    c->op.ns = c->ns;
    c->op.key = s3_key_view(&c->key);
    c->op.context = c;
    c->is_busy = sherd_engine_submit(sherd_client_engine(c->client), &c->op) == 0;
    if (!c->is_busy) fail(c, SHERD_NO_MEMORY);
}

static void on_read(struct sherd_op *op)
{
    struct sherd_claimant *c = op->context;
    struct s3_claim claim;

    c->is_busy = false;
    if (op->outcome != SHERD_OK)
        fail(c, op->outcome);
    else if (!s3_claim_decode((struct sherd_bytes){op->result.data, op->result.size}, &claim) ||
             claim.is_taken)
        fail(c, SHERD_CONFLICT);
    else
        c->status->claim_version = op->result.version;
    sherd_value_fini(&op->result);
    c->on_done(c->context);
}

static void on_written(struct sherd_op *op)
{
    struct sherd_claimant *c = op->context;

    c->is_busy = false;
    if (op->outcome == SHERD_OK) {
        c->status->claim_version = op->result.version;
        c->status->claimed_until_ms = c->next_until_ms;
        c->renewed_us = c->next_us;
        c->lapse_us = c->next_us + c->term_ms * UINT64_C(1000);
        c->attempts = 0;
    } else if (c->is_leaving || ++c->attempts == ATTEMPTS || c->status->claimed_until_ms == 0) {
        fail(c, op->outcome);
    } else if (is_written(c)) {
        /* Either a collector has taken it, or an uncertain renewal has changed its version. */
        submit(c, (struct sherd_op){.kind = SHERD_OP_GET, .done = on_read});
    }
    c->on_done(c->context);
}

/* One that expires has the margin of a stamp, and is never written after the time that it extends.
 */
static void write_claim(struct sherd_claimant *c, uint64_t until_ms)
{
    struct sherd_op op = {
        .kind = is_written(c) ? SHERD_OP_CAS : SHERD_OP_SET,
        .value = {c->value, c->value_size},
        .expect = c->status->claim_version,
        .done = on_written
    };

    c->next_us = sherd_clock_now_us();
    c->next_until_ms = until_ms;
    s3_claim_store_terms(c->value, false, until_ms);
    if (c->expires) {
        op.expires_ms = until_ms + SHERD_CLOCK_AHEAD_MAX_MS;
        op.internal_before_ms = c->status->claimed_until_ms;
    }
    submit(c, op);
}

void sherd_claimant_init(struct sherd_claimant *c, const struct sherd_blob_plan *plan)
{
    SHERD_ASSERT(plan->claim_owner.size <= sizeof(c->value) - S3_CLAIM_TERMS_BYTES);
    c->ns = plan->ns;
    c->term_ms = plan->claim_ms;
    c->expires = plan->named_until_ms != 0;
    c->status->claimed_until_ms = plan->named_until_ms;
    c->renewed_us = sherd_clock_now_us();
    c->lapse_us = c->expires ? c->renewed_us + c->term_ms * UINT64_C(1000) : UINT64_MAX;
    s3_key_add(&c->key, plan->claim_key.data, plan->claim_key.size);
    c->value_size =
        (size_t)(sherd_bytes_put(c->value + S3_CLAIM_TERMS_BYTES, plan->claim_owner) - c->value);
}

void sherd_claimant_renew(struct sherd_claimant *c)
{
    if (c->term_ms == 0 || c->is_busy || c->status->outcome != SHERD_OK) return;

    uint64_t now_us = sherd_clock_now_us(), now_ms = sherd_now_ms(c->client);
    uint64_t pause_ms = c->term_ms / RENEWALS_A_TERM;

    if (now_us >= c->lapse_us)
        fail(c, SHERD_CONFLICT);
    else if (now_ms + c->term_ms >= c->status->claimed_until_ms + pause_ms ||
             now_us >= c->renewed_us + pause_ms * 1000)
        write_claim(c, now_ms + c->term_ms);
}

void sherd_claimant_extend(struct sherd_claimant *c, uint32_t term_ms)
{
    /* A renewal may come a fifteenth of the term late. */
    uint64_t longer_ms = term_ms + (uint64_t)term_ms / (RENEWALS_A_TERM - 1);

    if (c->term_ms != 0 && longer_ms > c->term_ms)
        c->term_ms = longer_ms < UINT32_MAX ? (uint32_t)longer_ms : UINT32_MAX;
}

/* The background scan finds the late pieces of a blob whose claim expires. */
bool sherd_claimant_covers(const struct sherd_claimant *c, uint32_t timeout_ms)
{
    return c->expires || sherd_now_ms(c->client) + timeout_ms < c->status->claimed_until_ms;
}

bool sherd_claimant_leave(struct sherd_claimant *c, bool gives_up)
{
    if (c->expires && c->is_busy) {
        sherd_engine_forget(sherd_client_engine(c->client), &c->op);
        c->is_busy = false;
    }
    if (c->is_busy) return false;
    if (gives_up && !c->expires && !c->is_leaving && is_written(c)) {
        c->is_leaving = true;
        write_claim(c, sherd_now_ms(c->client));
    }
    return !c->is_busy;
}
