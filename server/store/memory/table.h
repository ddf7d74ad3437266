/* table.h - the keys of one partition: a hash table that stays sorted by (hash, key).
 *
 * Open addressing with linear probing; a key's home grows with its hash, and a run is kept in
 * order, so the whole table is in order and a walk over it is LIST's. There is no wrap-around: a
 * run at the end goes on into slack slots. Deleting shifts the run back, so there are no
 * markers. A rebuild brings the keys in order, so that all are one run until its end: what is far
 * from its home is searched for in leaps. To insert or delete there still moves the rest of the
 * run.
 *
 * A slot keeps the upper half of its key's hash; the rest follows from the key, and is only asked
 * for where two upper halves are equal.
 *
 * The table is at most fifteen sixteenths full and grows by an eighth, all at once. That
 * copies 10 bytes a key of one partition, a 256th of `default`, a 64th of another namespace: the
 * longest pause that the index causes, about a millisecond per 100 000 keys of the partition. */
#ifndef SHERD_SERVER_STORE_MEMORY_TABLE_H
#define SHERD_SERVER_STORE_MEMORY_TABLE_H

#include "coord/base/assert.h"
#include "server/store/memory/chain.h"

/* Packed: there is one for every key, and more. */
struct sherd_store_slot {
    uint32_t hash_upper;
    uint32_t chain_lower; /* the address of the key's cells; 0: the slot is empty */
    uint16_t chain_upper;
} __attribute__((packed, aligned(2)));

/* Linux gives a process no address beyond 48 bits unless it asks for one, or has pointers tagged.
 */
static inline bool sherd_store_slot_can_hold(const void *address)
{
    return (uint64_t)(uintptr_t)address >> 48 == 0;
}

static inline struct sherd_store_chain sherd_store_slot_chain(const struct sherd_store_slot *slot)
{
    uint64_t address = (uint64_t)slot->chain_upper << 32 | slot->chain_lower;

    return (struct sherd_store_chain){(void *)(uintptr_t)address};
}

static inline void sherd_store_slot_set_chain(struct sherd_store_slot *slot,
                                              struct sherd_store_chain chain)
{
    uint64_t address = (uintptr_t)chain.at;

    SHERD_ASSERT(sherd_store_slot_can_hold(chain.at));
    slot->chain_lower = (uint32_t)address;
    slot->chain_upper = (uint16_t)(address >> 32);
}

/* All zero is an empty table. */
struct sherd_store_table {
    struct sherd_store_slot *slots;
    uint64_t seed;     /* of the keys' hashes */
    uint32_t capacity; /* homes */
    uint32_t length;   /* slots: the capacity and the slack */
    uint32_t count;    /* keys */
};

/* Of the key of a slot in use. */
uint64_t sherd_store_table_hash(const struct sherd_store_table *t,
                                const struct sherd_store_slot *slot);

/* NULL: the key is not there. The slot stays valid until a key comes or goes. */
struct sherd_store_slot *sherd_store_table_find(const struct sherd_store_table *t, uint64_t hash,
                                                struct sherd_bytes key);

/* Have the processor fetch what a search for the key reads first, and then what that leads to:
 * hints, for keys that need not be there. */
void sherd_store_table_fetch_slot(const struct sherd_store_table *t, uint64_t hash);
void sherd_store_table_fetch_cell(const struct sherd_store_table *t, uint64_t hash);

/* Makes sure that one more key fits; all have one seed. 0, or -ENOMEM. */
int sherd_store_table_reserve(struct sherd_store_table *t, uint64_t seed);

/* After sherd_store_table_reserve, and only for a key that is not there. */
void sherd_store_table_insert(struct sherd_store_table *t, uint64_t hash,
                              struct sherd_store_chain chain);

/* Empties the slot; its chain is the caller's. Gives memory back when the table is nearly empty.
 */
void sherd_store_table_remove(struct sherd_store_table *t, struct sherd_store_slot *slot);

/* The first slot in use at `slot` or behind it, NULL: none. Begin with t->slots. */
struct sherd_store_slot *sherd_store_table_walk(const struct sherd_store_table *t,
                                                struct sherd_store_slot *slot);

/* The first slot in use whose key is after this one, which need not be there. NULL: none. */
struct sherd_store_slot *sherd_store_table_after(const struct sherd_store_table *t, uint64_t hash,
                                                 struct sherd_bytes key);

/* Frees the slots; all chains are the caller's. The table is empty then. */
void sherd_store_table_fini(struct sherd_store_table *t);

/* What the slots take, with the allocator's rounding. */
uint64_t sherd_store_table_bytes(const struct sherd_store_table *t);

#endif
