#include "client/gateway/s3/api/list/records.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

enum { PAGE_ITEMS = 1000, READS_MAX = 256 };

struct read {
    struct sherd_op op;
    struct visit *visit;
    bool is_pending;
};

/* The items of the page from `visited` up to `begun` have their reads in the ring. */
struct visit {
    struct sherd_client *client;
    struct s3_records_query query; /* its limit counts down */
    struct sherd_lister *lister;
    struct sherd_list_page page;
    enum sherd_outcome outcome;
    size_t visited, begun;
    uint64_t bytes_in_flight;
    struct read *ring;
    size_t ring_size;
};

static void advance(struct visit *v);

static void on_read(struct sherd_op *op)
{
    struct read *read = op->context;

    read->is_pending = false;
    advance(read->visit);
}

static bool can_begin(const struct visit *v)
{
    return v->outcome == SHERD_OK && v->begun < v->page.count &&
           v->begun - v->visited < v->ring_size && v->bytes_in_flight < S3_RECORDS_BYTES;
}

static void begin_read(struct visit *v)
{
    const struct sherd_list_item *item = &v->page.items[v->begun];
    struct read *read = &v->ring[v->begun++ % v->ring_size];

    *read = (struct read){.visit = v};
    v->bytes_in_flight += item->size;
    if (item->is_prefix || item->has_value) return;

    read->op.kind = SHERD_OP_GET;
    read->op.ns = v->query.range.ns;
    read->op.key = item->key;
    read->op.done = on_read;
    read->op.context = read;
    read->is_pending = sherd_submit(v->client, &read->op) == 0;
    if (!read->is_pending) read->op.outcome = SHERD_NO_MEMORY;
}

static enum sherd_outcome hand_out(struct visit *v, const struct sherd_list_item *item,
                                   const struct sherd_op *op)
{
    const struct s3_record record = {
        .key = item->key,
        .value =
            item->has_value ? item->value : (struct sherd_bytes){op->result.data, op->result.size},
        .version = item->has_value ? item->version : op->result.version,
        .is_prefix = item->is_prefix,
        .is_lost = op->outcome == SHERD_LOST,
    };

    if (op->outcome == SHERD_NOT_FOUND) return SHERD_OK;
    if (op->outcome != SHERD_OK && !record.is_lost) return op->outcome;
    v->query.limit--;
    return v->query.visit(v->query.context, &record);
}

static void end_read(struct visit *v)
{
    const struct sherd_list_item *item = &v->page.items[v->visited];
    struct sherd_op *op = &v->ring[v->visited++ % v->ring_size].op;

    if (v->outcome == SHERD_OK) v->outcome = hand_out(v, item, op);
    v->bytes_in_flight -= item->size;
    sherd_value_fini(&op->result);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct visit *v = context;

    v->outcome = outcome;
    v->visited = v->begun = 0;
    advance(v);
}

static int ask_for_page(struct visit *v)
{
    return sherd_list_submit(v->lister, MIN(v->query.limit, PAGE_ITEMS), &v->page, on_page, v);
}

static void visit_free(struct visit *v)
{
    sherd_list_end(v->lister);
    free(v->ring);
    free(v);
}

static void advance(struct visit *v)
{
    for (;;) {
        while (can_begin(v))
            begin_read(v);
        if (v->visited == v->begun) break;
        if (v->ring[v->visited % v->ring_size].is_pending) return;
        end_read(v);
    }
    if (v->outcome == SHERD_OK && v->page.has_more && v->query.limit > 0) {
        if (ask_for_page(v) == 0) return;
        v->outcome = SHERD_NO_MEMORY;
    }
    v->query.done(v->query.context, v->outcome, v->page.has_more);
    visit_free(v);
}

int s3_records_list(struct sherd_client *client, const struct s3_records_query *query)
{
    struct visit *v = malloc(sizeof *v);
    int rc;

    if (!v) return -ENOMEM;
    *v = (struct visit){.client = client, .query = *query};
    v->query.range.with_values = true;
    v->ring_size = MIN(query->limit, READS_MAX);
    v->ring = malloc(v->ring_size * sizeof *v->ring);
    rc = v->ring ? sherd_list_begin(client, &v->query.range, &v->lister) : -ENOMEM;
    if (rc == 0) rc = ask_for_page(v);
    if (rc != 0) visit_free(v);
    return rc;
}
