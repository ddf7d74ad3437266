#include "server/recovery/large/settlement.h"

#include <sherd/list.h>
#include <stdlib.h>

#include "client/s3/claim.h"
#include "server/recovery/large/disposal.h"

enum {
    PAGE = 512,
    LANES = 16,
    TAKEN_MS = 30000, /* keeps other servers away, and brings them back if this one dies */
};

struct sherd_settlement {
    struct sherd_client *client;
    bool has_ended;
    uint32_t ns;
    struct s3_key key, head_key;
    struct s3_group group;
    uint64_t blob;

    struct sherd_op op;
    struct s3_claim claim;
    struct sherd_value claim_value, head_value; /* which `claim` and `head` point into */
    struct s3_head head;                        /* all zero unless it has the group */
    uint8_t taken[S3_CLAIM_BYTES_MAX];
    bool has_references;

    enum s3_record_kind kind; /* of the records that are being listed */
    sherd_done_fn *on_page;
    struct sherd_lister *lister;
    struct sherd_list_page page;
    size_t at; /* in the page */
    struct sherd_disposal disposal;
    struct sherd_disposal_lane lanes[LANES];
};

static void end(struct sherd_settlement *s) { s->has_ended = true; }

static void submit(struct sherd_settlement *s, struct sherd_op op,
                   void (*done)(struct sherd_op *op))
{
    s->op = op;
    s->op.ns = s->ns;
    s->op.done = done;
    s->op.context = s;
    if (sherd_engine_submit(sherd_client_engine(s->client), &s->op) < 0) end(s);
}

static size_t key_for_nodes(const struct sherd_settlement *s, struct sherd_bytes key, uint8_t *out)
{
    return sherd_key_in_space((uint16_t)(sherd_ns_number(s->ns) - 1), true, key, out);
}

static bool is_kept(const struct sherd_settlement *s) { return s->head.manifest.size > 0; }

/* ---- listing ---- */

static void list_page(struct sherd_settlement *s)
{
    s->at = 0;
    if (sherd_list_submit(s->lister, PAGE, &s->page, s->on_page, s) < 0) end(s);
}

static void list(struct sherd_settlement *s, enum s3_record_kind kind, sherd_done_fn *on_page)
{
    struct s3_key prefix;
    const struct sherd_list_options options = {
        .ns = s->ns,
        .prefix = s3_key_in_group(&prefix, kind, s->group,
                                  kind == S3_RECORD_PIECE ? s->blob : S3_BLOB_ALL)};

    s->kind = kind;
    s->on_page = on_page;
    sherd_list_end(s->lister);
    if (sherd_list_begin(s->client, &options, &s->lister) == 0)
        list_page(s);
    else
        end(s);
}

/* ---- deleting ---- */

static void on_claim_removed(struct sherd_op *op) { end(op->context); }

static void remove_claim(struct sherd_settlement *s)
{
    submit(s,
           (struct sherd_op){.kind = SHERD_OP_REMOVE,
                             .key = s3_key_view(&s->key),
                             .expect = s->claim_value.version,
                             .use_expect = true},
           on_claim_removed);
}

static bool is_garbage(const struct sherd_settlement *s, struct sherd_bytes key)
{
    struct s3_group group;
    uint64_t blob = 0;

    if (s->kind != S3_RECORD_PIECE) return true;
    return s3_key_parse_blob(key, &group, &blob) && !s3_head_names(&s->head, group, blob);
}

static size_t next_garbage(void *context, uint8_t key[static SHERD_KEY_BYTES_MAX])
{
    struct sherd_settlement *s = context;

    while (s->at < s->page.count && !is_garbage(s, s->page.items[s->at].key))
        s->at++;
    return s->at < s->page.count ? key_for_nodes(s, s->page.items[s->at++].key, key) : 0;
}

static void on_garbage(void *context, enum sherd_outcome outcome)
{
    struct sherd_settlement *s = context;

    if (outcome == SHERD_OK)
        sherd_disposal_start(&s->disposal, (struct sherd_bytes){});
    else
        end(s);
}

/* The pieces go first, then the parts of an upload, then references that were left behind. */
static void on_disposed(void *context, enum sherd_disposal_end result)
{
    struct sherd_settlement *s = context;
    bool is_whole = s->blob == S3_BLOB_ALL;

    if (result != SHERD_DISPOSED)
        end(s);
    else if (s->page.has_more)
        list_page(s);
    else if (is_whole && s->kind == S3_RECORD_PIECE && s3_group_may_be_of_upload(s->group))
        list(s, S3_RECORD_PART, on_garbage);
    else if (is_whole && s->kind != S3_RECORD_REFERENCE && s->has_references && !is_kept(s))
        list(s, S3_RECORD_REFERENCE, on_garbage);
    else
        remove_claim(s);
}

/* ---- taking the claim ---- */

static void on_taken(struct sherd_op *op)
{
    struct sherd_settlement *s = op->context;

    s->claim_value.version = op->result.version;
    s->disposal.done = on_disposed;
    if (op->outcome != SHERD_OK)
        end(s);
    else if (is_kept(s) && !s->head.is_multipart && s->blob == S3_BLOB_ALL)
        remove_claim(s); /* the group is the one blob of that head */
    else
        list(s, S3_RECORD_PIECE, on_garbage);
}

static void take(struct sherd_settlement *s)
{
    s->claim.is_taken = true;
    s->claim.deadline_ms = sherd_now_ms(s->client) + TAKEN_MS;
    submit(s,
           (struct sherd_op){.kind = SHERD_OP_CAS,
                             .key = s3_key_view(&s->key),
                             .value = s3_claim_store(&s->claim, s->taken),
                             .expect = s->claim_value.version},
           on_taken);
}

static void on_leases(void *context, enum sherd_disposal_end result)
{
    if (result == SHERD_DISPOSED)
        take(context);
    else
        end(context);
}

/* No reader can begin any more, so the leases are asked for once, with nothing yet to delete. */
static void take_unless_leased(struct sherd_settlement *s)
{
    uint8_t lease[SHERD_KEY_BYTES_MAX];

    if (s->blob != S3_BLOB_ALL) { /* no reader has seen such a blob */
        take(s);
        return;
    }
    s->at = s->page.count;
    s->disposal.done = on_leases;
    sherd_disposal_start(
        &s->disposal, (struct sherd_bytes){lease, key_for_nodes(s, s3_key_view(&s->key), lease)});
}

/* ---- finding a head that has the group ---- */

static void on_head(struct sherd_op *op);

static void on_references(void *context, enum sherd_outcome outcome)
{
    struct sherd_settlement *s = context;

    if (outcome != SHERD_OK) {
        end(s);
    } else if (s->at < s->page.count) {
        s->has_references = true;
        submit(s,
               (struct sherd_op){.kind = SHERD_OP_GET,
                                 .key = s3_key_referrer(s->page.items[s->at++].key)},
               on_head);
    } else if (s->page.has_more) {
        list_page(s);
    } else {
        take_unless_leased(s);
    }
}

/* A head that cannot be read may name any piece. All heads of a group have the same blobs. */
static void on_head(struct sherd_op *op)
{
    struct sherd_settlement *s = op->context;
    struct sherd_bytes value = {op->result.data, op->result.size};
    struct s3_head head = {};

    sherd_value_fini(&s->head_value);
    s->head_value = op->result;
    if (op->outcome != SHERD_NOT_FOUND &&
        (op->outcome != SHERD_OK || !s3_head_decode(value, &head))) {
        end(s);
    } else if (s3_head_has_group(&head, s->group)) {
        s->head = head;
        take(s);
    } else if (!s->lister) {
        list(s, S3_RECORD_REFERENCE, on_references);
    } else {
        on_references(s, SHERD_OK);
    }
}

static void on_claim(struct sherd_op *op)
{
    struct sherd_settlement *s = op->context;
    struct sherd_bytes value = {op->result.data, op->result.size};

    s->claim_value = op->result;
    if (op->outcome != SHERD_OK || !s3_claim_decode(value, &s->claim) ||
        sherd_now_ms(s->client) < s->claim.deadline_ms) {
        end(s);
        return;
    }
    s3_key_head(&s->head_key, s->claim.bucket, s->claim.key);
    submit(s, (struct sherd_op){.kind = SHERD_OP_GET, .key = s3_key_view(&s->head_key)}, on_head);
}

struct sherd_settlement *sherd_settlement_new(struct sherd_client *client, struct sherd_bytes key)
{
    struct sherd_settlement *s = calloc(1, sizeof(*s));

    if (!s || !s3_key_parse_blob(sherd_key_of_caller(key), &s->group, &s->blob)) {
        free(s);
        return nullptr;
    }
    s->client = client;
    s->ns = (sherd_key_namespace(key) + 1U) | SHERD_NS_RESERVED;
    s->disposal = (struct sherd_disposal){.engine = sherd_client_engine(client),
                                          .next = next_garbage,
                                          .context = s,
                                          .lanes = s->lanes,
                                          .lane_count = LANES};
    submit(s,
           (struct sherd_op){.kind = SHERD_OP_GET, .key = s3_key_claim(&s->key, s->group, s->blob)},
           on_claim);
    return s;
}

bool sherd_settlement_has_ended(const struct sherd_settlement *s) { return s->has_ended; }

void sherd_settlement_free(struct sherd_settlement *s)
{
    if (!s) return;

    struct sherd_engine *engine = sherd_client_engine(s->client);

    if (s->op.internal) sherd_engine_forget(engine, &s->op);
    for (size_t i = 0; i < LANES; i++)
        if (s->lanes[i].op.internal) sherd_engine_forget(engine, &s->lanes[i].op);
    sherd_list_end(s->lister);
    sherd_value_fini(&s->claim_value);
    sherd_value_fini(&s->head_value);
    free(s);
}
