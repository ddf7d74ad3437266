/* life_transaction.c - several keys at once, and what a client leaves that died in the midst of it.
 */
#include <errno.h>
#include <string.h>

#include "client/api/client.h"
#include "coord/map/decision.h"
#include "coord/operation/transaction.h"
#include "tests/allocations/life.h"

enum { WITHIN_MS = 8000 };

static const struct sherd_bytes from = {"from", 4}, to = {"to", 2}, locked = {"locked", 6};

static enum sherd_outcome outcome_of(int rc) { return rc < 0 ? SHERD_NO_MEMORY : SHERD_OK; }

static enum sherd_outcome read_one(struct sherd_txn *t, struct sherd_bytes key)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value value = {0};
    int rc = sherd_txn_get(t, key, &outcome, &value);

    sherd_value_fini(&value);
    if (rc < 0) return SHERD_NO_MEMORY;
    return outcome == SHERD_NOT_FOUND ? SHERD_OK : outcome;
}

static enum sherd_outcome move(void *context, struct sherd_txn *t)
{
    enum sherd_outcome outcome = read_one(t, from);

    (void)context;
    if (outcome == SHERD_OK) outcome = outcome_of(sherd_txn_set(t, from, to, 0));
    if (outcome == SHERD_OK) outcome = read_one(t, from); /* its own */
    if (outcome == SHERD_OK) outcome = outcome_of(sherd_txn_set(t, to, from, 0));
    return outcome;
}

static int commit(struct life *l, enum sherd_outcome *outcome)
{
    return sherd_txn_run(l->client, WITHIN_MS, move, NULL, outcome);
}

/* A write of a transaction that nobody will decide. */
static int leave(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_ballot id = sherd_engine_new_transaction_id(sherd_client_engine(l->client));
    struct sherd_transaction_task task = {
        .goal = SHERD_GOAL_SET, .is_provisional = true, .own_clock = id.clock};
    struct sherd_op op = {.kind = SHERD_OP_TXN_SET, .key = locked, .value = from, .context = &task};
    int rc = sherd_engine_submit(sherd_client_engine(l->client), &op);

    if (rc == 0) rc = sherd_client_wait(l->client, &op);
    *outcome = op.outcome == SHERD_CONFLICT ? SHERD_OK : op.outcome; /* of an earlier try */
    return rc;
}

static int meet(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_value value = {0};
    int rc = sherd_get(l->client, locked, outcome, &value);

    sherd_value_fini(&value);
    if (*outcome == SHERD_NOT_FOUND) *outcome = SHERD_OK;
    return rc;
}

static int shut_out(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_ballot id = sherd_engine_new_transaction_id(sherd_client_engine(l->client));
    uint8_t key[SHERD_DECISION_KEY_BYTES];
    struct sherd_op op = {.kind = SHERD_OP_SHUT,
                          .key = sherd_decision_key(id, key),
                          .large = sherd_decision_shut_clock(id)};
    int rc = sherd_engine_submit(sherd_client_engine(l->client), &op);

    if (rc == 0) rc = sherd_client_wait(l->client, &op);
    *outcome = op.outcome;
    return rc;
}

void life_finish(struct life *l) { life_until_done(l, "a Finish", shut_out); }

void life_transaction(struct life *l)
{
    life_until_done(l, "a transaction", commit);
    life_until_done(l, "half a transaction", leave);
    life_until_done(l, "a read of what it left", meet);
}
