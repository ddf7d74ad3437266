#include "server/store/disk/upgrade/check.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>

#include "coord/base/sparse.h"
#include "server/store/disk/upgrade/index.h"
#include "server/store/disk/upgrade/pages.h"
#include "server/store/store.h"

enum tree {
    RECORDS = SHERD_LMDB_RECORDS,
    SHARDS = SHERD_LMDB_SHARDS,
    NOTES = SHERD_LMDB_NOTES,
    JOURNAL,
    TREES
};

static const char *const names[TREES] = {SHERD_LMDB_DB_RECORDS, SHERD_LMDB_DB_SHARDS,
                                         SHERD_LMDB_DB_NOTES, SHERD_LMDB_DB_JOURNAL};

struct check {
    struct sherd_lmdb_totals *totals;
    struct sherd_lmdb_tree trees[TREES];
    unsigned trees_seen; /* a bit each */
    bool is_older;       /* of the older commit only its number is looked at */
    bool has_part[SHERD_PARTITIONS];
    struct {
        uint32_t size; /* of the whole */
        uint32_t found;
        uint8_t pieces[SHERD_LMDB_PIECES_MAX / 8];
    } saved[SHERD_LMDB_NOTES_KEPT];
    uint64_t identity, transaction;
    uint32_t format;
    struct sherd_lmdb_part noted[SHERD_PARTITIONS];
    struct sherd_lmdb_index index[SHERD_PARTITIONS];
    uint64_t last_entry; /* number, of the journal; 0: none so far */
    bool has_gap;        /* some entry of it does not follow the one before */
    struct sherd_stored_record record;
};

static void add_to_digest(struct sherd_lmdb_part *part, struct sherd_stored_name name,
                          struct sherd_bytes records)
{
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES + SHERD_STORED_CRC_BYTES];
    struct sherd_bytes db_key = {bytes, SHERD_STORED_DB_KEY_BYTES};

    if (records.size == 0) return;
    sherd_stored_db_key(name, bytes);
    sherd_bytes_put_u32(bytes + db_key.size, sherd_stored_crc(db_key, records));
    part->digest ^= sherd_checksum(bytes, sizeof(bytes));
}

uint64_t sherd_lmdb_tail_address(const struct sherd_lmdb_totals *totals, struct sherd_bytes key,
                                 size_t size)
{
    uint64_t address = 0;

    if (key.size != sizeof(address)) return 0;
    memcpy(&address, key.data, sizeof(address));
    address = be64toh(address);
    if (address < totals->tail_id || address >= totals->next_id) return 0;
    return size <= totals->next_id - address ? address : 0;
}

static void check_fini(struct check *c)
{
    for (unsigned i = 0; i < SHERD_PARTITIONS; i++)
        sherd_lmdb_index_fini(&c->index[i]);
}

/* Which trees there are */

static int visit_name(void *context, const struct sherd_lmdb_node *node)
{
    struct check *c = context;

    for (unsigned i = 0; i < TREES; i++) {
        if (node->key.size != strlen(names[i]) ||
            memcmp(node->key.data, names[i], node->key.size) != 0)
            continue;
        c->trees_seen |= 1u << i;
        return node->is_tree ? sherd_lmdb_pages_tree(node->value, &c->trees[i]) : -EUCLEAN;
    }
    return -EUCLEAN;
}

/* Notes */

static int take_part(struct check *c, struct sherd_bytes key, struct sherd_bytes_reader *in)
{
    const uint8_t *name = key.data;
    uint16_t number = 0;

    if (key.size != SHERD_LMDB_PART_KEY_BYTES) return -EUCLEAN;
    memcpy(&number, name + 1, sizeof(number));
    number = be16toh(number);
    if (number >= SHERD_PARTITIONS) return -EUCLEAN;
    c->noted[number].generation = sherd_bytes_take_u32(in);
    c->noted[number].keys = sherd_bytes_take_u64(in);
    c->noted[number].digest = sherd_bytes_take_u64(in) ^ c->identity;
    c->noted[number].damaged = sherd_bytes_take_u8(in) != 0;
    c->has_part[number] = !in->broken;
    return 0;
}

/* A piece of what was saved, or of its copy: either will do. */
static int take_piece(struct check *c, struct sherd_bytes key, struct sherd_bytes_reader *in)
{
    const uint8_t *name = key.data;
    uint32_t size = sherd_bytes_take_u32(in), piece;

    if (key.size != SHERD_LMDB_NOTE_KEY_BYTES_MAX || name[1] >= SHERD_LMDB_NOTES_KEPT) return -EUCLEAN;
    piece = (uint32_t)name[2] << 8 | name[3];
    if (piece >= SHERD_LMDB_PIECES_MAX || piece >= sherd_lmdb_pieces(size) ||
        sherd_bytes_left(in) != sherd_lmdb_piece_bytes(size, piece))
        return -EUCLEAN;
    if (c->saved[name[1]].found != 0 && c->saved[name[1]].size != size) return -EUCLEAN;
    c->saved[name[1]].size = size;
    if (c->saved[name[1]].pieces[piece / 8] >> piece % 8 & 1) return 0;
    c->saved[name[1]].pieces[piece / 8] |= (uint8_t)(1u << piece % 8);
    c->saved[name[1]].found++;
    return 0;
}

static bool is_format_known(const struct check *c)
{
    return c->format == SHERD_LMDB_FORMAT_OLDEST || c->format == SHERD_LMDB_FORMAT;
}

static void take_state(struct check *c, struct sherd_bytes_reader *in)
{
    c->transaction = sherd_bytes_take_u64(in) ^ c->identity;
    if (c->is_older || !is_format_known(c)) return; /* 'f' comes before 's' */
    c->totals->has_older_format = c->format == SHERD_LMDB_FORMAT_OLDEST;
    c->totals->next_id = sherd_bytes_take_u64(in);
    for (unsigned i = 0; i < SHERD_LMDB_NOTES_KEPT; i++)
        c->totals->note_crcs[i] = sherd_bytes_take_u32(in);
    if (!c->totals->has_older_format) c->totals->tail_id = sherd_bytes_take_u64(in);
}

static bool is_saved(const struct check *c, unsigned note)
{
    return c->saved[note].found == sherd_lmdb_pieces(c->saved[note].size);
}

static int visit_note(void *context, const struct sherd_lmdb_node *node)
{
    struct check *c = context;
    struct sherd_bytes bytes;
    struct sherd_bytes_reader in;
    int rc = 0;

    if (node->is_tree) return -EUCLEAN;
    if (!node->value.data) return 0; /* of the older commit, and large: not the number */
    if (sherd_stored_check(node->key, node->value, &bytes) < 0) return -EUCLEAN;
    in = sherd_bytes_read(bytes);
    switch (*(const char *)node->key.data) {
    case 'f': c->format = sherd_bytes_take_u32(&in); break;
    case 's': take_state(c, &in); break;
    case 'p': rc = c->is_older ? 0 : take_part(c, node->key, &in); break;
    case 'n':
    case 'c': rc = c->is_older ? 0 : take_piece(c, node->key, &in); break;
    default: return -EUCLEAN;
    }
    return in.broken ? -EUCLEAN : rc;
}

/* Records and shards */

/* What the key of a node says. */
struct label {
    struct sherd_stored_name name;
    uint64_t number; /* 0: it is of `records` */
    uint16_t piece;  /* of `shards` in format 4 */
    bool is_dropped;
};

static int read_label(const struct check *c, enum tree tree, const struct sherd_lmdb_node *node,
                      struct label *out)
{
    int rc;

    out->number = 0;
    if (tree == RECORDS)
        rc = sherd_stored_split(node->key, &out->name);
    else if (tree == SHARDS)
        rc = sherd_stored_split_piece(node->key, &out->number, &out->name, &out->piece);
    else
        rc = sherd_stored_split_numbered(node->key, &out->number, &out->name);
    if (rc < 0 || node->is_tree) return -EUCLEAN;
    if (tree == SHARDS && out->number >= c->totals->next_id) return -EUCLEAN;
    out->is_dropped = out->name.generation < c->noted[out->name.partition].generation;
    return out->name.generation > c->noted[out->name.partition].generation ? -EUCLEAN : 0;
}

/* Whether a node of `records` or `journal` has the value of its key. One of `records` has the
 * number 0, which the index gives for a key without an entry. */
static bool is_newest(const struct check *c, const struct label *l)
{
    return !l->is_dropped &&
           sherd_lmdb_index_find(&c->index[l->name.partition], l->name.hash) == l->number;
}

static int index_entry(void *context, const struct sherd_lmdb_node *node)
{
    struct check *c = context;
    struct sherd_bytes bytes;
    struct label l;

    if (read_label(c, JOURNAL, node, &l) < 0 ||
        sherd_stored_check_named(l.name, node->value, &bytes) < 0)
        return -EUCLEAN;
    /* No error here: a mend, which skips what is damaged, needs the entries behind a gap. */
    if (c->last_entry != 0 && l.number != c->last_entry + 1) c->has_gap = true;
    c->last_entry = l.number;
    if (l.is_dropped) return 0;
    if (sherd_lmdb_index_reserve(&c->index[l.name.partition]) < 0) return -ENOMEM;
    sherd_lmdb_index_set(&c->index[l.name.partition], l.name.hash, l.number);
    return 0;
}

static int count_record(struct check *c, struct sherd_stored_name name)
{
    const struct sherd_stored_record *r = &c->record;

    c->totals->parts[name.partition].keys++;
    c->totals->shard_bytes += sherd_entries_shard_bytes(r->record.entries, r->record.count);
    for (uint8_t i = 0; i < r->record.count; i++)
        if (r->shard_ids[i] >= c->totals->next_id) return -EUCLEAN;
    return 0;
}

static int count_records(struct check *c, struct sherd_stored_name name, struct sherd_bytes bytes)
{
    struct sherd_bytes_reader in = sherd_bytes_read(bytes);
    struct sherd_bytes before = {NULL, 0};
    int rc;

    while ((rc = sherd_stored_next(&in, &c->record)) == 1) {
        if (before.size != 0 && sherd_store_compare_keys(before, c->record.key) >= 0)
            return -EUCLEAN;
        before = c->record.key;
        if (count_record(c, name) < 0) return -EUCLEAN;
    }
    return rc < 0 ? -EUCLEAN : 0;
}

static int take_value(struct check *c, enum tree tree, const struct sherd_lmdb_node *node)
{
    struct sherd_bytes bytes;
    struct label l;

    if (read_label(c, tree, node, &l) < 0) return -EUCLEAN;
    if (!is_newest(c, &l)) return 0;
    if (sherd_stored_check_named(l.name, node->value, &bytes) < 0) return -EUCLEAN;
    add_to_digest(&c->totals->parts[l.name.partition], l.name, bytes);
    return count_records(c, l.name, bytes);
}

static int visit_record(void *context, const struct sherd_lmdb_node *node)
{
    return take_value(context, RECORDS, node);
}

static int visit_entry(void *context, const struct sherd_lmdb_node *node)
{
    return take_value(context, JOURNAL, node);
}

/* The journal twice: which entries are the newest is known at its end. */
static int check_records(struct check *c, struct sherd_lmdb_pages *p, unsigned how)
{
    int rc = sherd_lmdb_pages_walk(p, &c->trees[JOURNAL], how & ~(unsigned)SHERD_LMDB_USE,
                                   index_entry, c);

    if (rc == 0) rc = sherd_lmdb_pages_walk(p, &c->trees[RECORDS], how, visit_record, c);
    return rc < 0 ? rc : sherd_lmdb_pages_walk(p, &c->trees[JOURNAL], how, visit_entry, c);
}

static int visit_shard(void *context, const struct sherd_lmdb_node *node)
{
    struct check *c = context;
    struct label l;

    if (c->totals->has_older_format) return read_label(c, SHARDS, node, &l);
    if (node->is_tree) return -EUCLEAN;
    return sherd_lmdb_tail_address(c->totals, node->key, node->value.size) != 0 ? 0 : -EUCLEAN;
}

/* All of it */

static int check_notes(struct check *c, struct sherd_lmdb_pages *p, const struct sherd_lmdb_meta *m,
                       unsigned how)
{
    int rc;

    c->trees_seen = 0;
    c->transaction = 0;
    rc = sherd_lmdb_pages_walk(p, &m->main, how, visit_name, c);
    if (rc < 0) return rc;
    if (!(c->trees_seen >> NOTES & 1)) return -EUCLEAN;
    rc = sherd_lmdb_pages_walk(p, &c->trees[NOTES], how, visit_note, c);
    if (rc < 0) return rc;
    /* Another format has other trees, and is not damaged for that. */
    if (!is_format_known(c)) return c->format != 0 ? -EPROTONOSUPPORT : -EUCLEAN;
    if (c->trees_seen != (1u << TREES) - 1) return -EUCLEAN;
    return c->transaction == m->transaction ? 0 : -EUCLEAN;
}

static bool is_complete(const struct check *c, unsigned partition)
{
    const struct sherd_lmdb_part *part = &c->totals->parts[partition];
    const struct sherd_lmdb_part *noted = &c->noted[partition];

    return part->digest == noted->digest && part->keys == noted->keys;
}

static void take_noted(struct check *c)
{
    for (unsigned i = 0; i < SHERD_PARTITIONS; i++) {
        if (c->noted[i].generation == 0 && !c->noted[i].damaged) continue;
        c->totals->parts[i].generation = c->noted[i].generation;
        c->totals->parts[i].damaged = c->noted[i].damaged;
    }
}

static int check_all(struct check *c, struct sherd_lmdb_pages *p)
{
    const unsigned all = SHERD_LMDB_USE | SHERD_LMDB_VALUES;
    int rc = check_notes(c, p, &p->newest, all);

    if (rc < 0) return rc;
    for (unsigned i = 0; i < SHERD_LMDB_NOTES_KEPT; i++)
        if (c->saved[i].found != 0 && !is_saved(c, i)) return -EUCLEAN;
    take_noted(c);
    rc = check_records(c, p, all);
    if (rc == 0) rc = sherd_lmdb_pages_walk(p, &c->trees[SHARDS], SHERD_LMDB_USE, visit_shard, c);
    if (rc == 0) rc = sherd_lmdb_pages_check_free(p);
    if (rc < 0) return rc;
    if (c->has_gap) return -EUCLEAN;
    for (unsigned i = 0; i < SHERD_PARTITIONS; i++)
        if (!is_complete(c, i)) return -EUCLEAN;
    /* If its number says that it is older than it is, the newer one is taken for the older. */
    c->is_older = true;
    return p->older.transaction == 0 ? 0 : check_notes(c, p, &p->older, 0);
}

static int check_file(int fd, uint64_t identity, enum sherd_lmdb_newest which,
                      struct sherd_lmdb_totals *out)
{
    struct sherd_lmdb_pages pages;
    struct check *c = calloc(1, sizeof(*c));
    int rc;

    if (!c) return -ENOMEM;
    sherd_sparse_zero(out, sizeof(*out));
    c->totals = out;
    c->identity = identity;
    rc = sherd_lmdb_pages_open(&pages, fd, which);
    if (rc == 0) rc = check_all(c, &pages);
    sherd_lmdb_pages_close(&pages);
    check_fini(c);
    free(c);
    return rc;
}

/* What is whole of a damaged one */

struct sherd_lmdb_rest {
    struct check check;
    struct sherd_lmdb_pages pages;
    int (*each)(void *context, struct sherd_bytes key, struct sherd_bytes value);
    void *context;
    enum tree tree; /* that is being walked */
};

enum { SKIP_ALL = SHERD_LMDB_USE | SHERD_LMDB_VALUES | SHERD_LMDB_SKIP };

/* Without these it is not known whose memory this is, or what of it was committed. A partition that
 * no note is about had none, if nothing of the notes is missing. */
static int find_notes(struct sherd_lmdb_rest *r)
{
    struct check *c = &r->check;
    int rc = check_notes(c, &r->pages, &r->pages.newest, SKIP_ALL);
    bool is_whole = r->pages.skipped == 0;

    if (rc < 0) return rc;
    if (c->totals->next_id == 0) return -EUCLEAN;
    for (unsigned i = 0; i < SHERD_LMDB_NOTES_KEPT; i++)
        if (!is_whole && !is_saved(c, i)) return -EUCLEAN;
    take_noted(c);
    for (unsigned i = 0; i < SHERD_PARTITIONS; i++)
        if (!is_whole && !c->has_part[i])
            c->totals->parts[i].damaged = true;
    return 0;
}

/* A partition is whole if all that its note counts is there, whatever else is damaged. */
static void find_whole(struct check *c)
{
    for (unsigned i = 0; i < SHERD_PARTITIONS; i++) {
        const struct sherd_lmdb_part *part = &c->totals->parts[i];
        bool damaged = part->damaged || !is_complete(c, i);
        if (damaged)
            c->totals->parts[i] =
                (struct sherd_lmdb_part){part->generation, .damaged = true};
    }
}

/* Damage to its number can hide the last commit, which was acknowledged. LMDB hides one whose meta
 * it could not write in just that way. To have that after all is as if its requests had come late:
 * none was answered, and nothing has been promised since. */
static int find_newest(int fd, uint64_t identity, enum sherd_lmdb_newest *out,
                       struct sherd_lmdb_totals *scratch)
{
    int rc = check_file(fd, identity, SHERD_LMDB_LOWER, scratch);

    if (rc < 0 && rc != -EUCLEAN) return rc;
    *out = rc == 0 ? SHERD_LMDB_LOWER : SHERD_LMDB_HIGHER;
    return 0;
}

int sherd_lmdb_rest_find(int fd, uint64_t identity, struct sherd_lmdb_totals *out,
                         struct sherd_lmdb_rest **rest)
{
    struct sherd_lmdb_rest *r = calloc(1, sizeof(*r));
    enum sherd_lmdb_newest newest = SHERD_LMDB_HIGHER;
    struct check *c;
    int rc;

    *rest = r;
    if (!r) return -ENOMEM;
    rc = find_newest(fd, identity, &newest, out);
    if (rc < 0) return rc;
    c = &r->check;
    sherd_sparse_zero(out, sizeof(*out));
    c->totals = out;
    c->identity = identity;
    rc = sherd_lmdb_pages_open(&r->pages, fd, newest);
    if (rc == 0) rc = find_notes(r);
    if (rc == 0) rc = check_records(c, &r->pages, SKIP_ALL);
    if (rc == 0) find_whole(c);
    r->pages.has_unreadable = false;
    return rc;
}

bool sherd_lmdb_rest_met_bad_disk(const struct sherd_lmdb_rest *rest)
{
    return rest->pages.has_unreadable;
}

void sherd_lmdb_rest_free(struct sherd_lmdb_rest *rest)
{
    if (!rest) return;
    sherd_lmdb_pages_close(&rest->pages);
    check_fini(&rest->check);
    free(rest);
}

static int keep_note(const struct sherd_lmdb_rest *r, const struct sherd_lmdb_node *node)
{
    const char *name = node->key.data;
    struct sherd_bytes bytes;

    if ((*name != 'n' && *name != 'c') || node->key.size != SHERD_LMDB_NOTE_KEY_BYTES_MAX) return 0;
    if (sherd_stored_check(node->key, node->value, &bytes) < 0) return -EUCLEAN;
    return r->each(r->context, node->key, node->value);
}

static int keep_value(const struct sherd_lmdb_rest *r, const struct label *l,
                      struct sherd_bytes value)
{
    uint8_t db_key[SHERD_STORED_DB_KEY_BYTES];
    struct sherd_bytes bytes;

    if (sherd_stored_check_named(l->name, value, &bytes) < 0) return -EUCLEAN;
    if (!is_newest(&r->check, l) || bytes.size == 0) return 0;
    sherd_stored_db_key(l->name, db_key);
    return r->each(r->context, (struct sherd_bytes){db_key, sizeof(db_key)}, value);
}

static int visit_rest(void *context, const struct sherd_lmdb_node *node)
{
    struct sherd_lmdb_rest *r = context;
    struct label l;

    if (node->is_tree || !node->value.data) return -EUCLEAN;
    if (r->tree == NOTES) return keep_note(r, node);
    if (r->tree == SHARDS && !r->check.totals->has_older_format)
        return visit_shard(&r->check, node) < 0 ? -EUCLEAN
                                                : r->each(r->context, node->key, node->value);
    if (read_label(&r->check, r->tree, node, &l) < 0) return -EUCLEAN;
    if (l.is_dropped || r->check.totals->parts[l.name.partition].damaged) return 0;
    if (r->tree == SHARDS) return r->each(r->context, node->key, node->value);
    return keep_value(r, &l, node->value);
}

static int walk_rest(struct sherd_lmdb_rest *r, enum tree tree)
{
    r->tree = tree;
    return sherd_lmdb_pages_walk(&r->pages, &r->check.trees[tree], SKIP_ALL, visit_rest, r);
}

int sherd_lmdb_rest_each(struct sherd_lmdb_rest *rest, enum sherd_lmdb_database database,
                         int (*each)(void *context, struct sherd_bytes key,
                                     struct sherd_bytes value),
                         void *context)
{
    int rc;

    rest->each = each;
    rest->context = context;
    sherd_lmdb_pages_reset(&rest->pages);
    rc = walk_rest(rest, (enum tree)database);
    return rc == 0 && database == SHERD_LMDB_RECORDS ? walk_rest(rest, JOURNAL) : rc;
}
