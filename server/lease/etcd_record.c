/* etcd_record.c - see etcd_record.h. */
#include "server/lease/etcd_record.h"

#include <errno.h>
#include <inttypes.h>
#include <lz4.h>
#include <sherd/ecc.h>
#include <stdio.h>
#include <stdlib.h>

#include "coord/base/bytes.h"

enum {
    FORMAT = 1,
    HEAD_SIZE = 4 + 9 * 8,
    PART_SIZE = 512 << 10,
    PART_BYTES_PER_MS = 256, /* the slowest transfer that is waited for */
    TRIES = 3,
};

void sherd_etcd_record_init(struct sherd_etcd_record *record, struct sherd_etcd *etcd,
                            const char *name, const char *lease_key)
{
    *record = (struct sherd_etcd_record){.etcd = etcd, .name = name, .lease_key = lease_key};
}

struct sherd_etcd_name sherd_etcd_record_key(const struct sherd_etcd_record *record,
                                             const char *suffix)
{
    struct sherd_etcd_name key;

    snprintf(key.text, sizeof(key.text), "%skeeper/%s%s", sherd_etcd_prefix(record->etcd),
             record->name, suffix);
    return key;
}

void sherd_etcd_record_set_term(struct sherd_etcd_record *record, uint64_t term)
{
    record->term = term;
    record->revision = 0;
    record->head = (struct sherd_etcd_head){0};
    record->is_intact = false;
}

/* ---- Keys and heads ---- */

/* KEY/TERM-NUMBER, followed by `suffix`. */
static struct sherd_etcd_name parts_key(const struct sherd_etcd_record *record,
                                        struct sherd_etcd_write_id id, const char *suffix)
{
    char rest[64];

    snprintf(rest, sizeof(rest), "/%" PRIx64 "-%" PRIx64 "%s", id.term, id.number, suffix);
    return sherd_etcd_record_key(record, rest);
}

static struct sherd_etcd_name part_key(const struct sherd_etcd_record *record,
                                       struct sherd_etcd_write_id id, size_t offset)
{
    char suffix[24];

    snprintf(suffix, sizeof(suffix), "/%03zu", offset / PART_SIZE);
    return parts_key(record, id, suffix);
}

static size_t part_size(const struct sherd_etcd_head *head, size_t offset)
{
    return head->packed_size - offset < PART_SIZE ? head->packed_size - offset : PART_SIZE;
}

static void encode_head(const struct sherd_etcd_head *head, uint8_t out[HEAD_SIZE])
{
    const uint64_t fields[] = {
        head->written.term, head->written.number, head->parts.term,  head->parts.number,
        head->live,         head->size,           head->packed_size, head->checksum,
    };
    uint8_t *at = sherd_bytes_put_u32(out, FORMAT);

    for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++)
        at = sherd_bytes_put_u64(at, fields[i]);
    sherd_bytes_put_u64(at, sherd_checksum(out, (size_t)(at - out)));
}

static int parse_head(struct sherd_bytes bytes, struct sherd_etcd_head *head)
{
    uint64_t *const fields[] = {
        &head->written.term, &head->written.number, &head->parts.term,  &head->parts.number,
        &head->live,         &head->size,           &head->packed_size, &head->checksum,
    };
    uint64_t checksum;

    /* Every format begins with its number and ends with this checksum. */
    if (bytes.size < sizeof(uint32_t) + sizeof(checksum)) return -EBADMSG;

    struct sherd_bytes_reader reader = sherd_bytes_read(bytes), tail = reader;

    sherd_bytes_take(&tail, bytes.size - sizeof(checksum));
    checksum = sherd_bytes_take_u64(&tail);
    if (checksum != sherd_checksum(bytes.data, bytes.size - sizeof(checksum))) return -EBADMSG;
    if (sherd_bytes_take_u32(&reader) != FORMAT) return -EPROTONOSUPPORT;
    if (bytes.size != HEAD_SIZE) return -EBADMSG;
    for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++)
        *fields[i] = sherd_bytes_take_u64(&reader);
    if (head->size > SHERD_LEASE_RECORD_BYTES_MAX || head->packed_size == 0 ||
        head->packed_size > (uint64_t)LZ4_compressBound((int)head->size))
        return -EBADMSG;
    return 0;
}

static int decode_head(const json_t *pair, struct sherd_etcd_head *head)
{
    uint8_t *bytes;
    size_t size;
    int status = sherd_etcd_bytes_of(pair, "value", &bytes, &size);

    if (status != 0) return status;
    status = parse_head((struct sherd_bytes){bytes, size}, head);
    free(bytes);
    return status;
}

/* ---- Requests ---- */

static int call(const struct sherd_etcd_record *record, const char *method, json_t *body,
                size_t payload, json_t **reply)
{
    struct sherd_etcd_request request = {
        .method = method,
        .body = body,
        .is_repeatable = true,
        .timeout_ms = SHERD_ETCD_TIMEOUT_MS + (uint32_t)(payload / PART_BYTES_PER_MS),
    };

    return sherd_etcd_call(record->etcd, request, reply);
}

/* The holder cannot renew its lease while it is in here, and a large record takes a while. A
 * failure shows in the next write. */
static void keep_lease_alive(const struct sherd_etcd_record *record)
{
    if (record->term == 0) return;
    call(record, "lease/keepalive",
         sherd_etcd_with(json_object(), "ID", sherd_etcd_number((int64_t)record->term)), 0, NULL);
}

/* ---- Reading ---- */

static int read_part(const struct sherd_etcd_record *record, int64_t revision, size_t offset,
                     char *packed)
{
    struct sherd_etcd_name key = part_key(record, record->head.parts, offset);
    json_t *range = sherd_etcd_key(sherd_etcd_text(key.text)), *reply;
    size_t expected = part_size(&record->head, offset), size;
    uint8_t *bytes;
    int status =
        call(record, "kv/range", sherd_etcd_with(range, "revision", sherd_etcd_number(revision)),
             expected, &reply);

    if (status != 0) return status;
    status = sherd_etcd_bytes_of(sherd_etcd_pair_at(reply, 0), "value", &bytes, &size);
    json_decref(reply);
    if (status != 0) return status;
    if (size == expected) memcpy(packed + offset, bytes, size);
    free(bytes);
    return size == expected ? 0 : -EBADMSG;
}

/* Reads the parts as they were at `revision`, so that a writer does not disturb it. */
static int read_parts(const struct sherd_etcd_record *record, int64_t revision, uint8_t **out)
{
    const struct sherd_etcd_head *head = &record->head;
    char *packed = malloc(head->packed_size), *bytes = malloc(head->size + 1);
    int status = packed && bytes ? 0 : -ENOMEM;

    for (size_t offset = 0; status == 0 && offset < head->packed_size; offset += PART_SIZE) {
        if (offset > 0) keep_lease_alive(record);
        status = read_part(record, revision, offset, packed);
    }
    if (status == 0 && (LZ4_decompress_safe(packed, bytes, (int)head->packed_size,
                                            (int)head->size) != (int)head->size ||
                        sherd_checksum(bytes, head->size) != head->checksum))
        status = -EBADMSG;
    free(packed);
    if (status == 0)
        *out = (uint8_t *)bytes;
    else
        free(bytes);
    return status;
}

static int read_once(struct sherd_etcd_record *record, uint8_t **bytes)
{
    struct sherd_etcd_name key = sherd_etcd_record_key(record, "");
    json_t *reply;
    int status = call(record, "kv/range", sherd_etcd_key(sherd_etcd_text(key.text)), 0, &reply);

    if (status != 0) return status;

    const json_t *pair = sherd_etcd_pair_at(reply, 0);
    int64_t revision = sherd_etcd_revision(reply);

    /* A record that turns out damaged has been read too, so that it can be replaced. */
    record->revision = sherd_etcd_number_of(pair, "mod_revision");
    status = pair ? decode_head(pair, &record->head) : -ENOENT;
    json_decref(reply);
    if (status == 0)
        status = read_parts(record, revision, bytes);
    else
        record->head = (struct sherd_etcd_head){0};
    record->is_intact = status == 0;
    return status;
}

int sherd_etcd_record_read(struct sherd_etcd_record *record, uint8_t **bytes, size_t *size,
                           uint64_t *live)
{
    int status = -ERANGE; /* etcd has compacted the revision meanwhile */

    for (int i = 0; i < TRIES && status == -ERANGE; i++)
        status = read_once(record, bytes);
    if (status != 0) return status;
    *size = record->head.size;
    *live = record->head.live;
    return 0;
}

/* ---- Writing ---- */

static json_t *put_step(const char *key, struct sherd_bytes value)
{
    return sherd_etcd_step("request_put", sherd_etcd_put(sherd_etcd_text(key), value, 0));
}

static json_t *delete_step(const char *from, const char *to)
{
    json_t *range = sherd_etcd_key(sherd_etcd_text(from));

    return sherd_etcd_step(
        "request_delete_range",
        sherd_etcd_with(range, "range_end", sherd_etcd_bytes(sherd_etcd_text(to))));
}

/* After a failed condition: if the lease is still held, and the head is one that this handle sent
 * without learning the result, it takes that head as written and returns -EAGAIN. */
static int catch_up(struct sherd_etcd_record *record, const json_t *reply)
{
    const json_t *lease = sherd_etcd_found(reply, 0);
    const json_t *pair = sherd_etcd_found(reply, 1);
    struct sherd_etcd_head head;

    if ((uint64_t)sherd_etcd_number_of(lease, "lease") != record->term) return -ESTALE;

    int status = decode_head(pair, &head);

    if (status != 0) return status == -ENOMEM ? status : -ESTALE;
    if (head.written.term != record->term) return -ESTALE;
    if (record->head.written.term == record->term &&
        head.written.number <= record->head.written.number)
        return -ESTALE;
    record->head = head;
    record->revision = sherd_etcd_number_of(pair, "mod_revision");
    record->is_intact = true;
    return -EAGAIN;
}

/* Executes `steps` if the lease is held and the head is unchanged. */
static int write_fenced(struct sherd_etcd_record *record, json_t *steps, size_t payload,
                        int64_t *revision)
{
    struct sherd_etcd_name key = sherd_etcd_record_key(record, "");
    json_t *conditions = json_pack(
        "[oo]", sherd_etcd_if_leased_to(sherd_etcd_text(record->lease_key), (int64_t)record->term),
        sherd_etcd_if_modified_at(sherd_etcd_text(key.text), record->revision));
    json_t *otherwise = json_pack("[oo]", sherd_etcd_get_step(record->lease_key),
                                  sherd_etcd_get_step(key.text)),
           *reply;
    int status =
        call(record, "kv/txn", sherd_etcd_txn(conditions, steps, otherwise), payload, &reply);

    if (status != 0) return status;
    *revision = sherd_etcd_revision(reply);
    status = sherd_etcd_succeeded(reply) ? 0 : catch_up(record, reply);
    json_decref(reply);
    return status;
}

static json_t *part_step(const struct sherd_etcd_record *record, const struct sherd_etcd_head *head,
                         const char *packed, size_t offset)
{
    struct sherd_etcd_name key = part_key(record, head->parts, offset);

    return put_step(key.text, (struct sherd_bytes){packed + offset, part_size(head, offset)});
}

static json_t *head_step(const struct sherd_etcd_record *record, const struct sherd_etcd_head *head)
{
    struct sherd_etcd_name key = sherd_etcd_record_key(record, "");
    uint8_t encoded[HEAD_SIZE];

    encode_head(head, encoded);
    return put_step(key.text, (struct sherd_bytes){encoded, sizeof(encoded)});
}

/* The last part goes with the head, so a small record takes one request. That also deletes all
 * other parts, including those of writers that died halfway. '0' is the character after '/'. */
static int write_parts_and_head(struct sherd_etcd_record *record,
                                const struct sherd_etcd_head *head, const char *packed,
                                int64_t *revision)
{
    struct sherd_etcd_name own = parts_key(record, head->parts, "/"),
                           after_own = parts_key(record, head->parts, "0");
    struct sherd_etcd_name all = sherd_etcd_record_key(record, "/"),
                           after_all = sherd_etcd_record_key(record, "0");
    size_t offset = 0;

    for (; head->packed_size - offset > PART_SIZE; offset += PART_SIZE) {
        json_t *steps = json_pack("[o]", part_step(record, head, packed, offset));
        int status = write_fenced(record, steps, PART_SIZE, revision);

        if (status != 0) return status;
        keep_lease_alive(record);
    }

    json_t *steps = json_pack("[oooo]", delete_step(all.text, own.text),
                              delete_step(after_own.text, after_all.text),
                              part_step(record, head, packed, offset), head_step(record, head));

    return write_fenced(record, steps, part_size(head, offset), revision);
}

static int compress_and_write(struct sherd_etcd_record *record, struct sherd_etcd_head *head,
                              struct sherd_bytes bytes, int64_t *revision)
{
    int capacity = LZ4_compressBound((int)bytes.size);
    char *packed = malloc((size_t)capacity);

    if (!packed) return -ENOMEM;
    head->parts = head->written;
    head->packed_size =
        (uint64_t)LZ4_compress_default(bytes.data, packed, (int)bytes.size, capacity);

    int status = write_parts_and_head(record, head, packed, revision);

    free(packed);
    return status;
}

static int swap_once(struct sherd_etcd_record *record, struct sherd_lease_value value)
{
    struct sherd_etcd_head head = record->head;
    int64_t revision = 0;
    int status;

    head.written = (struct sherd_etcd_write_id){record->term, ++record->writes};
    head.live = value.live;
    head.size = value.bytes.size;
    head.checksum = sherd_checksum(value.bytes.data, value.bytes.size);
    if (record->is_intact && head.size == record->head.size &&
        head.checksum == record->head.checksum)
        status = write_fenced(record, json_pack("[o]", head_step(record, &head)), 0, &revision);
    else
        status = compress_and_write(record, &head, value.bytes, &revision);

    /* The request went to two members, and the one that came second has answered first. */
    if (status == -EAGAIN && record->head.written.number == head.written.number) return 0;
    if (status != 0) return status;
    record->head = head;
    record->revision = revision;
    record->is_intact = true;
    return 0;
}

int sherd_etcd_record_swap(struct sherd_etcd_record *record, struct sherd_lease_value value)
{
    int status = -EAGAIN;

    if (record->term == 0) return -ESTALE;
    if (value.bytes.size == 0) value.bytes.data = "";
    for (int i = 0; i < TRIES && status == -EAGAIN; i++)
        status = swap_once(record, value);
    return status;
}
