/* backend.h - one blocking interface to every kind of origin.
 *
 * A back end belongs to one thread at a time, and keeps its connection between calls. It connects
 * on first use and again after a failure. A key never leads outside the origin's path or host, and
 * two keys never share a name there. An origin cannot hold a key for which it has no name: a get
 * finds it absent, a delete succeeds, and a put is refused. */
#ifndef SHERD_SERVER_ORIGIN_BACKEND_BACKEND_H
#define SHERD_SERVER_ORIGIN_BACKEND_BACKEND_H

#include <sherd/base.h>

#include "client/base/conf.h"

enum { SHERD_BACKEND_REASON_SIZE = 256, SHERD_BACKEND_TYPE_SIZE = 256 };

enum sherd_backend_status {
    SHERD_BACKEND_OK,
    SHERD_BACKEND_ABSENT,  /* only of a get */
    SHERD_BACKEND_REFUSED, /* the origin works, but does not take this key or value */
    SHERD_BACKEND_FAILED,
    SHERD_BACKEND_TIMEOUT,
    SHERD_BACKEND_STOPPED, /* the sink or the source gave up */
};

struct sherd_backend_result {
    enum sherd_backend_status status;
    bool is_uncertain; /* a put or delete did not end OK, but may take effect all the same */
    char reason[SHERD_BACKEND_REASON_SIZE]; /* unless OK or ABSENT; it holds no secret */
};

/* What an origin says of a value. All zero: nothing. */
struct sherd_backend_labels {
    bool is_uncacheable;
    uint64_t size;     /* about */
    uint64_t fresh_ms; /* how long it may be cached; 0: there is no limit */
    char media_type[SHERD_BACKEND_TYPE_SIZE];
};

/* Receives a value in pieces, in order, and returns false to give up. An empty value has no pieces.
 * The pieces are a whole value only if the get ends OK. */
struct sherd_backend_sink {
    bool (*write)(void *context, struct sherd_bytes piece);
    void *context;
    struct sherd_backend_labels *labels; /* set before the first piece, if the origin has any */
};

/* Supplies a value of `size` bytes, once and in order. `read` fills the whole buffer, or returns
 * false to give up; the origin then keeps its old value. */
struct sherd_backend_source {
    uint64_t size;
    bool (*read)(void *context, void *buffer, size_t size);
    void *context;
};

struct sherd_backend;

/* Checks the URL, and whether this server may use it, and reads its credentials. It does not
 * connect. Returns NULL with one line in `reason`. Nothing is borrowed. Any thread. */
struct sherd_backend *sherd_backend_open(const char *url, const struct sherd_conf *conf,
                                         char reason[SHERD_BACKEND_REASON_SIZE]);

/* NULL is allowed. */
void sherd_backend_close(struct sherd_backend *backend);

/* The real path of a file:// origin, or nullptr for any other. */
const char *sherd_backend_folder(const struct sherd_backend *backend);

/* Whether a put of `size` bytes under `key` can succeed, as far as is known without asking the
 * origin: OK or REFUSED. Write-behind asks before it acknowledges a write. */
struct sherd_backend_result sherd_backend_check(const struct sherd_backend *backend,
                                                struct sherd_bytes key, uint64_t size);

/* `key` is the user's, without the namespace's prefix. `deadline_us` is a time of
 * sherd_clock_now_us(), and covers the whole call. Deleting what is absent is OK. */
struct sherd_backend_result sherd_backend_get(struct sherd_backend *backend, struct sherd_bytes key,
                                              struct sherd_backend_sink sink, uint64_t deadline_us);
struct sherd_backend_result sherd_backend_put(struct sherd_backend *backend, struct sherd_bytes key,
                                              struct sherd_backend_source source,
                                              uint64_t deadline_us);
struct sherd_backend_result sherd_backend_delete(struct sherd_backend *backend,
                                                 struct sherd_bytes key, uint64_t deadline_us);

#endif
