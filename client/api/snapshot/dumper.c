#include "client/api/snapshot/dumper.h"

#include <errno.h>
#include <sherd/async.h>
#include <sys/param.h>

#include "client/s3/keys.h"
#include "coord/wire/receipt.h"

enum { BATCH_BYTES = 16 << 20 };

static uint16_t place_of(const struct sherd_dumper *d, uint32_t ns)
{
    uint16_t place = 0;

    while (place < d->ns_count && d->ns_numbers[place] != sherd_ns_number(ns))
        place++;
    return place;
}

bool sherd_dumper_has(const struct sherd_dumper *d, const char *ns)
{
    for (uint16_t place = 0; place < d->ns_count; place++)
        if (strcmp(d->namespaces[place].name, ns) == 0) return d->ns_numbers[place] != 0;
    return false;
}

int sherd_dumper_write(struct sherd_dumper *d, struct sherd_archive_record record)
{
    if (record.kind == SHERD_ARCHIVE_LOST) d->has_losses[record.ns] = true;
    sherd_ledger_count(d->ledger, &record, d->namespaces[record.ns].name);
    return sherd_archive_write(&d->writer, &record);
}

static int write_key(struct sherd_dumper *d, enum sherd_archive_kind kind,
                     const struct sherd_op *read)
{
    uint8_t key[SHERD_KEY_BYTES_MAX];
    struct sherd_archive_record record = {
        .kind = kind,
        .ns = place_of(d, read->ns),
        .key = {key, sherd_key_in_space(0, sherd_ns_is_reserved(read->ns), read->key, key)},
    };

    if (kind == SHERD_ARCHIVE_DELETE && !d->ledger->is_in_changes) return 0;
    if (kind == SHERD_ARCHIVE_VALUE) {
        record.size = read->large != 0 ? read->size : read->result.size;
        record.ms = read->result.expires_ms;
        record.attributes = read->result.attributes;
        record.data = (struct sherd_bytes){read->result.data, read->result.size};
    }
    return sherd_dumper_write(d, record);
}

/* ---- large values ---- */

static void close_value(struct sherd_opened_value *v)
{
    sherd_get_end(v->download);
    sherd_value_fini(&v->read.result);
    v->download = NULL;
}

static int copy_parts(struct sherd_dumper *d, struct sherd_opened_value *v,
                      enum sherd_outcome *outcome)
{
    int rc = 0;

    for (uint64_t done = 0; rc == 0 && *outcome == SHERD_OK && done < v->read.size;) {
        struct sherd_value part = {0};
        struct sherd_archive_record record = {.kind = SHERD_ARCHIVE_PART};

        for (size_t i = 0; i < d->opened_count; i++)
            if (d->opened[i].download) sherd_get_renew(d->opened[i].download);
        rc = sherd_follower_keep_up(d->follower);
        if (rc == 0) rc = sherd_get_take(v->download, &part, outcome);
        record.data = (struct sherd_bytes){part.data, part.size};
        if (rc == 0 && *outcome == SHERD_OK) rc = sherd_dumper_write(d, record);
        done += part.size;
        sherd_value_fini(&part);
    }
    return rc;
}

static int copy_large(struct sherd_dumper *d, struct sherd_opened_value *v)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint8_t key[SHERD_KEY_BYTES_MAX];
    int rc = write_key(d, SHERD_ARCHIVE_VALUE, &v->read);

    if (rc == 0) rc = copy_parts(d, v, &outcome);
    if (rc == 0 && outcome == SHERD_OK) return 0;
    if (rc < 0 && rc != -ESTALE) return rc;

    int cancelled =
        sherd_dumper_write(d, (struct sherd_archive_record){.kind = SHERD_ARCHIVE_CANCEL});

    if (cancelled < 0 || rc < 0) return cancelled < 0 ? cancelled : rc;
    if (outcome == SHERD_LOST) return write_key(d, SHERD_ARCHIVE_LOST, &v->read);
    if (outcome == SHERD_NOT_FOUND) return write_key(d, SHERD_ARCHIVE_DELETE, &v->read);
    if (outcome != SHERD_CONFLICT && !sherd_outcome_may_pass(outcome))
        return sherd_ledger_check(d->ledger, 0, outcome,
                                  d->namespaces[place_of(d, v->read.ns)].name);

    size_t size = sherd_key_in((uint16_t)(v->read.ns - 1), v->read.key, key);

    d->has_put_back = true;
    return sherd_key_set_add(&d->follower->written, (struct sherd_written){
                                                        .key = {key, size}
    });
}

static int copy_opened(struct sherd_dumper *d)
{
    for (size_t i = 0; i < d->opened_count; i++) {
        int rc = d->opened[i].download ? copy_large(d, &d->opened[i]) : 0;

        if (rc < 0) return rc;
        close_value(&d->opened[i]);
    }
    d->opened_count = 0;
    return 0;
}

/* Takes over the result of the read. */
static int open_large(struct sherd_dumper *d, struct sherd_op *read)
{
    int rc = d->opened_count == SHERD_DUMPER_LARGE ? copy_opened(d) : 0;

    if (rc < 0) return rc;

    struct sherd_opened_value *v = &d->opened[d->opened_count++];

    v->read = *read;
    v->read.key.data = memcpy(v->key, read->key.data, read->key.size);
    v->download = NULL;
    read->result = (struct sherd_value){0};
    return sherd_get_open(d->client, &v->read, &v->download);
}

/* An earlier version must not follow this one in the archive. */
static void supersede_opened(struct sherd_dumper *d, const struct sherd_op *read)
{
    for (struct sherd_opened_value *v = d->opened; v < d->opened + d->opened_count; v++)
        if (v->read.ns == read->ns && v->read.key.size == read->key.size &&
            sherd_bytes_has_prefix(v->read.key, read->key))
            close_value(v);
}

/* ---- batches ---- */

static int take_read(struct sherd_dumper *d, struct sherd_op *read)
{
    int rc = sherd_outcome_may_pass(read->outcome) ? sherd_run_patiently(d->client, read) : 0;

    if (rc < 0) return rc;
    supersede_opened(d, read);
    if (read->outcome == SHERD_TOO_BIG && read->large != 0 && !sherd_ns_is_reserved(read->ns))
        return open_large(d, read);
    switch (read->outcome) {
    case SHERD_OK: return write_key(d, SHERD_ARCHIVE_VALUE, read);
    case SHERD_NOT_FOUND: return write_key(d, SHERD_ARCHIVE_DELETE, read);
    case SHERD_LOST: return write_key(d, SHERD_ARCHIVE_LOST, read);
    default:
        return sherd_ledger_check(d->ledger, 0, read->outcome,
                                  d->namespaces[place_of(d, read->ns)].name);
    }
}

static void drop_batch(struct sherd_dumper *d)
{
    for (size_t i = 0; i < d->count; i++)
        sherd_value_fini(&d->reads[i].result);
    d->count = 0;
    d->bytes = 0;
}

int sherd_dumper_flush(struct sherd_dumper *d)
{
    int rc = d->count > 0 ? sherd_follower_keep_up(d->follower) : 0;

    if (rc == 0) rc = sherd_run_all(d->client, d->reads, d->count);
    for (size_t i = 0; rc == 0 && i < d->count; i++)
        rc = take_read(d, &d->reads[i]);
    drop_batch(d);
    return rc < 0 || d->writer.is_holding ? rc : copy_opened(d);
}

int sherd_dumper_add(struct sherd_dumper *d, uint32_t ns, struct sherd_bytes key, uint64_t size)
{
    if (place_of(d, ns) == d->ns_count) return -EPROTO;
    if (sherd_ns_is_reserved(ns) && (sherd_is_receipt(key) || s3_key_is(key, S3_RECORD_RESTORE)))
        return 0;
    d->reads[d->count++] = (struct sherd_op){.kind = SHERD_OP_GET,
                                             .near_use = SHERD_NEAR_BYPASS,
                                             .ns = ns,
                                             .key = key,
                                             .skip_origin = true};
    d->bytes += MIN(size, SHERD_VALUE_MAX);
    return d->count == SHERD_DUMPER_KEYS || d->bytes >= BATCH_BYTES ? sherd_dumper_flush(d) : 0;
}

void sherd_dumper_reset(struct sherd_dumper *d)
{
    drop_batch(d);
    while (d->opened_count > 0)
        close_value(&d->opened[--d->opened_count]);
    d->writer.is_holding = false;
}
