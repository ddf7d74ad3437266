/* entry.h - the entries of a block, and their encoding. docs/ledger.md describes the format.
 *
 * Only a TRANSFER moves money, and it takes from one account what it gives to another. The other
 * entries record who the tenants are, and what the transfers are for. Names end with a zero.
 */
#ifndef SHERD_COORD_LEDGER_ENTRY_H
#define SHERD_COORD_LEDGER_ENTRY_H

#include "coord/base/limits.h"
#include "coord/ledger/crypto.h"
#include "coord/ledger/price.h"

enum {
    SHERD_LEDGER_TENANTS_MAX = 256, /* their ids are 1 to this; 0 is the operator */
    SHERD_LEDGER_NAME_BYTES = 65,   /* of a tenant or a user, with the closing zero */
    SHERD_LEDGER_CARRIES = 8,
    SHERD_LEDGER_ENTRY_BYTES_MAX = 256, /* encoded */
};

enum sherd_ledger_account_kind {
    SHERD_LEDGER_WORLD,    /* where pay-ins come from, so it is negative */
    SHERD_LEDGER_OPERATOR, /* negative if it paid contributors more than it earned */
    SHERD_LEDGER_BALANCE,  /* of a tenant; negative in overdraft */
    SHERD_LEDGER_ESCROW,   /* of a tenant; never negative */
    SHERD_LEDGER_EARNINGS, /* of a tenant, until they are settled; never negative */
    SHERD_LEDGER_ACCOUNT_KINDS
};

struct sherd_ledger_account {
    uint8_t kind;
    uint16_t tenant; /* 0 for the world and the operator */
};

/* Why money moves. Each reason allows only the accounts that are named here. */
enum sherd_ledger_reason {
    SHERD_LEDGER_PAY_IN,  /* world -> balance */
    SHERD_LEDGER_READS,   /* balance -> operator */
    SHERD_LEDGER_WRITES,  /* balance -> operator */
    SHERD_LEDGER_STORAGE, /* balance or escrow -> operator or earnings */
    SHERD_LEDGER_HOLD,    /* balance -> the same tenant's escrow */
    SHERD_LEDGER_REFUND,  /* escrow -> the same tenant's balance */
    SHERD_LEDGER_EARN,    /* operator -> earnings */
    SHERD_LEDGER_SETTLE,  /* earnings -> the same tenant's balance */
    SHERD_LEDGER_REASONS
};

struct sherd_ledger_use {
    uint64_t reads, writes, deletes;
    sherd_wide byte_ms;     /* held without a TTL */
    sherd_wide ttl_byte_ms; /* held with a TTL */
};

/* Turns accounting on or off, and sets the cluster's prices. */
struct sherd_ledger_terms {
    bool is_on;
    struct sherd_ledger_prices prices;
};

/* Lets a node sign blocks, with this key instead of any earlier one. See sherd_block_certify(). */
struct sherd_ledger_signer {
    uint16_t node;
    uint8_t key[SHERD_LEDGER_KEY_BYTES];
    uint8_t certificate[SHERD_LEDGER_SIGNATURE_BYTES];
};

/* Says that the entries which follow carry out this command. */
struct sherd_ledger_command {
    uint64_t id;
    char user[SHERD_LEDGER_NAME_BYTES]; /* who gave it; empty on a cluster without keys */
};

/* TENANT creates a tenant, whose id must be the next one. USER gives the user `name` to a tenant,
 * or with tenant 0 takes it away. */
struct sherd_ledger_name {
    uint16_t tenant;
    char name[SHERD_LEDGER_NAME_BYTES];
};

/* Gives a tenant its next contract, which starts at the block's time. */
struct sherd_ledger_renewal {
    uint16_t tenant;
    struct sherd_ledger_prices prices;
};

/* NAMESPACE and OWNER give a namespace or a node to a tenant, or with tenant 0 to the operator.
 * DROP removes a namespace and its readings from the books, and uses only `id`. */
struct sherd_ledger_assignment {
    uint16_t id, tenant;
};

struct sherd_ledger_transfer {
    struct sherd_ledger_account from, to;
    uint8_t reason;
    int64_t amount; /* 1 to SHERD_CREDITS_MAX */
};

/* How far a node's meter of one namespace has been entered. It replaces the previous reading. With
 * the same `start`, no counter may go back. */
struct sherd_ledger_reading {
    uint16_t node, ns;
    uint64_t start;
    struct sherd_ledger_use counters; /* in the meter's own units, since `start` */
    uint64_t bytes;                   /* held now */
    sherd_wide future_byte_ms;        /* still to come for the shards with a TTL */
};

/* Adds to a tenant's totals, and replaces its remainders. Tenant 0 is the operator. */
struct sherd_ledger_usage {
    uint16_t tenant;
    struct sherd_ledger_use use;
    sherd_wide contributed_byte_ms;         /* credited for what its nodes held */
    uint64_t carries[SHERD_LEDGER_CARRIES]; /* the accountant decides what each is for */
};

enum sherd_ledger_entry_kind {
    SHERD_ENTRY_TERMS = 1,
    SHERD_ENTRY_SIGNER,
    SHERD_ENTRY_COMMAND,
    SHERD_ENTRY_TENANT,
    SHERD_ENTRY_CONTRACT,
    SHERD_ENTRY_USER,
    SHERD_ENTRY_NAMESPACE,
    SHERD_ENTRY_DROP,
    SHERD_ENTRY_OWNER,
    SHERD_ENTRY_TRANSFER,
    SHERD_ENTRY_READING,
    SHERD_ENTRY_USE,
    SHERD_ENTRY_KINDS_END
};

struct sherd_ledger_entry {
    uint8_t kind;
    union {
        struct sherd_ledger_terms terms;
        struct sherd_ledger_signer signer;
        struct sherd_ledger_command command;
        struct sherd_ledger_name tenant, user;
        struct sherd_ledger_renewal contract;
        struct sherd_ledger_assignment ns, drop, owner;
        struct sherd_ledger_transfer transfer;
        struct sherd_ledger_reading reading;
        struct sherd_ledger_usage use;
        uint8_t fields[sizeof(struct sherd_ledger_usage)]; /* any of these, for its layout */
    };
};

struct sherd_bytes_reader;
struct sherd_layout;

/* `at` has space for SHERD_LEDGER_ENTRY_BYTES_MAX. Returns where the next entry goes. */
uint8_t *sherd_ledger_entry_put(uint8_t *at, const struct sherd_ledger_entry *entry);
/* False at the end of `in`, and at a malformed entry, which also breaks the reader. */
bool sherd_ledger_entry_take(struct sherd_bytes_reader *in, struct sherd_ledger_entry *entry);

/* The name and the fields of a kind (layout.h), or NULL if there is no such kind. */
const struct sherd_layout *sherd_ledger_entry_layout(uint8_t kind);

/* Words for statements, such as "escrow" and "pay_in". */
const char *sherd_ledger_account_name(uint8_t kind);
const char *sherd_ledger_reason_name(uint8_t reason);

#endif
