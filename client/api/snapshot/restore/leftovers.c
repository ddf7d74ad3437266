#include "client/api/snapshot/restore/leftovers.h"

#include <errno.h>
#include <stdlib.h>

#include "client/api/client.h"
#include "client/api/completion.h"
#include "client/api/scanner.h"
#include "coord/base/bytes.h"
#include "coord/wire/receipt.h"

enum { MARKER_BYTES = 16, PAGE_KEYS = 1024, BATCH_KEYS = 256 };

/* ---- markers ---- */

static int run_on_marker(struct sherd_site *site, const struct sherd_marker *marker,
                         struct sherd_op *op)
{
    struct s3_key key;

    op->ns = marker->ns;
    op->key = s3_key_restore(&key, marker->name);
    op->near_use = SHERD_NEAR_BYPASS;

    int rc = sherd_run_patiently(site->client, op);

    op->key = (struct sherd_bytes){};
    /* A cluster whose `default` is kept by Raft has no place for the markers of Raft namespaces. */
    if (op->outcome == SHERD_UNSUPPORTED) op->outcome = SHERD_NOT_FOUND;
    return rc;
}

int sherd_marker_read(struct sherd_site *site, struct sherd_marker *marker)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};
    int rc = run_on_marker(site, marker, &op);

    marker->exists = rc == 0 && op.outcome == SHERD_OK && op.result.size == MARKER_BYTES;
    if (marker->exists) {
        struct sherd_bytes_reader in =
            sherd_bytes_read((struct sherd_bytes){op.result.data, op.result.size});

        marker->writer = op.result.version.client;
        marker->subject = sherd_bytes_take_u64(&in);
        marker->previous = sherd_bytes_take_u64(&in);
    }
    sherd_value_fini(&op.result);
    if (op.outcome == SHERD_NOT_FOUND || op.outcome == SHERD_LOST) return rc;
    return sherd_ledger_check(site->ledger, rc, op.outcome, nullptr);
}

int sherd_marker_write(struct sherd_site *site, struct sherd_marker *marker)
{
    uint8_t value[MARKER_BYTES];
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .value = {value, sizeof(value)},
             .expires_ms = UINT64_MAX
    };

    sherd_bytes_put_u64(sherd_bytes_put_u64(value, marker->subject), marker->previous);

    int rc = run_on_marker(site, marker, &op);

    marker->writer = op.result.version.client;
    if (op.outcome != SHERD_NOT_FOUND)
        rc = sherd_ledger_check_write(site->ledger, rc, site->client, &op);
    site->has_begun |= rc == 0;
    return rc;
}

/* A cache may have evicted it. */
int sherd_marker_confirm(struct sherd_site *site, const struct sherd_marker *marker)
{
    struct sherd_marker now = *marker;
    int rc = sherd_marker_read(site, &now);

    if (rc < 0 || !now.exists || now.writer == marker->writer) return rc;
    return sherd_ledger_fail(site->ledger, SHERD_CONFLICT, "another restore has taken over");
}

void sherd_marker_remove(struct sherd_site *site, const struct sherd_marker *marker)
{
    struct sherd_op op = {.kind = SHERD_OP_REMOVE};

    if (run_on_marker(site, marker, &op) < 0 ||
        (op.outcome != SHERD_OK && op.outcome != SHERD_NOT_FOUND))
        sherd_ledger_notice(site->ledger, "", "the cluster may take this restore for unfinished");
}

/* ---- keys ---- */

bool sherd_is_beside_data(struct sherd_bytes key)
{
    return sherd_is_receipt(key) || s3_key_is(key, S3_RECORD_RESTORE) ||
           s3_key_is(key, S3_RECORD_BUCKET);
}

/* Servers rewrite the claims that were restored. */
static bool may_have_any_writer(uint32_t ns, struct sherd_bytes key)
{
    return sherd_ns_is_reserved(ns) &&
           (sherd_is_beside_data(key) || s3_key_is(key, S3_RECORD_CLAIM));
}

int sherd_leftovers_check(struct sherd_site *site, uint32_t ns, const struct sherd_marker *marker,
                          bool *has_other, uint64_t *writer)
{
    struct sherd_scan_page page = {.position = 1};
    struct sherd_scanner *scanner = nullptr;
    int rc = sherd_scan_begin(site->client, &(struct sherd_scan_options){.ns = ns}, 0, &scanner);

    while (rc == 0 && page.position != 0 && !*has_other) {
        struct sherd_completion scan = {};

        rc = sherd_scan_submit(scanner, PAGE_KEYS, &page, sherd_completion_done, &scan);
        if (rc == 0) rc = sherd_engine_poll_until(sherd_client_engine(site->client), &scan.is_done);
        rc = sherd_ledger_check(site->ledger, rc, scan.outcome, nullptr);
        for (size_t i = 0; rc == 0 && i < page.count; i++) {
            if (may_have_any_writer(ns, page.keys[i].key)) continue;
            *writer = sherd_scanner_versions(scanner)[i].client;
            *has_other |= *writer != marker->writer && *writer != marker->previous;
        }
    }
    sherd_scan_end(scanner);
    return rc;
}

struct deletion {
    struct sherd_site *site;
    uint32_t ns;
    int rc;
    size_t count;
    struct sherd_op ops[BATCH_KEYS];
    struct s3_key keys[BATCH_KEYS];
};

static void flush(struct deletion *d)
{
    if (d->rc == 0) d->rc = sherd_run_all(d->site->client, d->ops, d->count);
    for (size_t i = 0; d->rc == 0 && i < d->count; i++) {
        struct sherd_op *op = &d->ops[i];

        if (sherd_outcome_may_pass(op->outcome)) d->rc = sherd_run_patiently(d->site->client, op);
        d->rc = sherd_ledger_check(d->site->ledger, d->rc, op->outcome, nullptr);
    }
    d->count = 0;
}

static bool delete_key(void *context, const struct sherd_scanned *found)
{
    struct deletion *d = context;
    struct s3_key *key = &d->keys[d->count];

    if (sherd_ns_is_reserved(d->ns) && sherd_is_beside_data(found->key)) return true;
    key->size = 0;
    d->ops[d->count++] = (struct sherd_op){.kind = SHERD_OP_DELETE,
                                           .ns = d->ns,
                                           .key = s3_key_add(key, found->key.data, found->key.size),
                                           .skip_origin = true};
    if (d->count == BATCH_KEYS) flush(d);
    return d->rc == 0;
}

int sherd_leftovers_delete(struct sherd_site *site, uint32_t ns, struct sherd_bytes prefix)
{
    const struct sherd_scan_options options = {.ns = ns, .prefix = prefix};
    enum sherd_outcome outcome = SHERD_OK;
    struct deletion *d = calloc(1, sizeof(*d));

    if (!d) return -ENOMEM;
    d->site = site;
    d->ns = ns;

    int rc = sherd_scan_keys(site->client, &options, delete_key, d, &outcome);

    if (rc == 0) flush(d);
    if (rc == 0) rc = d->rc;
    free(d);
    return sherd_ledger_check(site->ledger, rc, outcome, nullptr);
}
