#include "client/gateway/s3/store/commit.h"

#include <errno.h>
#include <sherd/async.h>
#include <sys/param.h>

#include "client/gateway/s3/store/claim.h"
#include "client/gateway/s3/store/conditions.h"

enum { CONTENTION_MS = 10000 }; /* for how long a commit that loses races is repeated */

/* A convoy's `lately_new` goes up for each key that had no object, and down for each other. */
enum { NEW_MAX = 16, NEW_LIKELY = 12, OLD_WEIGHT = 4 };

static void note_key(struct s3_convoy *convoy, bool is_new)
{
    unsigned was = convoy->lately_new;

    convoy->lately_new = is_new ? MIN(was + 1, NEW_MAX) : was - MIN(was, OLD_WEIGHT);
}

static bool is_likely_new(const struct s3_commit *c)
{
    return c->convoy && c->convoy->lately_new >= NEW_LIKELY;
}

static void finish(struct s3_commit *c, enum sherd_outcome outcome)
{
    if (c->convoy && c->member.start) s3_convoy_leave(c->convoy);
    c->member.start = NULL;
    c->done(c, outcome);
}

static void on_read(struct sherd_op *op);

static void refuse(struct s3_commit *c, enum s3_commit_refusal refusal)
{
    c->refusal = refusal;
    finish(c, SHERD_CONFLICT);
}

static enum sherd_outcome outcome_of(int rc)
{
    return rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_BAD_ARGUMENT;
}

/* Ends the commit if its next step could not be begun. */
static void check(struct s3_commit *c, int rc)
{
    if (rc < 0) finish(c, outcome_of(rc));
}

static void prepare(struct s3_commit *c, enum sherd_op_kind kind, void (*done)(struct sherd_op *op))
{
    c->op = (struct sherd_op){
        .kind = kind, .ns = c->place.ns, .key = s3_key_view(&c->key), .done = done, .context = c};
}

static int read_head(struct s3_commit *c)
{
    prepare(c, SHERD_OP_GET, on_read);
    c->op.tell_deletion = true;
    return sherd_submit(c->place.client, &c->op);
}

static void repeat(struct s3_commit *c)
{
    if (c->piece.size > 0 || gateway_now_ms() >= c->deadline_ms)
        refuse(c, S3_COMMIT_CONTENDED);
    else
        check(c, read_head(c));
}

/* ---- One key: no blob is published or freed ---- */

static bool is_alone(const struct s3_commit *c)
{
    return c->piece.size == 0 && c->consumed.size == 0 && !c->tidied && !c->source;
}

static bool has_left(const struct s3_commit *c)
{
    return c->sender && gateway_sender_check(c->sender);
}

static bool needs_head(const struct s3_commit *c) { return c->if_match || c->kept; }

static void on_written(struct sherd_op *op)
{
    struct s3_commit *c = op->context;
    enum sherd_outcome outcome = op->outcome;

    sherd_value_fini(&op->result);
    if (c->convoy && op->kind != SHERD_OP_REMOVE)
        note_key(c->convoy, op->kind == SHERD_OP_ADD && outcome == SHERD_OK);
    if (outcome == SHERD_CONFLICT && c->if_absent && !needs_head(c))
        refuse(c, S3_COMMIT_PRECONDITION);
    else if (outcome == SHERD_CONFLICT || outcome == SHERD_NOT_FOUND || outcome == SHERD_LOST)
        repeat(c);
    else
        finish(c, outcome);
}

/* `expect` is NULL if there must be no head yet. */
static int write_alone(struct s3_commit *c, const struct sherd_version *expect)
{
    enum sherd_op_kind kind = expect ? SHERD_OP_CAS : SHERD_OP_ADD;

    prepare(c, c->head.size == 0 ? SHERD_OP_REMOVE : kind, on_written);
    c->op.value = c->head;
    c->op.is_likely_new = is_likely_new(c);
    c->op.use_expect = c->head.size == 0;
    if (expect) c->op.expect = *expect;
    return sherd_submit(c->place.client, &c->op);
}

/* ---- A transaction ---- */

static void on_consumed_read(struct sherd_op *op)
{
    struct s3_commit *c = op->context;
    struct sherd_version found = op->result.version;
    struct sherd_version wanted = c->source ? c->source->result.version : c->consumed_version;

    if (op->outcome != SHERD_OK && op->outcome != SHERD_NOT_FOUND)
        finish(c, op->outcome);
    else if (op->outcome == SHERD_OK && found.clock == wanted.clock &&
             found.client == wanted.client && found.epoch == wanted.epoch)
        repeat(c);
    else
        refuse(c, S3_COMMIT_CONSUMED_GONE);
}

static void on_transacted(struct gateway_errand *errand)
{
    struct s3_commit *c = errand->context;

    if (c->outcome != SHERD_CONFLICT) {
        finish(c, c->outcome);
    } else if (c->consumed.size == 0 && !c->source) {
        repeat(c);
    } else {
        prepare(c, SHERD_OP_LOOK, on_consumed_read);
        c->op.key = c->source ? c->source->key : c->consumed;
        check(c, sherd_submit(c->place.client, &c->op));
    }
}

static void end_transaction(void *context, enum sherd_outcome outcome)
{
    struct s3_commit *c = context;

    sherd_txn_end(c->txn);
    c->txn = NULL;
    c->outcome = outcome;
    if (c->job.errand.home)
        gateway_errand_return(&c->job.errand);
    else
        on_transacted(&c->job.errand);
}

static int write_reference(struct s3_commit *c, enum sherd_op_kind kind, struct s3_group group)
{
    static const uint8_t format = S3_FORMAT;
    struct s3_key key;

    return sherd_txn_write(c->txn, &(struct sherd_op){
                                       .kind = kind,
                                       .ns = c->place.ns,
                                       .key = s3_key_reference(&key, group, s3_key_view(&c->key)),
                                       .value = {&format, kind == SHERD_OP_SET}
    });
}

static int free_replaced(struct s3_commit *c)
{
    struct s3_place owner = c->place;
    bool is_copy = s3_key_parse_head(s3_key_view(&c->original), &owner.bucket, &owner.key);
    int rc = is_copy ? write_reference(c, SHERD_OP_DELETE, c->replaced) : 0;

    return rc < 0 ? rc : s3_txn_claim(c->txn, is_copy ? &owner : &c->place, c->replaced, c->now_ms);
}

/* c->op is the read of the old head. Of two writes of one reference, the later counts. */
static void submit_transaction(struct gateway_errand *errand, struct sherd_client *client)
{
    struct s3_commit *c = errand->context;
    struct sherd_op write = {.kind = c->head.size > 0 ? SHERD_OP_SET : SHERD_OP_DELETE,
                             .ns = c->place.ns,
                             .key = s3_key_view(&c->key),
                             .value = c->head};
    struct sherd_op piece = {
        .kind = SHERD_OP_SET, .ns = c->place.ns, .key = c->piece_key, .value = c->piece};
    int rc = sherd_txn_begin(client, 0, &c->txn);

    if (rc == 0) rc = sherd_txn_expect(c->txn, &c->op);
    if (rc == 0) rc = sherd_txn_write(c->txn, &write);
    if (rc == 0 && c->piece.size > 0) rc = sherd_txn_write(c->txn, &piece);
    if (rc == 0 && c->consumed.size > 0)
        rc = s3_txn_consume(c->txn, c->place.ns, c->consumed, c->consumed_version);
    if (rc == 0 && c->tidied) rc = s3_txn_claim(c->txn, &c->place, *c->tidied, c->now_ms);
    if (rc == 0 && c->frees_group) rc = free_replaced(c);
    if (rc == 0 && c->source) rc = sherd_txn_expect(c->txn, c->source);
    if (rc == 0 && c->source) rc = write_reference(c, SHERD_OP_SET, c->shared);
    if (rc == 0) rc = sherd_txn_submit(c->txn, end_transaction, c);
    if (rc < 0) end_transaction(c, outcome_of(rc));
}

/* `replaced` is the old head, if its group is to be freed. A piece is coded in a bulk thread. */
static void transact(struct s3_commit *c, const struct s3_head *replaced)
{
    c->now_ms = sherd_now_ms(c->place.client);
    c->frees_group = replaced != NULL;
    c->original.size = 0;
    if (replaced) {
        c->replaced = replaced->group;
        s3_key_add(&c->original, replaced->original.data, replaced->original.size);
    }
    c->job = (struct gateway_bulk_job){
        .errand = {.done = on_transacted, .context = c},
        .run = submit_transaction,
        .ns = c->place.ns
    };
    if (c->piece.size > 0)
        gateway_bulk_send(c->place.loop, &c->job);
    else
        submit_transaction(&c->job.errand, c->place.client);
}

/* ---- The decision ---- */

static void decide(struct s3_commit *c, const struct s3_head *old, struct sherd_version version)
{
    bool frees_blobs = old && old->manifest.size > 0 && !c->kept;

    if (c->if_match && !old)
        refuse(c, S3_COMMIT_NO_OBJECT);
    else if (old &&
             (c->if_absent || (c->if_match && !s3_etag_is_listed(c->if_match, old->etag, false))))
        refuse(c, S3_COMMIT_PRECONDITION);
    else if (c->kept && !(old && s3_head_has_group(old, *c->kept)))
        refuse(c, S3_COMMIT_CONTENDED);
    else if (frees_blobs || !is_alone(c))
        transact(c, frees_blobs ? old : NULL);
    else if (!old && c->head.size == 0)
        finish(c, SHERD_OK);
    else
        check(c, write_alone(c, old ? &version : NULL));
}

static void on_read(struct sherd_op *op)
{
    struct s3_commit *c = op->context;
    struct sherd_value found = op->result;
    struct s3_head old;

    op->result = (struct sherd_value){.version = found.version};
    if (has_left(c))
        finish(c, SHERD_TIMEOUT);
    else if (op->outcome == SHERD_NOT_FOUND)
        decide(c, NULL, found.version);
    else if (op->outcome == SHERD_LOST && found.version.clock != 0 && !needs_head(c) &&
             !c->if_absent)
        transact(c, NULL); /* a lost object can be replaced or removed */
    else if (op->outcome != SHERD_OK)
        finish(c, op->outcome);
    else if (!s3_head_decode((struct sherd_bytes){found.data, found.size}, &old))
        finish(c, SHERD_BAD_VALUE);
    else
        decide(c, &old, found.version);
    sherd_value_fini(&found);
}

/* A blind write would save a round trip, but could replace a head whose blobs nobody then frees.
 * So the first attempt is an ADD where most keys are new, and otherwise a read. */
static int begin(struct s3_commit *c)
{
    bool is_plain = is_alone(c) && c->head.size > 0 && !needs_head(c);

    return is_plain && is_likely_new(c) && !has_left(c) ? write_alone(c, NULL) : read_head(c);
}

static void on_departure(void *context) { check(context, begin(context)); }

int s3_commit_submit(struct s3_commit *c)
{
    s3_key_head(&c->key, c->place.bucket, c->place.key);
    c->refusal = S3_COMMIT_NOT_REFUSED;
    c->deadline_ms = gateway_now_ms() + CONTENTION_MS;
    if (!c->convoy || !is_alone(c)) return begin(c);
    c->member = (struct s3_convoy_member){.start = on_departure, .context = c};
    if (s3_convoy_join(c->convoy, &c->member)) return 0;

    int rc = begin(c);

    if (rc < 0) s3_convoy_leave(c->convoy);
    return rc;
}
