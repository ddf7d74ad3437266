#include "server/accounts/history.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "coord/ledger/block.h"
#include "server/accounts/views.h"

enum {
    PAGE_BYTES = 1 << 20, /* a page of blocks ends once it is larger */
    ENTRIES_DEFAULT = 100,
    ENTRIES_MAX = 1000,
    SEARCH_US = 250000,
};

/* Blocks */

static void answer_batch(const struct sherd_ledger_batch *batch, uint32_t limit,
                         struct sherd_account_job *job)
{
    size_t size = 0, end = 0;

    for (uint32_t count = 0; end < SHERD_LEDGER_BATCH && count < limit && size < PAGE_BYTES;
         end++) {
        if (!batch->blocks[end].data) continue;
        size += sizeof(uint32_t) + batch->blocks[end].size;
        count++;
    }

    uint8_t *at = malloc(size + 1);

    sherd_account_job_answer(job, at, size);
    for (size_t i = 0; at && i < end; i++) {
        struct sherd_bytes block = sherd_ledger_batch_block(batch, i);

        if (block.data) at = sherd_bytes_put(sherd_bytes_put_u32(at, (uint32_t)block.size), block);
    }
}

void sherd_history_answer_blocks(const struct sherd_ledger_store *store,
                                 struct sherd_account_job *job)
{
    const struct sherd_account_request *request = &job->request;
    struct sherd_ledger_batch batch;
    enum sherd_outcome outcome =
        sherd_ledger_store_read(store, MIN(request->height, INT64_MAX), SHERD_LEDGER_BATCH, &batch);

    if (outcome == SHERD_OK)
        answer_batch(&batch, request->limit != 0 ? request->limit : SHERD_LEDGER_BATCH, job);
    /* An empty page would be taken for the end of a sound ledger. */
    if (outcome == SHERD_OK && batch.has_lost && job->content_size == 0) outcome = SHERD_LOST;
    if (outcome != SHERD_OK) sherd_account_job_fail_storage(job, outcome);
    sherd_ledger_batch_fini(&batch);
}

/* Statements */

struct statement {
    const struct sherd_books *books;
    uint16_t tenant;
    size_t limit;
    uint64_t next; /* the blocks below this height are still to be read */
    json_t *entries;
};

/* A tenant's statement names no other tenant. */
static const char *name_of(const struct statement *s, struct sherd_ledger_account account)
{
    return account.tenant == s->tenant ? s->books->tenants[s->tenant].name : NULL;
}

static json_t *entry_json(const struct statement *s, const struct sherd_block_header *header,
                          const struct sherd_ledger_transfer *t)
{
    return json_pack("{sI sI ss ss ss? ss ss? sI}", "height", (json_int_t)header->height, "time_ms",
                     (json_int_t)header->time_ms, "kind", sherd_ledger_reason_name(t->reason),
                     "from", sherd_ledger_account_name(t->from.kind), "from_tenant",
                     name_of(s, t->from), "to", sherd_ledger_account_name(t->to.kind), "to_tenant",
                     name_of(s, t->to), "amount", (json_int_t)t->amount);
}

static enum sherd_outcome add_block(struct statement *s, struct sherd_bytes bytes)
{
    struct sherd_block block;
    struct sherd_ledger_entry entry;
    size_t newest = json_array_size(s->entries);

    if (!bytes.data || !sherd_block_parse(bytes, &block)) return SHERD_LOST;

    struct sherd_bytes_reader in = sherd_bytes_read(block.entries);

    s->next--;
    while (sherd_ledger_entry_take(&in, &entry)) {
        const struct sherd_ledger_transfer *t = &entry.transfer;

        if (entry.kind == SHERD_ENTRY_TENANT && entry.tenant.tenant == s->tenant) s->next = 0;
        if (entry.kind != SHERD_ENTRY_TRANSFER ||
            (t->from.tenant != s->tenant && t->to.tenant != s->tenant))
            continue;
        if (json_array_insert_new(s->entries, newest, entry_json(s, &block.header, t)) < 0)
            return SHERD_NO_MEMORY;
    }
    return in.broken ? SHERD_LOST : SHERD_OK;
}

static bool is_complete(const struct statement *s)
{
    return s->next == 0 || json_array_size(s->entries) >= s->limit;
}

static enum sherd_outcome add_batch(struct statement *s, const struct sherd_ledger_store *store)
{
    struct sherd_ledger_batch batch;
    size_t count = MIN(s->next, SHERD_LEDGER_BATCH);
    enum sherd_outcome outcome = sherd_ledger_store_read(store, s->next - count, count, &batch);

    while (outcome == SHERD_OK && count > 0 && !is_complete(s))
        outcome = add_block(s, sherd_ledger_batch_block(&batch, --count));
    sherd_ledger_batch_fini(&batch);
    return outcome;
}

void sherd_history_answer_statement(const struct sherd_ledger_store *store,
                                    const struct sherd_books *books, struct sherd_account_job *job)
{
    const struct sherd_account_request *request = &job->request;
    uint64_t end_us = sherd_clock_now_us() + SEARCH_US;
    enum sherd_outcome outcome = SHERD_OK;
    struct statement s = {
        .books = books,
        .tenant = sherd_views_need_tenant(books, job),
        .limit = request->limit != 0 ? MIN(request->limit, ENTRIES_MAX) : ENTRIES_DEFAULT,
        .next = request->height != 0 ? MIN(request->height, books->blocks) : books->blocks,
    };

    if (s.tenant == 0) return;
    s.entries = json_array();
    while (outcome == SHERD_OK && !is_complete(&s) && sherd_clock_now_us() < end_us)
        outcome = add_batch(&s, store);
    if (outcome != SHERD_OK) {
        json_decref(s.entries);
        sherd_account_job_fail_storage(job, outcome);
        return;
    }
    sherd_views_answer_json(
        job, json_pack("{ss so so}", "tenant", books->tenants[s.tenant].name, "entries", s.entries,
                       "next", s.next != 0 ? json_integer((json_int_t)s.next) : json_null()));
}
