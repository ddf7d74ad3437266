/* origin.h - the bodies of an ORIGIN request and of its RESULT (docs/formats.md).
 *
 * What needs the origin of a namespace is carried out by the key's agent: the first voter of its
 * partition that the client reaches. Any node gives a correct result, but only the requests that
 * meet at one node share a fetch. The request's key is the nodes' name for it (sherd_key_in()).
 *
 *   FETCH     makes sure that the cache has the origin's value. After OK the client reads again
 *   REFRESH   replaces what is cached by what the origin has, or drops it if the origin has nothing
 *   WRITE     carries out a caller's write, in the origin and in the cache, at most once
 *
 * The outcomes of a RESULT, beside those that the write has in any namespace:
 *
 *   NOT_FOUND        FETCH, REFRESH: the origin has no such key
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

#include "coord/wire/wire.h"

/* The reserved keys that begin with the first are the agents' own, and are never evicted. The
 * second is followed by a caller's key whose newest write the origin lacks. */
#define SHERD_ORIGIN_RECORDS "\001origin/"
#define SHERD_ORIGIN_JOURNAL SHERD_ORIGIN_RECORDS "j"

/* The numbers are wire format. */
enum sherd_origin_operation { SHERD_ORIGIN_FETCH, SHERD_ORIGIN_REFRESH, SHERD_ORIGIN_WRITE };

struct sherd_origin_request {
    uint8_t operation;
    uint32_t timeout_ms; /* the node answers about so long after its arrival, at the latest */

    /* Only of a WRITE: the members of struct sherd_op. */
    uint8_t kind; /* a public enum sherd_op_kind that writes */
    bool use_expect;
    struct sherd_ballot expect;
    int64_t delta;
    uint64_t ttl_ms, expires_ms;
    struct sherd_bytes attributes, value;
    /* Of a SET, CAS or REPLACE whose value the client has uploaded in chunks; else zero. */
    uint64_t large, uploader;
    uint32_t large_size;
};

struct sherd_origin_result {
    enum sherd_outcome outcome;
    /* After OK to a FETCH or REFRESH: the cache has no space for the value, so it is here, with a
     * version that was never stored. */
    bool is_uncached;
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

/* The encoders write exactly as many bytes as the `_bytes` functions say. The decoders return 0 or
 * -EBADMSG, and their results borrow from the body. */
size_t sherd_origin_request_bytes(const struct sherd_origin_request *r);
void sherd_origin_request_encode(const struct sherd_origin_request *r, uint8_t *out);
int sherd_origin_request_decode(struct sherd_bytes body, struct sherd_origin_request *out);

size_t sherd_origin_result_bytes(const struct sherd_origin_result *r);
void sherd_origin_result_encode(const struct sherd_origin_result *r, uint8_t *out);
int sherd_origin_result_decode(struct sherd_bytes body, struct sherd_origin_result *out);

#endif
