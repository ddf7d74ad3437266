/* account.h - the bodies of an ACCOUNT request and of its RESULT (docs/formats.md).
 *
 * The request goes to the keeper, which hands it to the accountant. A command is answered once its
 * block is stored in the ledger. Commands with the same id take effect once, so a sender repeats a
 * request until it gets an outcome other than TIMEOUT, NO_QUORUM or UNCERTAIN.
 *
 * A RESULT is one byte with the outcome, and then its content. After OK the content is a JSON
 * object (docs/accounting.md), except for BLOCKS and PRICES. Otherwise it is a sentence that says
 * why.
 *
 *   BAD_ARGUMENT   the request is malformed, or beyond a limit
 *   NOT_FOUND      there is no such tenant, namespace or node, or no ledger
 *   CONFLICT       accounting is off, or the command contradicts the books
 *   DENIED         the sender may not do this
 *   LOST           the stored ledger is damaged
 *   TIMEOUT        the accountant is busy, or still reads the ledger
 *   NO_QUORUM      the ledger cannot be read or written at present
 *   UNCERTAIN      the command may have taken effect */
#ifndef SHERD_COORD_WIRE_ACCOUNT_H
#define SHERD_COORD_WIRE_ACCOUNT_H

#include <sherd/base.h>

#include "coord/base/limits.h"

/* The namespace that holds the ledger. It exists once accounting has been turned on. */
#define SHERD_LEDGER_NAMESPACE "sherd.ledger"

#define SHERD_ACCOUNT_NO_PRICE UINT64_MAX /* the request does not give this price */

enum { SHERD_ACCOUNT_TEXT_BYTES_MAX = 8192 }; /* of each text in a request */

/* The numbers are wire format. Each line names the members that count, and then the content. */
enum sherd_account_action {
    /* Questions. */
    SHERD_ACCOUNT_STATE,     /* -> the state */
    SHERD_ACCOUNT_TENANTS,   /* tenant -> it; without one {"tenants": [...]}, as far as visible */
    SHERD_ACCOUNT_STATEMENT, /* tenant, height, limit -> its transfers, the newest first */
    /* height, limit -> blocks from that height on, each as a u32 size and its bytes. They are the
     * stored bytes, unchecked. There may be fewer than `limit`, but none only at the end. */
    SHERD_ACCOUNT_BLOCKS,
    /* tenant, or one name in namespaces -> the prices of that tenant, of the one that pays for that
     * namespace, or else of the cluster: u16 tenant (0: the cluster), u64 mib_hour, read, write. */
    SHERD_ACCOUNT_PRICES,
    /* Commands. */
    SHERD_ACCOUNT_ON,     /* prices -> the state */
    SHERD_ACCOUNT_OFF,    /* -> the state */
    SHERD_ACCOUNT_CREATE, /* tenant, prices, lists -> the tenant */
    SHERD_ACCOUNT_SET,    /* tenant, lists -> the tenant */
    SHERD_ACCOUNT_RENEW,  /* tenant, prices -> the tenant */
    SHERD_ACCOUNT_CREDIT, /* tenant, amount, reference -> the tenant */
    SHERD_ACCOUNT_SETTLE, /* tenant, or none for all -> {"tenants": [...]} */
    /* -> the state. The ledger's namespace exists, and the accountant leaves it alone until the
     * next command. CONFLICT: the cluster has a ledger. */
    SHERD_ACCOUNT_BEGIN_RESTORE,
    /* namespaces, as "NAME=NUMBER" by the ledger's numbers -> the state. The accountant continues
     * the ledger that is in its namespace now. */
    SHERD_ACCOUNT_END_RESTORE,
    SHERD_ACCOUNT_ACTIONS,
};

/* The lists of a tenant that a request replaces. */
enum sherd_account_list {
    SHERD_ACCOUNT_USERS = 1,
    SHERD_ACCOUNT_NAMESPACES = 2,
    SHERD_ACCOUNT_NODES = 4,
};

struct sherd_account_request {
    uint8_t action; /* enum sherd_account_action */
    uint8_t lists;  /* enum sherd_account_list, or-ed */
    uint64_t id;    /* of a command: random, and not 0 */
    uint64_t price_mib_hour, price_read, price_write;
    uint64_t amount;
    uint64_t height; /* STATEMENT: only blocks below it count; 0: all */
    uint32_t limit;  /* 0: the accountant chooses */
    bool nodes[SHERD_NODES_MAX];
    /* Texts without a closing zero. An empty one is none. */
    struct sherd_bytes tenant;
    struct sherd_bytes users, namespaces; /* names with commas, and perhaps spaces, between them */
    struct sherd_bytes reference;         /* a tenant's payments with the same one count once */
};

struct sherd_account_answer {
    enum sherd_outcome outcome;
    struct sherd_bytes content;
};

static inline bool sherd_account_is_command(uint8_t action) { return action >= SHERD_ACCOUNT_ON; }

/* The encoders write exactly as many bytes as the `_bytes` functions say. The caller keeps the
 * texts within their limit. The decoders return 0 or -EBADMSG, and borrow from the body. */
size_t sherd_account_request_bytes(const struct sherd_account_request *r);
void sherd_account_request_encode(const struct sherd_account_request *r, uint8_t *out);
int sherd_account_request_decode(struct sherd_bytes body, struct sherd_account_request *out);

size_t sherd_account_answer_bytes(const struct sherd_account_answer *a);
void sherd_account_answer_encode(const struct sherd_account_answer *a, uint8_t *out);
int sherd_account_answer_decode(struct sherd_bytes body, struct sherd_account_answer *out);

#endif
