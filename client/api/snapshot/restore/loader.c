#include "client/api/snapshot/restore/loader.h"

#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>

#include "client/s3/keys.h"
#include "client/value/key_space.h"
#include "coord/base/bytes.h"
#include "coord/map/claim.h"
#include "coord/wire/origin.h"

enum { RETRIES = 3 };

struct sherd_held_record {
    struct sherd_held_record *next;
    uint32_t ns;
    struct sherd_archive_record record; /* it points into `bytes` */
    uint8_t bytes[];
};

static bool has_succeeded(const struct sherd_op *write)
{
    return write->outcome == SHERD_OK ||
           (write->kind == SHERD_OP_ADD && write->outcome == SHERD_CONFLICT);
}

static int flush(struct sherd_loader *l)
{
    size_t done = 0;
    int rc = 0;

    /* Later writes of a key must follow an earlier one again, so all from a failure on are
     * repeated.
     */
    for (unsigned failures = 0; rc == 0 && done < l->count; failures++) {
        size_t before = done;

        rc = sherd_run_all(l->client, l->writes + done, l->count - done);
        while (rc == 0 && done < l->count && has_succeeded(&l->writes[done]))
            done++;
        if (done > before) failures = 0;
        if (done < l->count &&
            (failures == RETRIES || !sherd_outcome_may_pass(l->writes[done].outcome)))
            rc = sherd_ledger_check_write(l->ledger, rc, l->client, &l->writes[done]);
    }
    l->count = l->size = 0;
    return rc;
}

static struct sherd_bytes keep(struct sherd_loader *l, struct sherd_bytes bytes)
{
    uint8_t *copy = l->bytes + l->size;

    sherd_bytes_put(copy, bytes);
    l->size += bytes.size;
    return (struct sherd_bytes){copy, bytes.size};
}

/* The key of `write` is as the archive has it. */
static int add(struct sherd_loader *l, struct sherd_op write)
{
    size_t size = write.key.size + write.attributes.size + write.value.size;
    bool fits = l->count < SHERD_LOADER_KEYS && l->size + size <= sizeof(l->bytes);
    int rc = fits ? 0 : flush(l);

    if (rc < 0) return rc;
    write.ns = sherd_ns_of_key(write.ns, write.key);
    write.key = keep(l, sherd_key_of_caller(write.key));
    write.attributes = keep(l, write.attributes);
    write.value = keep(l, write.value);
    l->writes[l->count++] = write;
    return 0;
}

/* In the first pass there is nothing to override. */
static int delete_key(struct sherd_loader *l, uint32_t ns, struct sherd_bytes key)
{
    if (!l->ledger->is_in_changes || key.size == 0) return 0;
    return add(
        l, (struct sherd_op){.kind = SHERD_OP_DELETE, .ns = ns, .key = key, .skip_origin = true});
}

static int take_value(struct sherd_loader *l, uint32_t ns,
                      const struct sherd_archive_record *record)
{
    const struct sherd_op write = {
        .kind = SHERD_OP_SET,
        .ns = ns,
        .skip_origin = true,
        .key = record->key,
        .value = record->data,
        .attributes = record->attributes,
        .expires_ms = record->ms != 0 ? record->ms : UINT64_MAX,
    };

    if (write.expires_ms <= sherd_now_ms(l->client)) {
        l->ledger->report->expired++;
        return delete_key(l, ns, record->key);
    }
    if (record->size <= SHERD_VALUE_MAX) return add(l, write);

    int rc = flush(l);

    if (rc == 0) rc = sherd_put_open(l->client, &write, 0, &l->upload);
    if (rc == 0) sherd_put_expect(l->upload, record->size);
    l->upload_ns = ns;
    l->missing = record->size;
    return rc;
}

static void end_upload(struct sherd_loader *l)
{
    sherd_put_end(l->upload);
    l->upload = NULL;
}

static int take_part(struct sherd_loader *l, struct sherd_bytes part)
{
    struct sherd_op commit = {.ns = l->upload_ns};

    if (!l->upload) return 0;

    int rc = sherd_put_write(l->upload, part, &commit.outcome);

    l->missing -= part.size;
    if (rc < 0 || commit.outcome != SHERD_OK || l->missing > 0)
        return sherd_ledger_check_write(l->ledger, rc, l->client, &commit);
    commit.outcome = SHERD_UNCERTAIN;
    for (unsigned i = 0; rc == 0 && i <= RETRIES && commit.outcome == SHERD_UNCERTAIN; i++)
        rc = sherd_put_commit(l->upload, &commit);
    end_upload(l);
    commit.ns = l->upload_ns;
    return sherd_ledger_check_write(l->ledger, rc, l->client, &commit);
}

static int take(struct sherd_loader *l, uint32_t ns, const struct sherd_archive_record *record)
{
    switch (record->kind) {
    case SHERD_ARCHIVE_VALUE: return take_value(l, ns, record);
    case SHERD_ARCHIVE_PART: return take_part(l, record->data);
    case SHERD_ARCHIVE_CANCEL: end_upload(l); return 0;
    default: return delete_key(l, ns, record->key);
    }
}

static struct sherd_bytes move_to(uint8_t **at, struct sherd_bytes bytes)
{
    struct sherd_bytes copy = {*at, bytes.size};

    *at = sherd_bytes_put(*at, bytes);
    return copy;
}

static int hold(struct sherd_loader *l, uint32_t ns, const struct sherd_archive_record *record)
{
    struct sherd_held_record *held =
        malloc(sizeof(*held) + record->key.size + record->attributes.size + record->data.size);

    if (!held) return -ENOMEM;

    uint8_t *at = held->bytes;

    *held = (struct sherd_held_record){.ns = ns, .record = *record};
    held->record.key = move_to(&at, record->key);
    held->record.attributes = move_to(&at, record->attributes);
    held->record.data = move_to(&at, record->data);
    *(l->last_held ? &l->last_held->next : &l->first_held) = held;
    l->last_held = held;
    return 0;
}

static bool must_wait(struct sherd_bytes key)
{
    return sherd_is_claim(key, 0) ||
           (sherd_key_is_reserved(key) && s3_key_is(sherd_key_of_caller(key), S3_RECORD_UPLOAD));
}

/* The rest of a reserved key after this prefix. Empty if it is no such key. */
static struct sherd_bytes name_after(struct sherd_bytes key, const char *prefix)
{
    struct sherd_bytes name = sherd_key_of_caller(key);
    size_t size = strlen(prefix);

    if (!sherd_key_is_reserved(key) ||
        !sherd_bytes_has_prefix(name, (struct sherd_bytes){prefix, size}))
        return (struct sherd_bytes){NULL, 0};
    return (struct sherd_bytes){(const uint8_t *)name.data + size, name.size - size};
}

/* The origin may have newer values by now, so the journal only fills gaps in what is cached. */
static int take_origin_record(struct sherd_loader *l, uint32_t ns, const char *ns_name,
                              const struct sherd_archive_record *record)
{
    const struct sherd_archive_options *options = l->ledger->options;
    const struct sherd_op write = {.kind = SHERD_OP_ADD,
                                   .ns = ns,
                                   .skip_origin = true,
                                   .key = name_after(record->key, SHERD_ORIGIN_JOURNAL),
                                   .value = record->data};
    bool is_deletion = record->attributes.size != 0;

    if (record->kind != SHERD_ARCHIVE_VALUE || write.key.size == 0) return 0;
    if (options->notice)
        options->notice(options->context, ns_name, write.key,
                        is_deletion
                            ? "its deletion may not have reached the origin, and is not sent"
                            : "its value may not have reached the origin, and is only cached");
    return is_deletion ? 0 : add(l, write);
}

static int add_unless_there(struct sherd_loader *l, const struct sherd_target *to,
                            const struct sherd_archive_record *record)
{
    struct sherd_op read = {.kind = SHERD_OP_GET, .ns = to->number, .key = record->key};
    int rc = sherd_run_patiently(l->client, &read);
    bool is_same = read.result.size == record->data.size &&
                   sherd_bytes_has_prefix(record->data,
                                          (struct sherd_bytes){read.result.data, read.result.size});

    sherd_value_fini(&read.result);
    if (rc == 0 && read.outcome == SHERD_NOT_FOUND) return take(l, to->number, record);
    if (rc < 0 || read.outcome != SHERD_OK || is_same)
        return sherd_ledger_check(l->ledger, rc, read.outcome, to->name);
    return sherd_ledger_fail(l->ledger, SHERD_CONFLICT,
                             "namespace %s has other values than the archive; drop it first",
                             to->name);
}

int sherd_loader_take(struct sherd_loader *l, const struct sherd_target *to,
                      const struct sherd_archive_record *record)
{
    uint32_t ns = to->number;
    bool has_key = record->kind != SHERD_ARCHIVE_PART && record->kind != SHERD_ARCHIVE_CANCEL;

    if (has_key && name_after(record->key, SHERD_ORIGIN_RECORDS).size != 0)
        return take_origin_record(l, ns, to->name, record);
    if (to->keeps_keys && record->kind == SHERD_ARCHIVE_VALUE)
        return add_unless_there(l, to, record);
    return has_key && must_wait(record->key) ? hold(l, ns, record) : take(l, ns, record);
}

int sherd_loader_finish(struct sherd_loader *l)
{
    int rc = flush(l);

    for (const struct sherd_held_record *c = l->first_held; rc == 0 && c; c = c->next)
        rc = take(l, c->ns, &c->record);
    return rc < 0 ? rc : flush(l);
}

void sherd_loader_fini(struct sherd_loader *l)
{
    end_upload(l);
    while (l->first_held) {
        struct sherd_held_record *held = l->first_held;

        l->first_held = held->next;
        free(held);
    }
    l->last_held = NULL;
    l->count = l->size = 0;
}
