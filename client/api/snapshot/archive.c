#include "client/api/snapshot/archive.h"

#include <sherd/ecc.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/write_all.h"
#include "client/s3/bucket.h"
#include "coord/base/bytes.h"
#include "coord/map/namespace.h"

static const uint8_t magic[] = {'S', 'H', 'E', 'R', 'D', 'B', 'A', 'K'};

#define SIZE_IN_DATA                                                             \
    UINT32_MAX /* in place of the size of a value that has as many bytes or more \
                */

enum {
    VERSION = 2,
    HEADER_BYTES = sizeof(magic) + 4,
    HEAD_BYTES = 23, /* of a record */
    CRC_BYTES = 4,
    RULES_BYTES = SHERD_NS_NAME_SIZE + 30, /* format 1 has this size or the next */
    ORIGIN_RULES_BYTES = RULES_BYTES + 3 + SHERD_NS_ORIGIN_SIZE,
    RULES_BYTES_MAX = ORIGIN_RULES_BYTES + SHERD_NS_NAME_SIZE,
    KEY_BYTES_MAX = SHERD_RESERVED_MARK_BYTES + SHERD_RESERVED_KEY_MAX,
    RECORD_BYTES_MAX =
        HEAD_BYTES + KEY_BYTES_MAX + SHERD_ATTRIBUTES_MAX + SHERD_VALUE_MAX + CRC_BYTES,
    IO_BYTES = 256 << 10,
    HELD_BYTES = 32 << 20,
};

/* ---- writing ---- */

static struct sherd_bytes encode_rules(const struct sherd_ns *ns, uint8_t out[RULES_BYTES_MAX])
{
    const uint8_t small[] = {ns->k,
                             ns->m,
                             (uint8_t)ns->kind,
                             (uint8_t)ns->evict,
                             (uint8_t)ns->tier,
                             (uint8_t)ns->engine,
                             ns->compress,
                             ns->shed_parity,
                             ns->min_shards,
                             (uint8_t)ns->order};
    uint8_t *at = sherd_bytes_put(out, (struct sherd_bytes){ns->name, sizeof(ns->name)});

    at = sherd_bytes_put(at, (struct sherd_bytes){small, sizeof(small)});
    at = sherd_bytes_put_u32(at, ns->value_max);
    at = sherd_bytes_put_u64(sherd_bytes_put_u64(at, ns->ttl_ms), ns->quota_bytes);
    at = sherd_bytes_put_u8(sherd_bytes_put_u8(at, ns->hot_percent), (uint8_t)ns->write);
    at = sherd_bytes_put(at, (struct sherd_bytes){ns->origin, sizeof(ns->origin)});
    at = sherd_bytes_put_u8(at, ns->search);
    at = sherd_bytes_put(at, (struct sherd_bytes){ns->pool, sizeof(ns->pool)});
    return (struct sherd_bytes){out, (size_t)(at - out)};
}

static int reserve(struct sherd_archive_writer *w, size_t more)
{
    if (w->size + more <= w->capacity) return 0;

    size_t capacity = w->size + more + MAX(w->size, IO_BYTES);
    uint8_t *buffer = realloc(w->buffer, capacity);

    if (!buffer) return -ENOMEM;
    w->buffer = buffer;
    w->capacity = capacity;
    return 0;
}

int sherd_archive_write(struct sherd_archive_writer *w, const struct sherd_archive_record *record)
{
    uint8_t rules[RULES_BYTES_MAX];
    struct sherd_bytes data = record->rules ? encode_rules(record->rules, rules) : record->data;

    if (record->size >= SIZE_IN_DATA)
        data =
            (struct sherd_bytes){rules, (size_t)(sherd_bytes_put_u64(rules, record->size) - rules)};

    int rc = reserve(w, HEADER_BYTES + HEAD_BYTES + record->key.size + record->attributes.size +
                            data.size + CRC_BYTES);

    if (rc < 0) return rc;

    uint8_t *start = w->buffer + w->size;

    if (!w->has_header)
        start = sherd_bytes_put_u32(
            sherd_bytes_put(start, (struct sherd_bytes){magic, sizeof(magic)}), VERSION);
    w->has_header = true;

    uint8_t *at = sherd_bytes_put_u16(sherd_bytes_put_u8(start, (uint8_t)record->kind), record->ns);

    at = sherd_bytes_put_u64(sherd_bytes_put_u32(at, (uint32_t)MIN(record->size, SIZE_IN_DATA)),
                             record->ms);
    at = sherd_bytes_put_u16(at, (uint16_t)record->key.size);
    at = sherd_bytes_put_u16(at, (uint16_t)record->attributes.size);
    at = sherd_bytes_put_u32(at, (uint32_t)data.size);
    at = sherd_bytes_put(sherd_bytes_put(at, record->key), record->attributes);
    at = sherd_bytes_put(at, data);
    w->crc = sherd_crc32c_extend(w->crc, start, (size_t)(at - start));
    w->size = (size_t)(sherd_bytes_put_u32(at, w->crc) - w->buffer);
    if (record->kind != SHERD_ARCHIVE_END && w->size < (w->is_holding ? HELD_BYTES : IO_BYTES))
        return 0;
    rc = sherd_write_all(w->fd, w->buffer, w->size);
    w->size = 0;
    return rc;
}

void sherd_archive_writer_fini(struct sherd_archive_writer *w) { free(w->buffer); }

/* ---- reading ---- */

static int refuse(struct sherd_archive_reader *r, const char *error)
{
    r->error = error;
    return -EBADMSG;
}

/* Reads until `wanted` bytes are in the buffer. Returns 1, 0 if the input ends before, or a
 * negative errno. */
static int fill(struct sherd_archive_reader *r, size_t wanted)
{
    if (r->size - r->at >= wanted) return 1;
    memmove(r->buffer, r->buffer + r->at, r->size - r->at);
    r->size -= r->at;
    r->at = 0;
    while (r->size < wanted) {
        ssize_t got = read(r->fd, r->buffer + r->size, MAX(wanted, IO_BYTES) - r->size);

        if (got == 0) return 0;
        if (got < 0 && errno != EINTR) return -errno;
        if (got > 0) r->size += (size_t)got;
    }
    return 1;
}

/* A reader of the next bytes, which stay in the buffer. */
static int peek(struct sherd_archive_reader *r, size_t size, struct sherd_bytes_reader *out)
{
    int rc = fill(r, size);

    if (rc <= 0) return rc < 0 ? rc : refuse(r, "is incomplete");
    *out = sherd_bytes_read((struct sherd_bytes){r->buffer + r->at, size});
    return 0;
}

static int read_header(struct sherd_archive_reader *r)
{
    struct sherd_bytes_reader in = {0};

    r->buffer = malloc(RECORD_BYTES_MAX);
    if (!r->buffer) return -ENOMEM;

    int rc = peek(r, HEADER_BYTES, &in);

    if (rc < 0) return rc;
    if (!sherd_bytes_has_prefix(sherd_bytes_take(&in, sizeof(magic)),
                                (struct sherd_bytes){magic, sizeof(magic)}))
        return refuse(r, "is no backup of sherd");
    r->format = sherd_bytes_take_u32(&in);
    if (r->format == 0 || r->format > VERSION) {
        r->error = "has a format that this version of sherd does not know";
        return -ENOTSUP;
    }
    r->offset = r->at = HEADER_BYTES;
    return 0;
}

static uint8_t take_at_most(struct sherd_bytes_reader *in, unsigned most)
{
    uint8_t value = sherd_bytes_take_u8(in);

    sherd_bytes_require(in, value <= most);
    return value;
}

static bool decode_rules(struct sherd_bytes data, struct sherd_ns *ns)
{
    struct sherd_bytes_reader in = sherd_bytes_read(data);

    if (data.size != RULES_BYTES && data.size != ORIGIN_RULES_BYTES && data.size != RULES_BYTES_MAX)
        return false;
    sherd_bytes_put((uint8_t *)ns->name, sherd_bytes_take(&in, sizeof(ns->name)));
    ns->k = take_at_most(&in, SHERD_SLOTS_MAX);
    ns->m = take_at_most(&in, SHERD_SLOTS_MAX);
    ns->kind = (enum sherd_ns_kind)take_at_most(&in, SHERD_NS_CACHE);
    ns->evict = (enum sherd_ns_evict)take_at_most(&in, SHERD_NS_FIFO);
    ns->tier = (enum sherd_ns_tier)take_at_most(&in, SHERD_NS_MEMORY);
    ns->engine = (enum sherd_ns_engine)take_at_most(&in, SHERD_NS_RAFT);
    ns->compress = take_at_most(&in, 1);
    ns->shed_parity = take_at_most(&in, 1);
    ns->min_shards = take_at_most(&in, SHERD_SLOTS_MAX);
    ns->order = (enum sherd_ns_order)take_at_most(&in, SHERD_NS_UNORDERED);
    ns->value_max = sherd_bytes_take_u32(&in);
    ns->ttl_ms = sherd_bytes_take_u64(&in);
    ns->quota_bytes = sherd_bytes_take_u64(&in);
    if (data.size >= ORIGIN_RULES_BYTES) {
        ns->hot_percent = take_at_most(&in, 100);
        ns->write = (enum sherd_ns_write)take_at_most(&in, SHERD_NS_WRITE_BEHIND);
        sherd_bytes_put((uint8_t *)ns->origin, sherd_bytes_take(&in, sizeof(ns->origin)));
        sherd_bytes_require(&in, ns->origin[sizeof(ns->origin) - 1] == '\0');
        ns->search = take_at_most(&in, 1);
    }
    if (data.size == RULES_BYTES_MAX) {
        sherd_bytes_put((uint8_t *)ns->pool, sherd_bytes_take(&in, sizeof(ns->pool)));
        sherd_bytes_require(&in, ns->pool[0] == '\0' || sherd_namespace_is_name(ns->pool));
    }
    return !in.broken && ns->name[sizeof(ns->name) - 1] == '\0' &&
           sherd_namespace_is_name(ns->name);
}

static bool take_namespace(struct sherd_archive_reader *r, struct sherd_archive_record *record)
{
    struct sherd_ns ns = {0};
    uint16_t place = 0;

    if (!decode_rules(record->data, &ns)) return false;
    while (place < r->ns_count && strcmp(r->namespaces[place].name, ns.name) != 0)
        place++;
    if (place != record->ns || place == SHERD_NS_MAX || (place == r->ns_count) != (r->begins == 0))
        return false;
    if (place == r->ns_count)
        r->has_only_rules[r->ns_count++] = record->size == SHERD_ARCHIVE_ONLY_RULES;
    r->namespaces[place] = ns;
    record->rules = &r->namespaces[place];
    return true;
}

static bool take_key(struct sherd_archive_reader *r, struct sherd_archive_record *record)
{
    bool is_large = record->size > SHERD_VALUE_MAX;

    if (record->ns >= r->ns_count || r->has_only_rules[record->ns]) return false;
    if (record->key.size == 0) return record->kind == SHERD_ARCHIVE_LOST;
    if (!sherd_client_is_any_key(record->key)) return false;
    if (is_large && sherd_key_is_reserved(record->key)) return false;
    if (record->kind != SHERD_ARCHIVE_VALUE) return true;
    if (record->size == SIZE_IN_DATA) {
        struct sherd_bytes_reader in = sherd_bytes_read(record->data);

        record->size = sherd_bytes_take_u64(&in);
        record->data = sherd_bytes_take(&in, sherd_bytes_left(&in));
        if (record->size < SIZE_IN_DATA) return false;
    }
    if (is_large) r->missing = record->size;
    return record->size <= SHERD_LARGE_MAX && record->data.size == (is_large ? 0 : record->size);
}

/* Whether a record with the right checksum may stand here. */
static bool take_record(struct sherd_archive_reader *r, struct sherd_archive_record *record)
{
    bool continues = record->kind == SHERD_ARCHIVE_PART || record->kind == SHERD_ARCHIVE_CANCEL;

    if (continues != (r->missing > 0)) return false;
    switch (record->kind) {
    case SHERD_ARCHIVE_NAMESPACE: return take_namespace(r, record);
    case SHERD_ARCHIVE_BEGIN:
        r->begins++;
        r->is_in_changes = false;
        return true;
    case SHERD_ARCHIVE_VALUE:
    case SHERD_ARCHIVE_DELETE:
    case SHERD_ARCHIVE_LOST: return r->begins > 0 && take_key(r, record);
    case SHERD_ARCHIVE_PART:
        if (record->data.size > r->missing) return false;
        r->missing -= record->data.size;
        return true;
    case SHERD_ARCHIVE_CANCEL: r->missing = 0; return true;
    case SHERD_ARCHIVE_CHANGES: r->is_in_changes = true; return r->begins > 0;
    case SHERD_ARCHIVE_END: return r->begins > 0;
    case SHERD_ARCHIVE_CLUSTER:
    case SHERD_ARCHIVE_SETTING:
    case SHERD_ARCHIVE_POOL: return r->format > 1 && r->begins == 0;
    case SHERD_ARCHIVE_USER:
    case SHERD_ARCHIVE_NUMBERS:
    case SHERD_ARCHIVE_BUCKET: return r->format > 1 && r->begins > 0;
    case SHERD_ARCHIVE_LOST_OBJECT:
        return r->format > 1 && r->begins > 0 && record->ns < r->ns_count &&
               record->key.size <= S3_OBJECT_KEY_MAX && s3_bucket_is_name(record->data);
    default: return false;
    }
}

int sherd_archive_read(struct sherd_archive_reader *r, struct sherd_archive_record *out)
{
    struct sherd_bytes_reader in = {0};
    int rc = r->buffer ? 0 : read_header(r);

    if (rc == 0) rc = peek(r, HEAD_BYTES, &in);
    if (rc < 0) return rc;
    *out = (struct sherd_archive_record){.kind = (enum sherd_archive_kind)sherd_bytes_take_u8(&in)};
    out->ns = sherd_bytes_take_u16(&in);
    out->size = sherd_bytes_take_u32(&in);
    out->ms = sherd_bytes_take_u64(&in);

    size_t key = sherd_bytes_take_u16(&in), attributes = sherd_bytes_take_u16(&in);
    size_t data = sherd_bytes_take_u32(&in), size = HEAD_BYTES + key + attributes + data;

    if (key > KEY_BYTES_MAX || attributes > SHERD_ATTRIBUTES_MAX || data > SHERD_VALUE_MAX)
        return refuse(r, "is damaged");
    rc = peek(r, size + CRC_BYTES, &in);
    if (rc < 0) return rc;
    r->crc = sherd_crc32c_extend(r->crc, in.at, size);
    (void)sherd_bytes_take(&in, HEAD_BYTES);
    out->key = sherd_bytes_take(&in, key);
    out->attributes = sherd_bytes_take(&in, attributes);
    out->data = sherd_bytes_take(&in, data);
    if (sherd_bytes_take_u32(&in) != r->crc || !take_record(r, out)) return refuse(r, "is damaged");
    r->at += size + CRC_BYTES;
    r->offset += size + CRC_BYTES;
    if (out->kind != SHERD_ARCHIVE_END) return 0;
    out->key = out->attributes = out->data = (struct sherd_bytes){0};
    rc = fill(r, 1);
    return rc > 0 ? refuse(r, "goes on after its end") : rc;
}

void sherd_archive_reader_fini(struct sherd_archive_reader *r) { free(r->buffer); }
