#include "client/gateway/s3/collection.h"

#include <sherd/list.h>
#include <stdlib.h>

#include "client/gateway/s3/store/claim.h"
#include "client/gateway/s3/store/head.h"

enum { PAGE = 128 };

struct s3_collection {
    struct sherd_client *client;
    bool is_busy, is_cancelled;
    uint32_t ns;
    struct s3_key key, head_key;
    struct s3_group group;
    uint64_t blob;

    struct sherd_op op;
    struct s3_claim claim;
    struct sherd_value claim_value, head_value; /* which `claim` and `head` point into */
    struct s3_head head;                        /* all zero if there is no object */
    struct gateway_buffer taken;

    enum s3_record_kind kind; /* of the records that are being removed */
    struct sherd_lister *lister;
    struct sherd_list_page page;
    struct sherd_op removals[PAGE];
    size_t pending;
    bool has_failed;
};

static void remove_all(struct s3_collection *c, enum s3_record_kind kind);
static void on_page(void *context, enum sherd_outcome outcome);

static void end(struct s3_collection *c)
{
    sherd_list_end(c->lister);
    c->lister = NULL;
    sherd_value_fini(&c->claim_value);
    sherd_value_fini(&c->head_value);
    c->claim_value = c->head_value = (struct sherd_value){0};
    gateway_buffer_fini(&c->taken);
    c->is_busy = false;
}

static void submit(struct s3_collection *c, struct sherd_op op, void (*done)(struct sherd_op *op))
{
    c->op = op;
    c->op.ns = c->ns;
    c->op.done = done;
    c->op.context = c;
    if (c->is_cancelled || sherd_submit(c->client, &c->op) < 0) end(c);
}

/* Removing */

static void on_claim_removed(struct sherd_op *op) { end(op->context); }

static void list_page(struct s3_collection *c)
{
    if (c->is_cancelled || sherd_list_submit(c->lister, PAGE, &c->page, on_page, c) < 0) end(c);
}

static void end_removal(struct s3_collection *c)
{
    if (--c->pending != 0) return;
    if (c->has_failed)
        end(c);
    else if (c->page.has_more)
        list_page(c);
    else if (c->kind == S3_RECORD_PIECE && c->blob == S3_BLOB_ALL)
        remove_all(c, S3_RECORD_PART);
    else
        submit(c,
               (struct sherd_op){.kind = SHERD_OP_REMOVE,
                                 .key = s3_key_view(&c->key),
                                 .expect = c->claim_value.version,
                                 .use_expect = true},
               on_claim_removed);
}

static void on_removed(struct sherd_op *op)
{
    struct s3_collection *c = op->context;

    c->has_failed |= op->outcome != SHERD_OK && op->outcome != SHERD_NOT_FOUND;
    end_removal(c);
}

static bool is_garbage(const struct s3_collection *c, struct sherd_bytes key)
{
    struct s3_group group;
    uint64_t blob = 0;

    if (c->kind == S3_RECORD_PART) return true;
    return s3_key_parse_blob(key, &group, &blob) && !s3_head_names(&c->head, group, blob);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct s3_collection *c = context;

    c->has_failed = outcome != SHERD_OK;
    c->pending = 1;
    for (size_t i = 0; !c->has_failed && i < c->page.count; i++) {
        if (!is_garbage(c, c->page.items[i].key)) continue;
        c->removals[i] = (struct sherd_op){.kind = SHERD_OP_REMOVE,
                                           .ns = c->ns,
                                           .key = c->page.items[i].key,
                                           .done = on_removed,
                                           .context = c};
        c->has_failed = sherd_submit(c->client, &c->removals[i]) < 0;
        c->pending += !c->has_failed;
    }
    end_removal(c);
}

static void remove_all(struct s3_collection *c, enum s3_record_kind kind)
{
    struct s3_key prefix;
    struct sherd_list_options options = {.ns = c->ns,
                                         .prefix = kind == S3_RECORD_PART
                                                       ? s3_key_parts(&prefix, c->group)
                                                       : s3_key_pieces(&prefix, c->group, c->blob)};

    c->kind = kind;
    sherd_list_end(c->lister);
    c->lister = NULL;
    if (sherd_list_begin(c->client, &options, &c->lister) == 0)
        list_page(c);
    else
        end(c);
}

/* Taking the claim */

static void on_taken(struct sherd_op *op)
{
    struct s3_collection *c = op->context;

    c->claim_value.version = op->result.version;
    if (op->outcome == SHERD_OK)
        remove_all(c, S3_RECORD_PIECE);
    else
        end(c);
}

/* The new deadline keeps other collectors away, and brings them back if this one dies. */
static void take(struct s3_collection *c)
{
    struct sherd_op op = {
        .kind = SHERD_OP_CAS, .key = s3_key_view(&c->key), .expect = c->claim_value.version};

    c->claim.is_taken = true;
    c->claim.deadline_ms = sherd_now_ms(c->client) + S3_CLAIM_MS;
    s3_claim_encode(&c->claim, &c->taken);
    op.value = (struct sherd_bytes){c->taken.data, c->taken.size};
    if (c->taken.has_failed)
        end(c);
    else
        submit(c, op, on_taken);
}

/* A head that cannot be read may name any piece. */
static void on_head(struct sherd_op *op)
{
    struct s3_collection *c = op->context;
    struct sherd_bytes value = {op->result.data, op->result.size};

    c->head_value = op->result;
    c->head = (struct s3_head){0};
    if (op->outcome == SHERD_NOT_FOUND ||
        (op->outcome == SHERD_OK && s3_head_decode(value, &c->head)))
        take(c);
    else
        end(c);
}

static void on_claim(struct sherd_op *op)
{
    struct s3_collection *c = op->context;
    struct sherd_bytes value = {op->result.data, op->result.size};

    c->claim_value = op->result;
    if (op->outcome != SHERD_OK || !s3_claim_decode(value, &c->claim) ||
        sherd_now_ms(c->client) < c->claim.deadline_ms) {
        end(c);
        return;
    }
    s3_key_head(&c->head_key, c->claim.bucket, c->claim.key);
    submit(c, (struct sherd_op){.kind = SHERD_OP_GET, .key = s3_key_view(&c->head_key)}, on_head);
}

void s3_collection_begin(struct s3_collection *c, uint32_t ns, struct sherd_bytes key)
{
    if (!s3_key_parse_blob(key, &c->group, &c->blob)) return;
    c->is_busy = true;
    c->ns = ns;
    key = s3_key_claim(&c->key, c->group, c->blob);
    submit(c, (struct sherd_op){.kind = SHERD_OP_GET, .key = key}, on_claim);
}

struct s3_collection *s3_collection_new(struct sherd_client *client)
{
    struct s3_collection *c = calloc(1, sizeof(*c));

    if (c) c->client = client;
    return c;
}

void s3_collection_free(struct s3_collection *c) { free(c); }

void s3_collection_cancel(struct s3_collection *c) { c->is_cancelled = true; }

bool s3_collection_is_busy(const struct s3_collection *c) { return c->is_busy; }
