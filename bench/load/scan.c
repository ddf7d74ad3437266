#include "bench/load/scan.h"

#include <string.h>

void bench_scan_fini(struct bench_scan *s)
{
    sherd_list_end(s->lister);
    sherd_scan_end(s->scanner);
    s->lister = NULL;
    s->scanner = NULL;
}

static void note(struct bench_scan *s, enum sherd_outcome outcome)
{
    if (s->outcome == SHERD_OK) s->outcome = outcome;
}

static void end_if_complete(struct bench_scan *s)
{
    if (!s->lister && !s->scanner && s->ended == s->begun) s->done(s->context, s->outcome);
}

static void end_listing(struct bench_scan *s, enum sherd_outcome outcome)
{
    note(s, outcome);
    bench_scan_fini(s);
    end_if_complete(s);
}

static void on_read(struct sherd_op *op)
{
    const struct bench_scan_read *read = (struct bench_scan_read *)op;
    struct bench_scan *s = op->context;

    if (op->outcome == SHERD_OK)
        s->take(s->context, &read->key, (struct sherd_bytes){op->result.data, op->result.size},
                op->degraded);
    note(s, op->outcome);
    sherd_value_fini(&op->result);
    s->ended++;
    end_if_complete(s);
}

/* `value` is NULL if it has to be read. */
static void add_record(struct bench_scan *s, struct sherd_bytes key,
                       const struct sherd_bytes *value)
{
    struct bench_scan_read *read = &s->reads[s->begun];

    if (key.size > sizeof(read->key.text)) return; /* none of ours */
    memcpy(read->key.text, key.data, key.size);
    read->key.size = key.size;
    s->missing--;
    if (value) {
        s->take(s->context, &read->key, *value, false);
        return;
    }
    read->op = (struct sherd_op){
        .kind = SHERD_OP_GET, .key = {read->key.text, key.size},
             .done = on_read, .context = s
    };
    if (sherd_submit(s->client, &read->op) == 0)
        s->begun++;
    else
        note(s, SHERD_NO_MEMORY);
}

static struct sherd_bytes first_key(const struct bench_scan *s)
{
    return (struct sherd_bytes){s->first.text, s->first.size};
}

/* ---- in the order of the hashes ---- */

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct bench_scan *s = context;

    for (size_t i = 0; i < s->page.count && s->missing > 0; i++)
        add_record(s, s->page.keys[i].key, NULL);
    if (outcome != SHERD_OK || s->missing == 0 || s->page.position == 0)
        end_listing(s, outcome);
    else if (sherd_scan_submit(s->scanner, s->missing, &s->page, on_page, s) < 0)
        end_listing(s, SHERD_NO_MEMORY);
}

static void scan_by_hash(struct bench_scan *s)
{
    const struct sherd_scan_options options = {
        .prefix = {s->first.text, BENCH_KEY_PREFIX},
          .after = first_key(s)
    };

    bench_scan_fini(s);
    add_record(s, first_key(s), NULL);
    if (s->missing == 0)
        end_listing(s, SHERD_OK);
    else if (sherd_scan_begin(s->client, &options, 0, &s->scanner) < 0 ||
             sherd_scan_submit(s->scanner, s->missing, &s->page, on_page, s) < 0)
        end_listing(s, SHERD_NO_MEMORY);
}

/* ---- in the order of the keys ---- */

static bool begins_with_first(const struct bench_scan *s)
{
    return s->items.count > 0 && s->items.items[0].key.size == s->first.size &&
           memcmp(s->items.items[0].key.data, s->first.text, s->first.size) == 0;
}

static void on_items(void *context, enum sherd_outcome outcome)
{
    struct bench_scan *s = context;

    if (outcome == SHERD_UNSUPPORTED && s->items.count == 0) {
        scan_by_hash(s);
        return;
    }
    if (outcome == SHERD_OK && !begins_with_first(s)) outcome = SHERD_NOT_FOUND;
    for (size_t i = 0; i < s->items.count; i++) {
        const struct sherd_list_item *item = &s->items.items[i];

        add_record(s, item->key, item->has_value ? &item->value : NULL);
    }
    end_listing(s, outcome);
}

int bench_scan_begin(struct bench_scan *s, const struct bench_key *first, size_t count)
{
    /* Keys end with digits, so none lies between this and the first. */
    char before[BENCH_KEY_SIZE_MAX + 1];
    const struct sherd_list_options options = {
        .prefix = {first->text, BENCH_KEY_PREFIX},
        .after = {before,      first->size + 1 },
        .with_values = true
    };

    memcpy(before, first->text, first->size);
    before[first->size - 1]--;
    before[first->size] = '~';
    s->first = *first;
    s->missing = count;
    s->begun = s->ended = 0;
    s->outcome = SHERD_OK;

    int rc = sherd_list_begin(s->client, &options, &s->lister);

    if (rc == 0) rc = sherd_list_submit(s->lister, count, &s->items, on_items, s);
    if (rc < 0) bench_scan_fini(s);
    return rc;
}
