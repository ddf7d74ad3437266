/* books.h - the state that the ledger's entries add up to.
 *
 * Anyone may read the struct, but only entries change it. All accounts together always sum to zero.
 * Zeroed memory is the books of an empty ledger. The struct holds no pointers, so it may be copied.
 * It takes about 5 MiB, of which a small cluster touches little: get it from calloc().
 */
#ifndef SHERD_COORD_LEDGER_BOOKS_H
#define SHERD_COORD_LEDGER_BOOKS_H

#include "coord/ledger/entry.h"

enum {
    SHERD_BOOKS_CONTRACTS = 16, /* the newest of each tenant; the blocks have them all */
    SHERD_BOOKS_USERS_MAX = 1024,
    SHERD_BOOKS_COMMANDS = 65536, /* the newest ids that are remembered */
};

/* What is wrong with an entry, a block or a chain. X(name, words that follow "block 7") */
#define SHERD_LEDGER_FAULT_MAP(X)                                                        \
    X(SOUND, "is sound")                                                                 \
    X(MALFORMED, "was changed or cut short: it is not a well-formed block")              \
    X(CHANGED, "was changed: its signature does not match its contents")                 \
    X(MISSING, "is missing")                                                             \
    X(REORDERED, "is out of order")                                                      \
    X(REPEATED, "appears twice")                                                         \
    X(UNLINKED, "does not follow the block before it: one of them was replaced")         \
    X(UNAUTHORISED, "is signed by a key that the authority did not authorise")           \
    X(OTHER_AUTHORITY, "is signed by another authority than the expected one")           \
    X(NO_HEAD, "is missing, or the ledger was replaced: no block has the expected hash") \
    X(BACKDATED, "is older than the block before it")                                    \
    X(INVALID, "has an entry that breaks the rules of the books")                        \
    X(NO_TENANT, "names a tenant that does not exist")                                   \
    X(TAKEN, "repeats a tenant's name or a command, or takes another tenant's user")     \
    X(TOO_MANY, "exceeds a limit of the books")                                          \
    X(OVERFLOW, "makes an amount too large")                                             \
    X(UNCOVERED, "takes more from an escrow or from earnings than is there")             \
    X(BLOCK_FULL, "has no space for another entry")

enum sherd_ledger_fault {
#define X(name, words) SHERD_LEDGER_##name,
    SHERD_LEDGER_FAULT_MAP(X)
#undef X
};

const char *sherd_ledger_fault_name(enum sherd_ledger_fault fault); /* "MISSING" */
const char *sherd_ledger_fault_text(enum sherd_ledger_fault fault);

struct sherd_books_contract {
    uint32_t number;      /* from 1, for each tenant */
    uint32_t replaced_by; /* the number of its renewal; 0 while it is in force */
    uint64_t start_ms, end_ms;
    struct sherd_ledger_prices prices;
};

struct sherd_books_tenant {
    char name[SHERD_LEDGER_NAME_BYTES];
    uint64_t created_ms;
    int64_t balance, escrow, earnings;
    /* The sums of its transfers by reason, which stop at INT64_MAX. STORAGE is what it paid, and
     * EARN is all that its earnings received. */
    int64_t totals[SHERD_LEDGER_REASONS];
    struct sherd_ledger_use use;
    sherd_wide contributed_byte_ms;
    uint64_t carries[SHERD_LEDGER_CARRIES];
    uint32_t contract_count;
    struct sherd_books_contract contracts[SHERD_BOOKS_CONTRACTS]; /* [0] is in force */
};

struct sherd_books_node {
    uint16_t owner; /* a tenant, or 0 */
    bool may_sign;
    uint8_t key[SHERD_LEDGER_KEY_BYTES];
    uint32_t reading_count;
    struct sherd_ledger_reading readings[SHERD_NAMESPACES_MAX];
};

struct sherd_books {
    /* The chain. Only chain.h changes these. */
    uint64_t blocks; /* how many there are, and so the height of the next one */
    uint64_t cluster, time_ms;
    uint8_t head[SHERD_LEDGER_HASH_BYTES];     /* the newest block's hash */
    uint8_t authority[SHERD_LEDGER_KEY_BYTES]; /* the key that signed block 0 */

    struct sherd_ledger_terms terms;
    int64_t world, operator_balance;
    uint32_t tenant_count, user_count, namespace_count;
    uint64_t command_count;
    /* By id, from 1 to tenant_count. [0] has only the operator's use and remainders. */
    struct sherd_books_tenant tenants[SHERD_LEDGER_TENANTS_MAX + 1];
    struct sherd_ledger_name users[SHERD_BOOKS_USERS_MAX];
    struct sherd_ledger_assignment namespaces[SHERD_NAMESPACES_MAX]; /* those with a tenant */
    uint64_t commands[SHERD_BOOKS_COMMANDS];                         /* a ring */
    struct sherd_books_node nodes[SHERD_NODES_MAX];
};

/* Applies an entry at books->time_ms. A fault changes nothing. Writers use sherd_draft_add(). */
enum sherd_ledger_fault sherd_books_enter(struct sherd_books *books,
                                          const struct sherd_ledger_entry *entry);

/* These return a tenant's id, or 0. */
uint16_t sherd_books_find_tenant(const struct sherd_books *books, const char *name);
uint16_t sherd_books_tenant_of_user(const struct sherd_books *books, const char *user);
uint16_t sherd_books_tenant_of_namespace(const struct sherd_books *books, uint16_t ns);

bool sherd_books_has_command(const struct sherd_books *books, uint64_t id);
/* NULL if none was entered. */
const struct sherd_ledger_reading *sherd_books_reading(const struct sherd_books *books,
                                                       uint16_t node, uint16_t ns);
/* True for the authority's key, and for the key of an authorised node. */
bool sherd_books_may_sign(const struct sherd_books *books, const uint8_t *key);
/* True if all accounts sum to zero. */
bool sherd_books_are_balanced(const struct sherd_books *books);

#endif
