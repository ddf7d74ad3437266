/* lost_objects.c - finds the objects that cannot be read in full, and deletes them.
 *
 * A piece does not know its object, and one whose loss was accepted leaves no trace. So this goes
 * from the heads to the pieces, which also bounds its memory. */
#include <errno.h>
#include <sherd/buckets.h>
#include <stdlib.h>

#include "client/api/buckets/catalog.h"
#include "client/s3/claim.h"
#include "client/s3/head.h"

enum {
    HEADS = 64,
    LOOKS = 256,
    CLAIM_MS = 60000, /* the head is deleted long before a server acts on its claim */
};

struct object {
    struct s3_key key; /* of its head */
    struct s3_head head;
    uint64_t lost_values;
    bool is_lost;
    bool is_beyond_return; /* not only because a partition is lost */
};

struct search {
    struct sherd_client *client;
    uint32_t ns;
    bool deletes;
    sherd_lost_object_fn *each;
    void *context;

    const struct s3_bucket *bucket;
    int rc;
    enum sherd_outcome outcome;
    bool is_stopped;

    size_t object_count, look_count;
    struct object objects[HEADS];
    struct sherd_op reads[HEADS];
    struct sherd_op looks[LOOKS];
    struct s3_key piece_keys[LOOKS];
};

static bool goes_on(const struct search *s)
{
    return s->rc == 0 && !s->is_stopped && (s->outcome == SHERD_OK || s->outcome == SHERD_LOST);
}

static void note_outcome(struct search *s, enum sherd_outcome outcome)
{
    if (outcome != SHERD_OK && (s->outcome == SHERD_OK || s->outcome == SHERD_LOST))
        s->outcome = outcome;
}

static struct sherd_op op_on(const struct search *s, enum sherd_op_kind kind,
                             struct sherd_bytes key)
{
    return (struct sherd_op){.kind = kind,
                             .ns = s->ns,
                             .key = key,
                             .near_use = SHERD_NEAR_BYPASS,
                             .tell_deletion = kind == SHERD_OP_GET || kind == SHERD_OP_LOOK};
}

/* A loss has a version unless its whole partition is lost. */
static void note_read(struct search *s, struct object *object, const struct sherd_op *read)
{
    bool is_marked = read->outcome == SHERD_LOST && read->result.version.clock != 0;

    if (read->outcome != SHERD_LOST && read->outcome != SHERD_NOT_FOUND) {
        note_outcome(s, read->outcome);
        return;
    }
    object->is_lost = true;
    object->lost_values += is_marked;
    object->is_beyond_return |= is_marked || read->outcome == SHERD_NOT_FOUND;
}

/* ---- pieces ---- */

static void flush_looks(struct search *s)
{
    if (goes_on(s)) s->rc = sherd_run_all(s->client, s->looks, s->look_count);
    for (size_t i = 0; goes_on(s) && i < s->look_count; i++)
        note_read(s, s->looks[i].context, &s->looks[i]);
    s->look_count = 0;
}

static void look_at_blob(struct search *s, struct object *object, struct s3_blob blob)
{
    for (uint32_t i = 0; goes_on(s) && (uint64_t)i * s3_blob_piece_bytes(blob.id) < blob.size;
         i++) {
        size_t at = s->look_count++;

        s->looks[at] = op_on(s, SHERD_OP_LOOK,
                             s3_key_piece(&s->piece_keys[at], object->head.group, blob.id, i));
        s->looks[at].context = object;
        if (s->look_count == LOOKS) flush_looks(s);
    }
}

/* ---- objects ---- */

/* Returns whether the operation has succeeded. A head that has changed is no failure. */
static bool run(struct search *s, struct sherd_op *op)
{
    s->rc = sherd_run(s->client, op);
    if (s->rc == 0 && op->outcome != SHERD_CONFLICT && op->outcome != SHERD_NOT_FOUND)
        note_outcome(s, op->outcome);
    return s->rc == 0 && op->outcome == SHERD_OK;
}

/* The pieces of an object that was replaced a while ago are rightly missing. */
static bool is_unchanged(struct search *s, const struct sherd_op *read)
{
    struct sherd_op look = op_on(s, SHERD_OP_LOOK, read->key);

    return run(s, &look) && look.result.version.clock == read->result.version.clock &&
           look.result.version.client == read->result.version.client;
}

/* A claim frees only what no head names, so it does no harm if the head stays. */
static bool delete_object(struct search *s, const struct object *object, struct sherd_bytes key,
                          const struct sherd_op *read)
{
    const struct s3_claim claim =
        s3_claim_of_head(&object->head, s->bucket->id, key, sherd_now_ms(s->client) + CLAIM_MS);
    uint8_t value[S3_CLAIM_BYTES_MAX];
    struct s3_key claim_key;
    struct sherd_op set =
        op_on(s, SHERD_OP_SET, s3_key_claim(&claim_key, object->head.group, S3_BLOB_ALL));
    struct sherd_op removal = op_on(s, SHERD_OP_REMOVE, read->key);

    set.value = s3_claim_store(&claim, value);
    removal.expect = read->result.version;
    removal.use_expect = true;
    return run(s, &set) && run(s, &removal);
}

static void settle(struct search *s, const struct object *object, const struct sherd_op *read)
{
    struct sherd_lost_object lost = {.bucket = s->bucket->name, .lost_values = object->lost_values};
    uint64_t bucket = 0;

    if (!object->is_lost || !s3_key_parse_head(read->key, &bucket, &lost.key)) return;
    if (s->deletes && !object->is_beyond_return) return;
    if (read->outcome == SHERD_OK &&
        !(s->deletes ? delete_object(s, object, lost.key, read) : is_unchanged(s, read)))
        return;
    s->is_stopped = !s->each(s->context, &lost);
}

static void flush_objects(struct search *s)
{
    if (goes_on(s)) s->rc = sherd_run_all(s->client, s->reads, s->object_count);
    for (size_t i = 0; goes_on(s) && i < s->object_count; i++) {
        const struct sherd_op *read = &s->reads[i];
        struct object *object = &s->objects[i];

        if (read->outcome != SHERD_NOT_FOUND) note_read(s, object, read);
        if (read->outcome != SHERD_OK ||
            !s3_head_decode((struct sherd_bytes){read->result.data, read->result.size},
                            &object->head))
            continue;
        for (size_t blob = 0; blob < s3_head_blob_count(&object->head); blob++)
            look_at_blob(s, object, s3_head_blob(&object->head, blob));
    }
    flush_looks(s);
    for (size_t i = 0; i < s->object_count; i++) {
        if (goes_on(s)) settle(s, &s->objects[i], &s->reads[i]);
        sherd_value_fini(&s->reads[i].result);
    }
    s->object_count = 0;
}

static bool add_object(void *context, const struct sherd_scanned *key)
{
    struct search *s = context;
    struct object *object = &s->objects[s->object_count];

    *object = (struct object){};
    s->reads[s->object_count++] =
        op_on(s, SHERD_OP_GET, s3_key_add(&object->key, key->key.data, key->key.size));
    if (s->object_count == HEADS) flush_objects(s);
    return goes_on(s);
}

/* ---- buckets ---- */

static void search_bucket(struct search *s)
{
    struct s3_key prefix;
    const struct sherd_scan_options options = {
        .ns = s->ns, .prefix = s3_key_head(&prefix, s->bucket->id, (struct sherd_bytes){})};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_scan_keys(s->client, &options, add_object, s, &outcome);

    if (s->rc == 0) s->rc = rc;
    note_outcome(s, outcome);
    flush_objects(s);
}

/* A restore writes heads and pieces in any order, so until it ends no piece counts as missing. */
static bool is_being_restored(struct search *s)
{
    struct s3_key key;
    struct sherd_op look = op_on(s, SHERD_OP_LOOK, s3_key_restore(&key, ""));

    return run(s, &look);
}

static void search_namespace(struct search *s, const char *ns)
{
    struct sherd_catalog catalog = {};

    s->rc = sherd_catalog_read(&catalog, s->client, &s->outcome);
    if (goes_on(s) && catalog.count > 0 && s->deletes && is_being_restored(s)) catalog.count = 0;
    for (size_t i = 0; goes_on(s) && i < catalog.count; i++) {
        s->bucket = &catalog.buckets[i];
        if (s->bucket->id == 0 && s->ns == SHERD_CATALOG_NS)
            s->is_stopped =
                !s->each(s->context,
                         &(struct sherd_lost_object){.bucket = s->bucket->name, .lost_values = 1});
        else if (strcmp(s->bucket->ns_name, ns) == 0)
            search_bucket(s);
    }
    sherd_catalog_fini(&catalog);
}

static int search(struct sherd_client *c, const char *ns, bool deletes, sherd_lost_object_fn *each,
                  void *context, enum sherd_outcome *outcome)
{
    uint32_t number = 0;
    int rc = sherd_ns_find(c, ns, &number, outcome);

    if (rc < 0 || *outcome != SHERD_OK) return rc;

    struct search *s = calloc(1, sizeof(*s));

    if (!s) return -ENOMEM;
    s->client = c;
    s->ns = number | SHERD_NS_RESERVED;
    s->deletes = deletes;
    s->each = each;
    s->context = context;
    search_namespace(s, ns);
    *outcome = s->outcome;
    rc = s->rc;
    free(s);
    return rc;
}

int sherd_object_scan_lost(struct sherd_client *c, const char *ns, sherd_lost_object_fn *each,
                           void *context, enum sherd_outcome *outcome)
{
    return search(c, ns, false, each, context, outcome);
}

int sherd_object_delete_lost(struct sherd_client *c, const char *ns, sherd_lost_object_fn *each,
                             void *context, enum sherd_outcome *outcome)
{
    return search(c, ns, true, each, context, outcome);
}
