#include "server/node/index/key_tree.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/param.h>

enum {
    LEAF_BYTES = 4032, /* with 4096, the heads of all leaves would compete for few cache lines */
    LEAF_ROOM = LEAF_BYTES - 48, /* less its head */
    LEAF_WORDS = LEAF_ROOM / sizeof(uint16_t),
    BLOCK_LEAVES = 64,
    MERGED_BYTES_MAX = LEAF_ROOM * 2 / 3,
    /* A full leaf passes keys to a neighbour that has at most so many bytes, if both then have at
     * most so many. Each time thus makes room for many keys. */
    NEIGHBOUR_BYTES_MAX = LEAF_ROOM * 3 / 4,
    EVENED_BYTES_MAX = LEAF_ROOM * 15 / 16,
};

/* A leaf in the tree is never empty. At its front is the prefix of all its keys, and then come
 * their suffixes in ascending order, so the first key is whole. The offsets at which the suffixes
 * end are written from the back. */
struct sherd_key_leaf {
    RB_ENTRY(sherd_key_leaf) link;
    struct sherd_key_block *block;
    uint16_t count, prefix_size, first_size;
    union {
        uint8_t keys[LEAF_ROOM];
        uint16_t ends[LEAF_WORDS];
    };
};

/* Leaves are mapped in blocks of their own. They live long and cannot move, so in malloc's heap
 * they would keep the holes between them from joining, and large values from using those. */
struct sherd_key_block {
    LIST_ENTRY(sherd_key_block) link; /* while it has a free leaf */
    uint64_t used;                    /* bit i: leaves[i] */
    struct sherd_key_leaf leaves[BLOCK_LEAVES];
};

static size_t start_of(const struct sherd_key_leaf *leaf, size_t index)
{
    return index == 0 ? leaf->prefix_size : leaf->ends[LEAF_WORDS - index];
}

static size_t used_bytes(const struct sherd_key_leaf *leaf)
{
    return start_of(leaf, leaf->count) + leaf->count * sizeof(uint16_t);
}

static struct sherd_bytes suffix_at(const struct sherd_key_leaf *leaf, size_t index)
{
    size_t start = start_of(leaf, index);

    return (struct sherd_bytes){leaf->keys + start, start_of(leaf, index + 1) - start};
}

static void copy_key(const struct sherd_key_leaf *leaf, size_t index,
                     struct sherd_key_position *out)
{
    struct sherd_bytes suffix = suffix_at(leaf, index);

    memcpy(out->bytes, leaf->keys, leaf->prefix_size);
    memcpy(out->bytes + leaf->prefix_size, suffix.data, suffix.size);
    out->size = leaf->prefix_size + suffix.size;
}

static size_t common_size(struct sherd_bytes a, struct sherd_bytes b)
{
    const uint8_t *x = a.data, *y = b.data;
    size_t size = 0, most = MIN(a.size, b.size);

    while (size < most && x[size] == y[size])
        size++;
    return size;
}

static struct sherd_bytes prefix_of(const struct sherd_key_leaf *leaf)
{
    return (struct sherd_bytes){leaf->keys, leaf->prefix_size};
}

static struct sherd_bytes without(struct sherd_bytes key, size_t prefix_size)
{
    if (prefix_size == 0) return key; /* an empty one may be NULL */
    return (struct sherd_bytes){(const uint8_t *)key.data + prefix_size, key.size - prefix_size};
}

/* It touches only the front of the leaf. */
static struct sherd_bytes first_key(const struct sherd_key_leaf *leaf)
{
    return (struct sherd_bytes){leaf->keys, leaf->first_size};
}

static int compare_leaves(const struct sherd_key_leaf *a, const struct sherd_key_leaf *b)
{
    return sherd_store_compare_keys(first_key(a), first_key(b));
}

/* NOLINTNEXTLINE: the code is libbsd's */
RB_GENERATE_INTERNAL(sherd_key_leaves, sherd_key_leaf, link, compare_leaves,
                     __attribute__((unused)) static)

/* The last leaf that does not begin above the key, or else the first. NULL: the set is empty. */
static struct sherd_key_leaf *leaf_for(const struct sherd_key_tree *t, struct sherd_bytes key)
{
    struct sherd_key_leaf *below = NULL, *last = NULL;

    for (struct sherd_key_leaf *leaf = RB_ROOT(&t->leaves); leaf;) {
        bool is_above = sherd_store_compare_keys(first_key(leaf), key) > 0;

        last = leaf;
        if (!is_above) below = leaf;
        leaf = is_above ? RB_LEFT(leaf, link) : RB_RIGHT(leaf, link);
    }
    return below ? below : last;
}

struct place {
    size_t index; /* of the first key that is not below the one looked for */
    bool is_equal;
};

static struct place place_in(const struct sherd_key_leaf *leaf, struct sherd_bytes key)
{
    struct sherd_bytes front = {key.data, MIN(key.size, leaf->prefix_size)};
    int order = sherd_store_compare_keys(front, prefix_of(leaf));
    size_t low = 0, high = leaf->count;

    if (order != 0) return (struct place){order < 0 ? 0 : high, false};
    while (low < high) {
        size_t middle = (low + high) / 2;

        order = sherd_store_compare_keys(suffix_at(leaf, middle), without(key, front.size));
        if (order == 0) return (struct place){middle, true};
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return (struct place){low, false};
}

/* Adds to each offset, four at a time. None leaves its 16 bits, so nothing carries over. */
static void shift_ends(uint16_t *ends, size_t count, int by)
{
    const uint64_t by_four = (uint64_t)by * UINT64_C(0x0001000100010001);

    for (; count >= 4; count -= 4, ends += 4) {
        uint64_t four;

        memcpy(&four, ends, sizeof(four));
        four += by_four;
        memcpy(ends, &four, sizeof(four));
    }
    for (size_t i = 0; i < count; i++)
        ends[i] = (uint16_t)(ends[i] + by);
}

static void put_suffix(struct sherd_key_leaf *leaf, size_t index, struct sherd_bytes suffix)
{
    size_t start = start_of(leaf, index), behind = leaf->count - index;
    uint16_t *ends = leaf->ends + LEAF_WORDS - leaf->count - 1;

    memmove(leaf->keys + start + suffix.size, leaf->keys + start,
            start_of(leaf, leaf->count) - start);
    memcpy(leaf->keys + start, suffix.data, suffix.size);
    memmove(ends, ends + 1, behind * sizeof(*ends));
    ends[behind] = (uint16_t)start;
    shift_ends(ends, behind + 1, (int)suffix.size);
    leaf->count++;
    leaf->first_size = (uint16_t)start_of(leaf, 1);
}

static void cut_key(struct sherd_key_leaf *leaf, size_t index)
{
    size_t start = start_of(leaf, index), end = start_of(leaf, index + 1);
    size_t behind = leaf->count - index - 1;
    uint16_t *ends = leaf->ends + LEAF_WORDS - leaf->count;

    memmove(leaf->keys + start, leaf->keys + end, start_of(leaf, leaf->count) - end);
    memmove(ends + 1, ends, behind * sizeof(*ends));
    shift_ends(ends + 1, behind, -(int)(end - start));
    leaf->count--;
    leaf->first_size = (uint16_t)start_of(leaf, 1);
}

/* Some consecutive keys, at least one, of two neighbouring leaves, which are numbered through. */
struct run {
    const struct sherd_key_leaf *lower, *upper; /* `upper` may be NULL if the run ends before it */
    size_t first, end;
};

/* Returns the leaf of a key of the run, and makes *index count within that. */
static const struct sherd_key_leaf *leaf_of(struct run r, size_t *index)
{
    if (*index < r.lower->count) return r.lower;
    *index -= r.lower->count;
    return r.upper;
}

/* What all keys of the run begin with. */
static void find_prefix(struct run r, struct sherd_key_position *out)
{
    size_t first = r.first, last = r.end - 1;
    const struct sherd_key_leaf *of_first = leaf_of(r, &first), *of_last = leaf_of(r, &last);
    struct sherd_key_position highest;

    copy_key(of_first, first, out);
    copy_key(of_last, last, &highest);
    out->size = common_size(sherd_key_position_view(out), sherd_key_position_view(&highest));
}

/* Of the keys with a number below `end`, each with its prefix. */
static size_t whole_bytes(struct run r, size_t end)
{
    size_t in_lower = MIN(end, r.lower->count), in_upper = end - in_lower;
    size_t bytes =
        start_of(r.lower, in_lower) + in_lower * r.lower->prefix_size - r.lower->prefix_size;

    if (in_upper == 0) return bytes;
    return bytes + start_of(r.upper, in_upper) + (in_upper - 1) * r.upper->prefix_size;
}

/* What the run would use of a leaf of its own. */
static size_t packed_bytes(struct run r)
{
    size_t count = r.end - r.first;
    struct sherd_key_position prefix;

    find_prefix(r, &prefix);
    return whole_bytes(r, r.end) - whole_bytes(r, r.first) - (count - 1) * prefix.size +
           count * sizeof(uint16_t);
}

/* Makes the run the keys of `to`, which is none of its leaves. They all have the prefix, and fit.
 */
static void pack_with(struct sherd_key_leaf *to, struct run r, struct sherd_bytes prefix)
{
    size_t end = prefix.size;

    memcpy(to->keys, prefix.data, prefix.size);
    to->prefix_size = (uint16_t)prefix.size;
    to->count = (uint16_t)(r.end - r.first);
    for (size_t i = 0; i < to->count; i++) {
        size_t index = r.first + i;
        const struct sherd_key_leaf *from = leaf_of(r, &index);
        size_t kept = MIN(prefix.size, from->prefix_size), regained = from->prefix_size - kept;
        struct sherd_bytes suffix = without(suffix_at(from, index), prefix.size - kept);

        if (regained != 0) memcpy(to->keys + end, from->keys + kept, regained);
        memcpy(to->keys + end + regained, suffix.data, suffix.size);
        end += regained + suffix.size;
        to->ends[LEAF_WORDS - 1 - i] = (uint16_t)end;
    }
    to->first_size = (uint16_t)start_of(to, 1);
}

static void pack(struct sherd_key_leaf *to, struct run r)
{
    struct sherd_key_position prefix;

    find_prefix(r, &prefix);
    pack_with(to, r, sherd_key_position_view(&prefix));
}

/* Gives the lower of two neighbours the first `kept` of their keys, and the upper one the rest. */
static void divide(struct sherd_key_leaf *lower, struct sherd_key_leaf *upper, size_t kept)
{
    const struct sherd_key_leaf old_lower = *lower, old_upper = *upper;
    size_t count = (size_t)lower->count + upper->count;

    pack(lower, (struct run){&old_lower, &old_upper, 0, kept});
    if (kept < count) pack(upper, (struct run){&old_lower, &old_upper, kept, count});
}

/* Returns false if the leaf has no room for the key. */
static bool put_key(struct sherd_key_leaf *leaf, size_t index, struct sherd_bytes key)
{
    size_t common = common_size(prefix_of(leaf), key), lost = leaf->prefix_size - common;
    size_t more = lost * (leaf->count - 1U) + key.size - common + sizeof(uint16_t);

    if (used_bytes(leaf) + more > LEAF_ROOM) return false;
    if (lost != 0) {
        const struct sherd_key_leaf old = *leaf;

        pack_with(leaf, (struct run){&old, NULL, 0, old.count},
                  (struct sherd_bytes){old.keys, common});
    }
    put_suffix(leaf, index, without(key, common));
    return true;
}

static struct sherd_key_leaf *new_leaf(struct sherd_key_tree *t)
{
    struct sherd_key_block *block = LIST_FIRST(&t->blocks);

    if (!block) {
        block =
            mmap(NULL, sizeof(*block), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (block == MAP_FAILED) return NULL;
        LIST_INSERT_HEAD(&t->blocks, block, link);
    }

    int index = __builtin_ctzll(~block->used);
    struct sherd_key_leaf *leaf = &block->leaves[index];

    block->used |= UINT64_C(1) << index;
    if (block->used == UINT64_MAX) LIST_REMOVE(block, link);
    leaf->block = block;
    leaf->count = leaf->prefix_size = 0;
    t->bytes += LEAF_BYTES;
    return leaf;
}

static void drop_leaf(struct sherd_key_tree *t, struct sherd_key_leaf *leaf)
{
    struct sherd_key_block *block = leaf->block;

    RB_REMOVE(sherd_key_leaves, &t->leaves, leaf);
    t->bytes -= LEAF_BYTES;
    if (block->used == UINT64_MAX) LIST_INSERT_HEAD(&t->blocks, block, link);
    block->used &= ~(UINT64_C(1) << (leaf - block->leaves));
    if (block->used != 0) return;
    LIST_REMOVE(block, link);
    munmap(block, sizeof(*block));
}

/* A leaf without room for a key has at least three. */
static int split(struct sherd_key_tree *t, struct sherd_key_leaf *leaf)
{
    struct sherd_key_leaf *upper = new_leaf(t);

    if (!upper) return -ENOMEM;
    divide(leaf, upper, leaf->count / 2U);
    RB_INSERT(sherd_key_leaves, &t->leaves, upper);
    return 0;
}

/* Moves keys from the fuller of two neighbours to the other, as a B* tree does, if that is worth
 * it. Splits alone leave 31% of the leaves' space unused, and half if the keys come in order. */
static bool even_out(struct sherd_key_leaf *lower, struct sherd_key_leaf *upper)
{
    if (!lower || !upper) return false;

    size_t most = MAX(used_bytes(lower), used_bytes(upper));
    size_t least = MIN(used_bytes(lower), used_bytes(upper));
    bool goes_up = used_bytes(lower) == most;
    size_t moved = (goes_up ? lower : upper)->count * (most - least) / (2 * most);
    size_t kept = goes_up ? lower->count - moved : lower->count + moved;
    size_t count = (size_t)lower->count + upper->count;

    if (least > NEIGHBOUR_BYTES_MAX || moved == 0 ||
        packed_bytes((struct run){lower, upper, 0, kept}) > EVENED_BYTES_MAX ||
        packed_bytes((struct run){lower, upper, kept, count}) > EVENED_BYTES_MAX)
        return false;
    divide(lower, upper, kept);
    return true;
}

static int add_first(struct sherd_key_tree *t, struct sherd_bytes key)
{
    struct sherd_key_leaf *leaf = new_leaf(t);

    if (!leaf) return -ENOMEM;
    put_suffix(leaf, 0, key);
    RB_INSERT(sherd_key_leaves, &t->leaves, leaf);
    t->count++;
    return 0;
}

int sherd_key_tree_add(struct sherd_key_tree *t, struct sherd_bytes key)
{
    t->found_leaf = NULL;
    if (t->count == 0) return add_first(t, key);
    for (bool is_first_try = true;; is_first_try = false) {
        struct sherd_key_leaf *leaf = leaf_for(t, key);
        struct place place = place_in(leaf, key);

        if (place.is_equal) return 0;
        if (put_key(leaf, place.index, key)) {
            t->count++;
            return 0;
        }
        if (is_first_try && (even_out(RB_PREV(sherd_key_leaves, &t->leaves, leaf), leaf) ||
                             even_out(leaf, RB_NEXT(sherd_key_leaves, &t->leaves, leaf))))
            continue;
        if (split(t, leaf) < 0) return -ENOMEM;
    }
}

static bool merge(struct sherd_key_tree *t, struct sherd_key_leaf *lower,
                  struct sherd_key_leaf *upper)
{
    if (!lower || !upper || used_bytes(lower) + used_bytes(upper) > MERGED_BYTES_MAX) return false;

    size_t count = (size_t)lower->count + upper->count;

    if (packed_bytes((struct run){lower, upper, 0, count}) > MERGED_BYTES_MAX) return false;
    divide(lower, upper, count);
    drop_leaf(t, upper);
    return true;
}

void sherd_key_tree_remove(struct sherd_key_tree *t, struct sherd_bytes key)
{
    struct sherd_key_leaf *leaf = leaf_for(t, key);

    if (!leaf) return;

    struct place place = place_in(leaf, key);

    if (!place.is_equal) return;
    t->found_leaf = NULL;
    cut_key(leaf, place.index);
    t->count--;
    if (leaf->count == 0)
        drop_leaf(t, leaf);
    else if (used_bytes(leaf) < MERGED_BYTES_MAX / 2 &&
             !merge(t, leaf, RB_NEXT(sherd_key_leaves, &t->leaves, leaf)))
        merge(t, RB_PREV(sherd_key_leaves, &t->leaves, leaf), leaf);
}

/* True if `from` is the first place behind the key that was found last. */
static bool follows_found(const struct sherd_key_tree *t, struct sherd_bytes from)
{
    return t->found_leaf && from.size == t->found.size + 1 &&
           ((const uint8_t *)from.data)[t->found.size] == 0 &&
           memcmp(from.data, t->found.bytes, t->found.size) == 0;
}

bool sherd_key_tree_seek(struct sherd_key_tree *t, struct sherd_bytes from, struct sherd_bytes *out)
{
    bool is_next = follows_found(t, from);
    struct sherd_key_leaf *leaf = is_next ? t->found_leaf : leaf_for(t, from);

    if (!leaf) return false;

    size_t index = is_next ? t->found_index + 1 : place_in(leaf, from).index;

    if (index == leaf->count) {
        leaf = RB_NEXT(sherd_key_leaves, &t->leaves, leaf);
        index = 0;
    }
    if (!leaf) return false;
    t->found_leaf = leaf;
    t->found_index = index;
    copy_key(leaf, index, &t->found);
    *out = sherd_key_position_view(&t->found);
    return true;
}

void sherd_key_tree_clear(struct sherd_key_tree *t)
{
    while (!RB_EMPTY(&t->leaves))
        drop_leaf(t, RB_ROOT(&t->leaves));
    t->count = 0;
    t->found_leaf = NULL;
}
