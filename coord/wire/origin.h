/* origin.h - the bodies of an ORIGIN request and of its RESULT (docs/formats.md).
 *
 * What needs the origin of a namespace is carried out by the key's agent: the first voter of its
 * partition that the client reaches. Any node gives a correct result, but only the requests that
 * meet at one node share a fetch. The request's key is the nodes' name for it (sherd_key_in()).
 *
 *   FETCH     makes sure that the cache has the origin's value. After OK the client reads again
 *   REFRESH   replaces what is cached by what the origin has, or drops it if the origin has nothing
 *   HOLD      a FETCH for a write that depends on the value: it caches even an uncacheable one,
 *             for a moment
 *   DISCARD   gives up the journal entry whose version is `expect`, and the cached value
 *   WRITE     carries out a caller's write, in the origin and in the cache, at most once
 *   CONFIRM   says that a WRITE of this session is still wanted, and gets its result
 *
 * A WRITE that was held up may be older than what another agent has written meanwhile. So the agent
 * takes the key's lock, answers with `needs_confirmation`, and goes on only after a CONFIRM. Any
 * write that begins after that CONFIRM was sent must wait for the lock.
 *
 * The outcomes of a RESULT, beside those that the write has in any namespace:
 *
 *   NOT_FOUND        FETCH, REFRESH, HOLD: the origin has no such key. DISCARD: there is no entry
 *   ORIGIN_FAILED    the origin is down, too slow or gave an error; `value` says which. Nothing
 *                    changed
 *   UNCERTAIN        a write that may or may not take effect; it must not be sent again.
 *                    If the origin is the cause, `value` says so
 *   NO_QUORUM        nothing changed. Another node may be asked
 *   NO_NAMESPACE     this node's map has no such namespace with an origin, perhaps not yet
 *
 * A sender without the right gets a NACK with SHERD_REASON_DENIED instead. */
#ifndef SHERD_COORD_WIRE_ORIGIN_H
#define SHERD_COORD_WIRE_ORIGIN_H

#include <string.h>

#include "coord/base/bytes.h"
#include "coord/wire/wire.h"

/* The reserved keys that begin with the first are the agents' own, and are never evicted. The
 * second is followed by a caller's key whose newest write the origin lacks. If the origin has
 * refused that write, the third has the entry's version as a ballot, and then the reason. */
#define SHERD_ORIGIN_RECORDS "\001origin/"
#define SHERD_ORIGIN_JOURNAL SHERD_ORIGIN_RECORDS "j"
#define SHERD_ORIGIN_REFUSAL SHERD_ORIGIN_RECORDS "lr" /* a claim, like the locks */

/* The numbers are wire format. */
enum sherd_origin_operation {
    SHERD_ORIGIN_FETCH,
    SHERD_ORIGIN_REFRESH,
    SHERD_ORIGIN_WRITE,
    SHERD_ORIGIN_HOLD,
    SHERD_ORIGIN_DISCARD,
    SHERD_ORIGIN_CONFIRM,
};

enum { SHERD_ORIGIN_REFUSAL_BYTES_MAX = 512 };
enum { SHERD_ORIGIN_BYTES_A_MS = 4096 }; /* the slowest that a large value may go to an origin */

struct sherd_origin_refusal {
    struct sherd_ballot version; /* of the journal entry */
    struct sherd_bytes reason;
};

struct sherd_origin_request {
    uint8_t operation;
    uint32_t timeout_ms; /* the node answers about so long after its arrival, at the latest */

    /* Only of a WRITE or DISCARD: the cluster's time, and the members of struct sherd_op. */
    uint64_t sent_ms;
    uint8_t kind; /* a public enum sherd_op_kind that writes */
    bool use_expect;
    struct sherd_ballot expect;
    int64_t delta;
    uint64_t ttl_ms, expires_ms;
    struct sherd_bytes attributes, value;
    /* Of a SET, CAS or REPLACE whose value the client has uploaded in chunks; else zero. */
    uint64_t large, uploader, large_size;
    uint64_t before_ms; /* the chunks are protected until then */
};

struct sherd_origin_result {
    enum sherd_outcome outcome;
    /* After OK to a FETCH or REFRESH: the value is uncacheable or the cache has no space for it, so
     * it is here, with a version that was never stored. */
    bool is_uncached;
    bool needs_confirmation; /* of a WRITE, with NO_QUORUM: it waits for a CONFIRM */
    /* Of a WRITE: the results of struct sherd_op. */
    struct sherd_ballot version;
    uint64_t expires_ms;
    int64_t number;
    uint8_t shards_held, shards_total;
    struct sherd_bytes attributes, value;
};

/* Whether the body of a request, which need not be well-formed, may change what is cached. */
static inline bool sherd_origin_body_is_write(struct sherd_bytes body)
{
    return body.size > 0 && *(const uint8_t *)body.data != SHERD_ORIGIN_FETCH;
}

/* Whether a key, as nodes know it, is one of the agents' records. */
bool sherd_origin_is_record(struct sherd_bytes key);
bool sherd_origin_is_journal_entry(struct sherd_bytes key);

/* The reserved key of a caller's key with one of these prefixes. It borrows from `buffer`. */
static inline struct sherd_bytes sherd_origin_record_key(const char *prefix, struct sherd_bytes key,
                                                         uint8_t *buffer)
{
    uint8_t *end = sherd_bytes_put(buffer, (struct sherd_bytes){prefix, strlen(prefix)});

    return (struct sherd_bytes){buffer, (size_t)(sherd_bytes_put(end, key) - buffer)};
}

/* The encoder returns the size, and cuts a long reason short. The decoder returns 0 or -EBADMSG. */
size_t sherd_origin_refusal_encode(const struct sherd_origin_refusal *r,
                                   uint8_t out[static SHERD_ORIGIN_REFUSAL_BYTES_MAX]);
int sherd_origin_refusal_decode(struct sherd_bytes record, struct sherd_origin_refusal *out);

/* The encoders write exactly as many bytes as the `_bytes` functions say. The decoders return 0 or
 * -EBADMSG, and their results borrow from the body. */
size_t sherd_origin_request_bytes(const struct sherd_origin_request *r);
void sherd_origin_request_encode(const struct sherd_origin_request *r, uint8_t *out);
int sherd_origin_request_decode(struct sherd_bytes body, struct sherd_origin_request *out);

size_t sherd_origin_result_bytes(const struct sherd_origin_result *r);
void sherd_origin_result_encode(const struct sherd_origin_result *r, uint8_t *out);
int sherd_origin_result_decode(struct sherd_bytes body, struct sherd_origin_result *out);

#endif
