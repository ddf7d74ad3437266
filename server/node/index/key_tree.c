#include "server/node/index/key_tree.h"

#include <errno.h>
#include <sys/mman.h>

enum {
    LEAF_BYTES = 4032, /* with 4096, the heads of all leaves would compete for few cache lines */
    LEAF_ROOM = LEAF_BYTES - 48, /* less its head */
    LEAF_WORDS = LEAF_ROOM / sizeof(uint16_t),
    BLOCK_LEAVES = 64,
    MERGED_BYTES_MAX = LEAF_ROOM * 2 / 3,
};

/* A leaf in the tree is never empty. Its keys ascend from the front, and the offsets at which they
 * end are written from the back. */
struct sherd_key_leaf {
    RB_ENTRY(sherd_key_leaf) link;
    struct sherd_key_block *block;
    uint16_t count, first_size;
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
    return index == 0 ? 0 : leaf->ends[LEAF_WORDS - index];
}

static size_t used_bytes(const struct sherd_key_leaf *leaf)
{
    return start_of(leaf, leaf->count) + leaf->count * sizeof(uint16_t);
}

static struct sherd_bytes key_at(const struct sherd_key_leaf *leaf, size_t index)
{
    size_t start = start_of(leaf, index);

    return (struct sherd_bytes){leaf->keys + start, start_of(leaf, index + 1) - start};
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

/* The index of the first key that is not below this one. */
static size_t place_in(const struct sherd_key_leaf *leaf, struct sherd_bytes key)
{
    size_t low = 0, high = leaf->count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (sherd_store_compare_keys(key_at(leaf, middle), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool is_at(const struct sherd_key_leaf *leaf, size_t index, struct sherd_bytes key)
{
    return index < leaf->count && sherd_store_compare_keys(key_at(leaf, index), key) == 0;
}

static void put_key(struct sherd_key_leaf *leaf, size_t index, struct sherd_bytes key)
{
    size_t start = start_of(leaf, index);

    memmove(leaf->keys + start + key.size, leaf->keys + start, start_of(leaf, leaf->count) - start);
    memcpy(leaf->keys + start, key.data, key.size);
    for (size_t i = ++leaf->count; i > index; i--)
        leaf->ends[LEAF_WORDS - i] = (uint16_t)(start_of(leaf, i - 1) + key.size);
    if (index == 0) leaf->first_size = (uint16_t)key.size;
}

static void cut_key(struct sherd_key_leaf *leaf, size_t index)
{
    size_t start = start_of(leaf, index), end = start_of(leaf, index + 1);

    memmove(leaf->keys + start, leaf->keys + end, start_of(leaf, leaf->count) - end);
    for (size_t i = index + 1; i < leaf->count; i++)
        leaf->ends[LEAF_WORDS - i] = (uint16_t)(start_of(leaf, i + 1) - (end - start));
    leaf->count--;
    leaf->first_size = (uint16_t)start_of(leaf, 1);
}

static void append_keys(struct sherd_key_leaf *to, const struct sherd_key_leaf *from, size_t first)
{
    for (size_t i = first; i < from->count; i++)
        put_key(to, to->count, key_at(from, i));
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
    leaf->count = 0;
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
    uint16_t kept = leaf->count / 2;

    if (!upper) return -ENOMEM;
    append_keys(upper, leaf, kept);
    leaf->count = kept;
    RB_INSERT(sherd_key_leaves, &t->leaves, upper);
    return 0;
}

static int add_first(struct sherd_key_tree *t, struct sherd_bytes key)
{
    struct sherd_key_leaf *leaf = new_leaf(t);

    if (!leaf) return -ENOMEM;
    put_key(leaf, 0, key);
    RB_INSERT(sherd_key_leaves, &t->leaves, leaf);
    t->count++;
    return 0;
}

int sherd_key_tree_add(struct sherd_key_tree *t, struct sherd_bytes key)
{
    if (t->count == 0) return add_first(t, key);
    for (;;) {
        struct sherd_key_leaf *leaf = leaf_for(t, key);
        size_t index = place_in(leaf, key);

        if (is_at(leaf, index, key)) return 0;
        if (used_bytes(leaf) + key.size + sizeof(uint16_t) <= LEAF_ROOM) {
            put_key(leaf, index, key);
            t->count++;
            return 0;
        }
        if (split(t, leaf) < 0) return -ENOMEM;
    }
}

static bool merge(struct sherd_key_tree *t, struct sherd_key_leaf *lower,
                  struct sherd_key_leaf *upper)
{
    if (!lower || !upper || used_bytes(lower) + used_bytes(upper) > MERGED_BYTES_MAX) return false;
    append_keys(lower, upper, 0);
    drop_leaf(t, upper);
    return true;
}

void sherd_key_tree_remove(struct sherd_key_tree *t, struct sherd_bytes key)
{
    struct sherd_key_leaf *leaf = leaf_for(t, key);

    if (!leaf) return;

    size_t index = place_in(leaf, key);

    if (!is_at(leaf, index, key)) return;
    cut_key(leaf, index);
    t->count--;
    if (leaf->count == 0)
        drop_leaf(t, leaf);
    else if (used_bytes(leaf) < MERGED_BYTES_MAX / 2 &&
             !merge(t, leaf, RB_NEXT(sherd_key_leaves, &t->leaves, leaf)))
        merge(t, RB_PREV(sherd_key_leaves, &t->leaves, leaf), leaf);
}

bool sherd_key_tree_seek(struct sherd_key_tree *t, struct sherd_bytes from, struct sherd_bytes *out)
{
    struct sherd_key_leaf *leaf = leaf_for(t, from);

    if (!leaf) return false;

    size_t index = place_in(leaf, from);

    if (index == leaf->count) {
        leaf = RB_NEXT(sherd_key_leaves, &t->leaves, leaf);
        index = 0;
    }
    if (leaf) *out = key_at(leaf, index);
    return leaf != NULL;
}

void sherd_key_tree_clear(struct sherd_key_tree *t)
{
    while (!RB_EMPTY(&t->leaves))
        drop_leaf(t, RB_ROOT(&t->leaves));
    t->count = 0;
}
