/* origin.h - namespaces that have an origin (docs/origins.md).
 *
 * Ordinary reads and writes use the origin by themselves; `origin` and `write` of struct sherd_ns
 * set it up. All functions return 0 or a negative errno. */
#ifndef SHERD_ORIGIN_H
#define SHERD_ORIGIN_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Replaces what is cached under the key by what the origin has, and waits like sherd_run(). A write
 * that is still on its way to the origin is kept. It needs the role writer. NOT_FOUND: the origin
 * has no value, and now the cache has none either. ORIGIN_FAILED. UNSUPPORTED: the namespace (0:
 * the client's) has no origin. -EINVAL: as sherd_submit(). */
SHERD_API int sherd_refresh(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                            enum sherd_outcome *outcome);

/* The same as an operation, like sherd_submit(). It sets `kind`, and uses `ns`, `key`, `timeout_ms`
 * and `done`. */
SHERD_API int sherd_refresh_submit(struct sherd_client *c, struct sherd_op *op);

/* Counts the keys whose newest write has not reached the origin. Only for administrators and
 * gateways. It waits, and has the outcomes of sherd_scan_keys(). */
SHERD_API int sherd_count_unwritten(struct sherd_client *c, uint32_t ns, uint64_t *count,
                                    enum sherd_outcome *outcome);

enum sherd_unwritten_state {
    SHERD_UNWRITTEN_WAITING, /* the servers are sending it, or wait for the origin to work */
    SHERD_UNWRITTEN_REFUSED, /* the origin does not take it; the servers try again now and then */
    SHERD_UNWRITTEN_LOST     /* too few shards are left, so it never reaches the origin */
};

/* A write that was acknowledged, and has not reached the origin. */
struct sherd_unwritten {
    struct sherd_bytes key;
    enum sherd_unwritten_state state;
    struct sherd_bytes reason;    /* of a refusal: a line of ASCII */
    struct sherd_version version; /* names this write for sherd_discard_unwritten() */
};

/* Hands out the writes that sherd_count_unwritten() counts, until `each` returns false. `each` may
 * use the client, and its argument is valid until it returns. */
SHERD_API int sherd_list_unwritten(struct sherd_client *c, uint32_t ns,
                                   bool (*each)(void *context, const struct sherd_unwritten *write),
                                   void *context, enum sherd_outcome *outcome);

/* Gives up a write, so that the key has the origin's value again. It waits. NOT_FOUND: the write
 * has reached the origin, or was given up. CONFLICT: a newer one has replaced it. */
SHERD_API int sherd_discard_unwritten(struct sherd_client *c, uint32_t ns,
                                      const struct sherd_unwritten *write,
                                      enum sherd_outcome *outcome);

#ifdef __cplusplus
}
#endif

#endif
