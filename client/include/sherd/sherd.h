/* sherd.h - client API of sherd, an erasure-coded storage cluster and cache.
 *
 * Threads: a client belongs to one thread at a time; open one per thread. It has no signal
 *          handlers, no output, and no hidden threads but ZeroMQ's and one for each host name
 *          while that is looked up, which may outlast sherd_close(). Caller-driven: operations move
 *          only inside sherd_poll() and the synchronous calls. A signal may make sherd_poll()
 *          return early, but no other call.
 * Forks:   in a child, calls that would poll the parent's client return -EPERM, and sherd_close()
 *          does nothing. The child may open its own, safely only if no other thread was in the
 *          library at the fork, and no host name was being looked up.
 * Costs:   4 descriptors, and one for each node and for the keeper if it is used: 64 clients of six
 *          nodes fit into the usual limit of 1024. The clients of a process share ZeroMQ contexts,
 *          at most one for each processor and 8 in all. Each takes 5 descriptors and two threads
 *          (sherd_open() briefly starts four, to see that it can). Keep descriptors 0 to 2 open:
 *          else ZeroMQ may get one, and the program's output with it.
 *          To look a name up takes a thread, 2 descriptors, and the resolver's, for that time.
 * Memory:  struct sherd_bytes borrows; struct sherd_value owns (sherd_value_fini). The library
 *          leaves the malloc settings of the process alone.
 * Values:  up to SHERD_VALUE_MAX at once; up to SHERD_LARGE_MAX by sherd_put_* and sherd_get_*.
 * Time:    milliseconds, in names that end in _ms. No call blocks longer than its deadline, but for
 *          the time to clean up, where its comment says so.
 *          Expiry goes by the cluster's time (sherd_now_ms); this machine's wall clock is not used.
 *          If the servers' clocks step by more than a minute, writes, uploads and commits that are
 *          under way may end with CLOCK.
 * Errors:  functions return 0, or a negative errno when this process is at fault or lacks something
 *          (-EINVAL, -ENOMEM, ...). What became of an operation is an enum sherd_outcome.
 * Promise: per key linearizable. UNCERTAIN means that a write may still take effect, at most once;
 *          every other outcome than OK and UNCERTAIN means that it never will. */
#ifndef SHERD_H
#define SHERD_H

#include <sherd/base.h>
#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SHERD_KEY_MAX   1024 /* bytes; the first one is not zero */
#define SHERD_VALUE_MAX (4u << 20)
#define SHERD_LARGE_MAX (UINT64_C(1) << 40)

#define SHERD_ATTRIBUTES_MAX 8192 /* bytes; see sherd/attributes.h */

enum { SHERD_NS_MAX = 128, SHERD_NS_NAME_SIZE = 32 }; /* of namespaces; with the closing zero */

/* Added to the number of a namespace, or to 0, it names that namespace's reserved key space, in
 * which gateways keep their own records. Only gateways and administrators may use it. Its keys may
 * have any bytes, and no ordinary operation, scan or watch sees them. */
#define SHERD_NS_RESERVED      (1u << 24)
#define SHERD_RESERVED_KEY_MAX 1056

struct sherd_client; /* opaque */

/* Identity of a value: the attempt that first proposed it. All zero: no value. */
struct sherd_version {
    uint64_t clock, client;
    uint32_t epoch;
};

enum { SHERD_VERSION_TEXT_SIZE = 48 };
/* "epoch-clock-client" in hex, for users to hand back; parse: 0 or -EINVAL. */
SHERD_API void sherd_version_format(struct sherd_version v, char out[SHERD_VERSION_TEXT_SIZE]);
SHERD_API int sherd_version_parse(const char *text, struct sherd_version *out);

struct sherd_options {
    const char *conf;      /* configuration file with the seed nodes; NULL: `seeds` */
    const char *seeds;     /* comma-separated endpoints, "tcp://127.0.0.1:7400,..." */
    const char *ns;        /* the namespace that all keys are in; NULL: "default" */
    uint32_t timeout_ms;   /* default deadline of operations; 0: 5000 */
    uint32_t straggler_ms; /* a write waits this long for slow nodes; 0: as `conf` says, or 200.
                              Where operations take longer, as long as they do, up to a second */
    /* The credential file, for a cluster with keys (docs/security.md). NULL: the one that the
     * environment variable SHERD_CREDENTIAL names, or else `conf`. Its seeds serve if neither
     * `conf` nor `seeds` is given. */
    const char *credential;
};

/* Opens a client; does not wait for any server. On success *out is the caller's, for sherd_close.
 * On failure *out is NULL, and `error` (may be NULL) has one line for a human.
 * -ENOENT, -EINVAL, -ENOMEM; -EACCES: the credential cannot be read, or everybody may read it;
 * -EMFILE, -EAGAIN: too few descriptors, or threads, are to be had (if
 * others take the last ones during this call, libzmq aborts the process). Whether there is such a
 * namespace, operations will tell: NO_NAMESPACE. `conf` is read with libconfuse, which has one
 * lexer for the process: a program that may be parsing with it meanwhile must use `seeds`.
 * Open anew if all nodes have moved at once, or the cluster was made anew. */
SHERD_API int sherd_open(const struct sherd_options *options, struct sherd_client **out,
                         char *error, size_t error_size);

/* Sends what must still be sent (COMMITs of finished writes and, if nothing is under way, large
 * shards that a straggler had no room for yet; at most 400 ms), then closes. Operations in flight
 * are abandoned: their outcome stays unknown, `done` is not called; they must be there until this
 * returns. NULL is allowed. */
SHERD_API void sherd_close(struct sherd_client *c);

/* After DENIED or INCOMPATIBLE: why servers refuse this client as a whole, as one line for a human,
 * which is valid until the client is next used. NULL if none does; after DENIED, the user then
 * lacks the right to that request, or was revoked a moment ago. A refused client keeps trying, and
 * works again within about a second of being accepted. */
SHERD_API const char *sherd_refusal_text(const struct sherd_client *c);

enum sherd_op_kind {
    SHERD_OP_GET,
    SHERD_OP_LOOK,    /* version, size, expiry; no bytes */
    SHERD_OP_EXPLAIN, /* as LOOK, and who holds what: `slots` */
    SHERD_OP_SET,
    SHERD_OP_DELETE,    /* OK, whether or not there was a value. FULL where full nodes lack the key:
                           to empty a full store use REMOVE */
    SHERD_OP_CAS,       /* set if the version is `expect` (zero: if there is no value). CONFLICT:
                           there is another version, NOT_FOUND: there is none */
    SHERD_OP_ADD,       /* set if there is no value */
    SHERD_OP_REPLACE,   /* set if there is a value */
    SHERD_OP_INCREMENT, /* the value is a decimal int64; adds `delta`; no value counts as 0.
                           Those that wait for one key in this client share a write. All but the
                           last get a version that was never stored, which no condition matches */
    SHERD_OP_APPEND,    /* adds bytes at the end, up to SHERD_VALUE_MAX; no value: empty */
    SHERD_OP_REMOVE,    /* delete if there is a value (and, with use_expect, of version `expect`):
                           NOT_FOUND, CONFLICT otherwise */
    SHERD_OP_TOUCH,     /* gives a value of any size a new expiry and version; conditions and
                           outcomes as of REMOVE */
    SHERD_OP_PREPEND,   /* as APPEND, but at the beginning */
    SHERD_OP_TAKE,      /* REMOVE, and `result` has the value that was deleted, with its version.
                           TOO_BIG: it is above SHERD_VALUE_MAX, and stays */
};

enum sherd_slot_state {
    SHERD_SLOT_VACANT,   /* no node holds this slot now */
    SHERD_SLOT_SILENT,   /* its node did not answer */
    SHERD_SLOT_MISSING,  /* answered, lacks this version */
    SHERD_SLOT_BROKEN,   /* has the version, its shard is broken */
    SHERD_SLOT_PREPARED, /* has it, not known there to be committed */
    SHERD_SLOT_HELD,
    SHERD_SLOT_SHED, /* has it, and let its parity shard go: the cache has little room */
};

/* Where a node keeps a shard. */
enum sherd_level {
    SHERD_LEVEL_NONE,
    SHERD_LEVEL_DISK,
    SHERD_LEVEL_MEMORY,
    SHERD_LEVEL_BOTH, /* it is hot: on disk, with a copy in memory */
};

struct sherd_slot_info {
    uint16_t node;
    uint8_t slot;
    uint8_t state; /* enum sherd_slot_state */
    bool learner;
    uint8_t level; /* enum sherd_level; see sherd/where.h */
};

struct sherd_value {
    void *data; /* malloc'ed; NULL when there are no bytes */
    size_t size;
    struct sherd_version version;
    uint64_t expires_ms;           /* by sherd_now_ms(); 0: never */
    struct sherd_bytes attributes; /* a separate allocation; see sherd/attributes.h */
};

/* How far garbage collection had come when a read found no trace of its key. The members are the
 * library's; see sherd_stayed_absent() in sherd/async.h. */
struct sherd_absence {
    uint64_t fence;
    uint32_t epoch;
};

/* Whether a GET may be answered by the client's near cache (sherd/near.h), if it has one. */
enum sherd_near_use {
    SHERD_NEAR_DEFAULT, /* yes, unless the cache is `on_request` */
    SHERD_NEAR_ALLOW,
    SHERD_NEAR_BYPASS, /* the read is linearizable */
};

/* How a GET was answered. */
enum sherd_read_source {
    SHERD_READ_REMOTE_HIT, /* the cluster had the value */
    SHERD_READ_LOCAL_HIT,  /* the near cache had it */
    SHERD_READ_MISS,       /* neither had it, or the read failed */
    SHERD_READ_SKIP,       /* it bypassed the near cache, or the value is too large for one */
    SHERD_READ_SOURCES,
};

/* One operation. The caller owns it and keeps it (and key, value) unchanged until `done` is called
 * from inside sherd_poll(); then it may be freed or submitted again. Zero it before first use. */
struct sherd_op {
    enum sherd_op_kind kind;
    uint32_t ns; /* the namespace that the key is in, by sherd_ns_find(); 0: the client's */
    struct sherd_bytes key, value;
    struct sherd_version expect;
    bool use_expect;
    bool ack_quorum;    /* SET: do not wait for the slowest nodes. Until they have the value, it
 survives fewer losses (docs/guarantees.md) */
    bool tell_deletion; /* GET, LOOK: after NOT_FOUND or LOST, result.version is that of the
                           deletion, or of the marker of the loss */
    /* SET: of several such that wait for one key in this client, one behind the other, only the
     * last need be sent. The others end when and as it does, also by its deadline, but with no
     * version or shards: they were overwritten at once. Readers cannot tell; watchers are not told
     * of them. */
    bool coalesce;
    /* In a namespace with an origin: a key that is not cached counts as having no value. Such a
     * write is UNSUPPORTED if the namespace's writes go to the origin. */
    bool skip_origin;
    /* ADD: the key most likely has no value. That saves a round trip if it is so, and otherwise costs
     * one, and a write on each node. */
    bool is_likely_new;
    uint8_t near_use; /* GET: enum sherd_near_use */
    int64_t delta;
    uint64_t ttl_ms; /* writes: 0: as the namespace or else default_ttl says; INCREMENT,
                        APPEND, PREPEND: as before. UINT64_MAX: never expires */
    /* Writes: if not 0, the expiry by sherd_now_ms(), in place of ttl_ms. UINT64_MAX: never. If it
     * has passed, the write deletes the value. */
    uint64_t expires_ms;
    /* Stored with the value. INCREMENT, APPEND, PREPEND and TOUCH keep those of a value that is
     * there. GET and TAKE return them in `result`, a GET also when it ends with TOO_BIG. */
    struct sherd_bytes attributes;
    /* 0: the client's default. What has spent more than half of it waiting for a full link, so that
     * the rest will not do, is not begun: TIMEOUT then comes early. */
    uint32_t timeout_ms;
    void (*done)(struct sherd_op *op); /* may submit again; must not close the client. What polls or
                                          waits may not be called: -EDEADLK, nothing was done */
    void *context;                     /* the caller's */
    void *internal_shards;             /* the library's; leave it NULL */
    uint64_t internal_before_ms;       /* the library's; leave it 0 */

    /* Results, valid in `done` and after. */
    enum sherd_outcome outcome;
    struct sherd_value
        result;          /* GET: the bytes; INCREMENT: the new number's text; version for all */
    uint64_t size;       /* LOOK, EXPLAIN: bytes of the value; GET that ends with TOO_BIG: too */
    uint64_t large;      /* not 0: the value is in chunks: sherd_get_begin() */
    uint64_t uploader;   /* with `large`: the client that wrote the chunks */
    int64_t number;      /* INCREMENT: the new value */
    uint8_t shards_held; /* writes: how many nodes are known to hold their shard */
    uint8_t shards_total;
    bool degraded;   /* GET, LOOK that found a value: a node of its key was out, late or learning */
    bool fetched;    /* GET, LOOK: the key was not cached, and the origin was asked */
    bool compressed; /* EXPLAIN: as the next five */
    uint8_t k, slot_count;
    uint8_t
        value_k; /* shards that decode the value: fewer than k if nodes were away for its write */
    uint16_t partition;
    struct sherd_slot_info slots[32];
    struct sherd_absence absence; /* GET, LOOK with `tell_deletion` that found no version */
    uint8_t source;               /* GET: enum sherd_read_source */

    void *internal; /* the engine's */
};

/* Queues an operation. 0, -EINVAL (key empty, longer than SHERD_KEY_MAX, or with a zero as its
 * first byte; bad kind), -EMSGSIZE (value above SHERD_VALUE_MAX, or attributes above
 * SHERD_ATTRIBUTES_MAX), -ENOMEM: then `done` is not called. Only writes of one key keep their
 * order: a get may pass a set that has not ended. */
SHERD_API int sherd_submit(struct sherd_client *c, struct sherd_op *op);

/* Moves operations; waits up to timeout_ms for something to happen (0: not at all; -1: until
 * something did, or nothing is under way). Returns how many operations finished, those that
 * uploads and transactions are made of among them, or a negative errno. One call need not send what
 * was submitted (after a pause it only asks for the newest map): poll again before its deadline. */
SHERD_API int sherd_poll(struct sherd_client *c, int timeout_ms);

/* A descriptor that becomes readable when sherd_poll(c, 0) should be called, and the time until it
 * must be called anyway (-1: none). For callers with a loop of their own. Ask for that time anew
 * before each wait: after something was sent it is mostly 0, and the descriptor alone is silent. */
SHERD_API int sherd_fd(const struct sherd_client *c);
SHERD_API int sherd_next_timeout_ms(const struct sherd_client *c);

/* The cluster's time in milliseconds since 1970: the median of the servers' clocks, carried forward
 * by this machine's monotonic clock. Compare `expires_ms` with this, not with the wall clock. It
 * never waits, and is 0 until an operation has reached the cluster. */
SHERD_API uint64_t sherd_now_ms(const struct sherd_client *c);

/* Synchronous forms: submit and poll until done. Other operations of the client move on meanwhile.
 * Here `done` must neither free the operation nor submit it again. 0 with op->outcome set, or a
 * negative errno. */
SHERD_API int sherd_run(struct sherd_client *c, struct sherd_op *op);
/* Many at once, sent together (large ones some MiB at a time); writes to the same key wait for each
 * other, in this order. Each has an outcome of its own; one that cannot be begun ends as
 * BAD_ARGUMENT, TOO_BIG or NO_MEMORY, and its `done` is not called. 0, or a negative errno: then
 * some may be UNCERTAIN that could have ended. */
SHERD_API int sherd_run_all(struct sherd_client *c, struct sherd_op *ops, size_t count);
SHERD_API int sherd_set(struct sherd_client *c, struct sherd_bytes key, struct sherd_bytes value,
                        enum sherd_outcome *outcome);
/* *value is set, and the caller's, only if *outcome is SHERD_OK. */
SHERD_API int sherd_get(struct sherd_client *c, struct sherd_bytes key, enum sherd_outcome *outcome,
                        struct sherd_value *value);
SHERD_API int sherd_delete(struct sherd_client *c, struct sherd_bytes key,
                           enum sherd_outcome *outcome);
SHERD_API void sherd_value_fini(struct sherd_value *v);

/* ---- Values of any size, in bounded memory (about 30 MiB) ----
 *
 * A value above SHERD_VALUE_MAX is written in chunks that nobody sees until all are there; then
 * they become the value at once. What was there before stays until then. The client must not be
 * closed before its uploads and downloads are ended. Functions that wait move its other operations
 * on, and must not be called from `done`. */
struct sherd_upload;
struct sherd_download;

enum { SHERD_WITHIN_MS_MAX = 6 * 60 * 1000 }; /* of a transaction, or of a request to an origin */

/* Begins to write the value of `key`, which is copied. It must be committed within `within_ms`, or
 * at any time if that is 0. Once it has chunks, it ends with TIMEOUT after a pause of more than
 * five minutes between two calls. The servers take away what is left of such an upload. It never
 * waits. 0, -EINVAL (as sherd_submit), -ENOMEM. */
SHERD_API int sherd_put_begin(struct sherd_client *c, struct sherd_bytes key, uint64_t ttl_ms,
                              uint32_t within_ms, struct sherd_upload **out);

/* Says how large the value will be, before its first bytes are written. A value that could never
 * fit is then refused before a cache evicts anything for it. Without this, a value that takes over
 * an eighth of a cache must find free space. The size need not be exact. */
SHERD_API void sherd_put_expect(struct sherd_upload *u, uint64_t size);

/* Adds bytes, which are copied, or none to end a pause; waits while enough is on the way. An
 * outcome other than OK, or a negative errno, is the end of the upload: nothing changed. So is
 * -EDEADLK. After sherd_put_commit(): -EINVAL, which ends nothing. An upload that fails takes up to
 * 4 s more to delete what it has sent. */
SHERD_API int sherd_put_write(struct sherd_upload *u, struct sherd_bytes more,
                              enum sherd_outcome *outcome);

/* All that was written becomes the value. `result` is filled as that of a SHERD_OP_SET,
 * `shards_held` of the chunk that has fewest. After OK: -EINVAL. After UNCERTAIN it may be called
 * again; that is another write, so the value may land twice, before and after somebody else's.
 * It first copies the chunks, and stays UNCERTAIN if they have been freed since.
 * LOST: a chunk is known to be lost since it was written, and nothing changed. */
SHERD_API int sherd_put_commit(struct sherd_upload *u, struct sherd_op *result);

/* Frees the upload; one that was not committed changes nothing. It waits up to 4 s to delete what
 * that has sent, and moves other operations on meanwhile; called from `done`, it leaves this to
 * later polls. NULL is allowed. */
SHERD_API void sherd_put_end(struct sherd_upload *u);

/* Looks at the value of `key`, whatever its size. `look` is filled as that of a SHERD_OP_LOOK; *out
 * is set, and the caller's, only if its outcome is OK. 0, or a negative errno.
 *
 * The download holds a lease, which keeps the value readable for it after it has been replaced or
 * deleted. Each read renews the lease, and it lapses after a pause of more than a minute. */
SHERD_API int sherd_get_begin(struct sherd_client *c, struct sherd_bytes key, struct sherd_op *look,
                              struct sherd_download **out);

/* Renews the lease, for a caller that takes more than a minute between two reads. It never waits,
 * and may be called as often as is convenient. */
SHERD_API void sherd_get_renew(struct sherd_download *d);

/* The next read begins at this byte; beyond the end there is nothing to read. */
SHERD_API void sherd_get_seek(struct sherd_download *d, uint64_t at);

/* Says that `size` bytes will be read from the position on, so that they and no others are fetched
 * ahead. Without this, the download fetches ever more while it is read in order. */
SHERD_API void sherd_get_expect(struct sherd_download *d, uint64_t size);

/* Reads up to `size` bytes, at least one unless the end has come: then *got is 0. Outcomes:
 * CONFLICT: the value was replaced or deleted meanwhile, the lease has lapsed, and the rest of it
 * is gone; NOT_FOUND: it was in a cache, and is evicted or deleted; LOST, and others as of a get.
 */
SHERD_API int sherd_get_read(struct sherd_download *d, void *buffer, size_t size, size_t *got,
                             enum sherd_outcome *outcome);

/* The same, but *part gets the next bytes, up to 4 MiB. It is the caller's, for sherd_value_fini()
 * in any thread; its size is 0 at the end, and when there is nothing because of the outcome or an
 * error. */
SHERD_API int sherd_get_take(struct sherd_download *d, struct sherd_value *part,
                             enum sherd_outcome *outcome);

/* NULL is allowed. */
SHERD_API void sherd_get_end(struct sherd_download *d);

/* ---- Transactions: many keys at once, or none ----
 *
 * Keys of all namespaces; no scans, and no values above SHERD_VALUE_MAX. Writes stay in this
 * process until the commit; then all of them take effect at once, if no key that was read has
 * changed, and else none does. Strictly serializable, also with operations on single keys. Before
 * the commit nothing is isolated: two reads may show states that never existed together, and only a
 * commit that ends with OK says that they did. What a client that dies leaves behind is in others'
 * way for about three seconds (longer for hundreds of clients at once: PROTOCOL 10); likewise a
 * commit that takes longer than two seconds to reach all nodes is ended by whoever meets one of its
 * keys, and begins anew. With m > k one that writes may need more nodes than a set (1+4: four), and
 * waits while too many are being rebuilt (PROTOCOL 6.1). Functions that wait move the client's
 * other operations on, and must not be called from `done`. */
struct sherd_txn;

enum {
    SHERD_TXN_KEYS_MAX = 256,
    SHERD_TXN_BYTES_MAX = 64 << 20, /* of keys and values */
    SHERD_TXN_WITHIN_MS = 30000,    /* the default of the setting transaction_timeout */
};

/* It must be committed within `within_ms` (0: transaction_timeout); later reads from the cluster
 * end with TIMEOUT. Each step also has only the client's timeout; but to send the values of several
 * keys a commit has 250 ms more for each MiB, and may tell of an outage so much later. With less
 * than 100 Mbit/s to itself, one of tens of MB can end with CONFLICT though there is no rival
 * (PROTOCOL 10). *out is the caller's, for sherd_txn_end(), before sherd_close(). Several may be
 * open at a time. 0 or -ENOMEM. */
SHERD_API int sherd_txn_begin(struct sherd_client *c, uint32_t within_ms, struct sherd_txn **out);

/* The keys of the calls that follow are in this namespace (sherd_ns_find(); 0: the client's).
 * Where both 0 and a number are used before the client has a map, get, set and delete wait for
 * that map. */
SHERD_API void sherd_txn_use(struct sherd_txn *t, uint32_t ns);

/* As sherd_get(); what the transaction wrote itself is read as such, with no version or expiry yet.
 * CONFLICT: it was read before, and has changed since: the commit would fail. Only what ended with
 * OK or NOT_FOUND counts as read. 0, or as sherd_txn_set(). */
SHERD_API int sherd_txn_get(struct sherd_txn *t, struct sherd_bytes key,
                            enum sherd_outcome *outcome, struct sherd_value *value);

/* Key and value are copied. 0, -EINVAL (no key; a namespace above 65535; commit was called),
 * -EMSGSIZE (value above SHERD_VALUE_MAX), -E2BIG (too many keys or bytes), -ENOTCONN (no map came:
 * see sherd_txn_use(); a get ends with NO_CLUSTER instead), -ENOMEM: then nothing changed. */
SHERD_API int sherd_txn_set(struct sherd_txn *t, struct sherd_bytes key, struct sherd_bytes value,
                            uint64_t ttl_ms);
SHERD_API int sherd_txn_delete(struct sherd_txn *t, struct sherd_bytes key);

/* May be called once (-EINVAL afterwards); takes up to two seconds more than `within_ms` where too
 * few nodes answer to tell what became of it. CONFLICT: what was read has changed, or others were
 * faster; nodes may have gone since. NO_QUORUM, TIMEOUT: too few nodes answered, or it waited for
 * another too long; nothing changed. LOST: a key is, or the partition of `default` where it would
 * be decided; nothing changed. UNCERTAIN: all of it may have taken effect, or none; so it is after
 * a negative errno. *failed_key (may be NULL): the key for which it failed, of whichever namespace,
 * empty if there is none; it belongs to the transaction. */
SHERD_API int sherd_txn_commit(struct sherd_txn *t, enum sherd_outcome *outcome,
                               struct sherd_bytes *failed_key);

/* Frees it; one that was not committed changes nothing. After a commit the client's next polls tell
 * all nodes that it was decided; if the client is closed before, whoever meets these keys first has
 * to look that up. NULL is allowed. */
SHERD_API void sherd_txn_end(struct sherd_txn *t);

/* Begins, calls `work`, commits; all of it again after a CONFLICT, a little later each time, until
 * `within_ms` are over. So `work` must have no other effects, and bear with reads that do not fit
 * together. It returns OK to commit, CONFLICT to be called again, and anything else to give up with
 * that outcome. But where a repetition in the last quarter of the time ends as NO_QUORUM or
 * TIMEOUT, the CONFLICT before it is told. 0, or a negative errno as of the others. */
SHERD_API int sherd_txn_run(struct sherd_client *c, uint32_t within_ms,
                            enum sherd_outcome (*work)(void *context, struct sherd_txn *t),
                            void *context, enum sherd_outcome *outcome);

/* A key that waits for the decision of a transaction, or to hear of it. */
struct sherd_txn_key {
    struct sherd_version txn; /* names the transaction */
    char ns[SHERD_NS_NAME_SIZE];
    struct sherd_bytes key;
    uint64_t age_ms; /* of the transaction, by the cluster's time */
};

/* All there are, in all namespaces, for tools: the servers look through all keys for it. `key`
 * lives until `each` returns. Outcomes: OK, NO_CLUSTER, NO_QUORUM, LOST (but for those of
 * partitions that are lost). 0, or a negative errno. */
SHERD_API int sherd_txn_list(struct sherd_client *c,
                             void (*each)(void *context, const struct sherd_txn_key *key),
                             void *context, enum sherd_outcome *outcome);

/* Ends a transaction that others began, at once: if it is not decided, it will never take effect
 * (but its client, if there still is one, may try the same again as another transaction). OK:
 * *committed says whether it took effect, *keys how many keys had waited for it. NOT_FOUND: none
 * did, and what became of it cannot be told any more. Others: it is not known, or not all keys have
 * heard of it; then it may be called again. 0, or a negative errno. */
SHERD_API int sherd_txn_resolve(struct sherd_client *c, struct sherd_version txn, bool *committed,
                                unsigned *keys, enum sherd_outcome *outcome);

/* Keys that begin with `prefix` (empty: all) and have a value, in the order of their bytes if the
 * namespace is ordered, and else in one that is always the same: `after` is the last key of an
 * earlier scan, for the next one to go on (empty: from the beginning; what is no key: -EINVAL).
 * Each is read linearizably, the whole is no snapshot; a key that has a value all the time is
 * there. `each` returns false to stop. Deadline: of each page. LOST: keys whose values are lost
 * were left out, or partitions are lost; all other keys were handed out, and sherd_scan_keys()
 * names the former. NO_QUORUM: for twice that time too few nodes answered to tell that no key is
 * missing; the last key handed out is one to go on after. */
SHERD_API int sherd_scan(struct sherd_client *c, struct sherd_bytes prefix,
                         struct sherd_bytes after,
                         bool (*each)(void *context, struct sherd_bytes key, uint64_t size),
                         void *context, enum sherd_outcome *outcome);

struct sherd_scan_options {
    uint32_t ns;                      /* by sherd_ns_find(); 0: the client's namespace */
    struct sherd_bytes prefix, after; /* as for sherd_scan() */
    /* If not empty, keys are rolled up into common prefixes as in sherd/list.h. Only for
     * sherd_scan_keys(), which then ends with UNSUPPORTED if the namespace is not ordered. */
    struct sherd_bytes delimiter;
};

struct sherd_scanned {
    struct sherd_bytes key; /* valid until `each` returns */
    uint64_t size;          /* of the value; 0 if it is lost */
    bool is_lost;           /* the value, or a chunk of it, is lost: reading it ends with LOST */
    bool is_prefix;         /* `key` is a common prefix, which has no value of its own */
};

/* As sherd_scan(), but also hands out the keys whose values are lost. The outcome is LOST only if
 * whole partitions are lost, because nobody knows their keys. */
SHERD_API int sherd_scan_keys(struct sherd_client *c, const struct sherd_scan_options *options,
                              bool (*each)(void *context, const struct sherd_scanned *key),
                              void *context, enum sherd_outcome *outcome);

/* Accepts the loss of single values: deletes each key of the namespace `ns` (0: the client's) whose
 * value is lost. Each delete is conditional, so a value that is written meanwhile stays. *deleted
 * counts the keys, whatever the outcome. Outcomes are those of sherd_scan_keys() and of a delete;
 * after a failure it may be called again. 0, or a negative errno. */
SHERD_API int sherd_delete_lost(struct sherd_client *c, uint32_t ns, uint64_t *deleted,
                                enum sherd_outcome *outcome);

/* ---- Changes, as they happen ----
 *
 * All changes of the keys that begin with a prefix, each once, and those of one key in the order in
 * which they took effect; a few ms after they did. First comes what there is, marked `found`, and
 * then READY, once every partition was looked through, but for those that are lost. Nodes keep the
 * last 8 MiB of changes for those who watch, and nothing more for a slow one: he is told what he
 * missed as far as it still stands, marked `found`. The same happens when a partition's nodes have
 * changed, and to a key that changes more than 24 times in 20 ms; an eviction may then be told as a
 * delete. Partitions are looked through one after the other, each in a round trip at least, and
 * their changes wait for that. Takes about 200 bytes here for each key, beside the key, until five
 * minutes after it has gone; and 2 KiB for each of up to 65536 keys with changes that were not told
 * yet. Each expiry takes a read, one round trip after the other; a key that is set again before its
 * turn has none. While they are half a minute behind, changes wait for them. */
struct sherd_watch;

enum sherd_watch_kind {
    SHERD_WATCH_SET,
    SHERD_WATCH_DELETE,
    SHERD_WATCH_EXPIRE, /* by the cluster's time */
    SHERD_WATCH_EVICT,  /* a cache made room */
    SHERD_WATCH_LOSE,   /* with more nodes than the code can bear */
    SHERD_WATCH_READY,  /* all there was has been told; once, without a key */
    SHERD_WATCH_END,    /* nothing but this will come any more; `cause` says why */
};

/* After REPLACED and ROLLED_BACK, what the watch has told may no longer be true. Discard it, close
 * the client, and open a new one. */
enum sherd_watch_cause {
    SHERD_WATCH_DROPPED,      /* the namespace was dropped */
    SHERD_WATCH_REPLACED,     /* another cluster answers at the endpoints */
    SHERD_WATCH_ROLLED_BACK,  /* most nodes have gone back in time, as when a backup is restored */
    SHERD_WATCH_DENIED,       /* the credential was revoked, or has no right to the namespace */
    SHERD_WATCH_INCOMPATIBLE, /* the servers now speak another version of the protocol */
};

struct sherd_watch_event {
    enum sherd_watch_kind kind;
    bool found;             /* by looking: earlier changes of this key may not have been told */
    bool existing;          /* ... and for the first time: it may be from before the watch */
    struct sherd_bytes key; /* until the next call */
    struct sherd_version version; /* EXPIRE: of what expired. Zero: of a collected deletion */
    uint64_t size, expires_ms;    /* of SET; expires_ms as in struct sherd_value */
    enum sherd_watch_cause cause; /* of END */
};

/* *out is set, and the caller's, only if *outcome is SHERD_OK; to be ended before the client is
 * closed. 0, -EINVAL (a long prefix), -ENOMEM. */
SHERD_API int sherd_watch_begin(struct sherd_client *c, struct sherd_bytes prefix,
                                struct sherd_watch **out, enum sherd_outcome *outcome);

/* Waits for the next event, up to timeout_ms (-1: as long as it takes), and at worst a fifth of a
 * second and six round trips more; meanwhile the client's other operations move on. Must not be
 * called from `done`. 1: *out is filled; 0: none came; or negative errno: after -ENOMEM it may be
 * called again. A watch moves only in this call. In a loop of your own, call it with timeout 0
 * until it returns 0, each time you wake; while a watch is open, sherd_next_timeout_ms() is at most
 * 20. */
SHERD_API int sherd_watch_next(struct sherd_watch *w, int timeout_ms,
                               struct sherd_watch_event *out);

/* Whether enough nodes answer for each partition that is not lost. If not, that no event has come
 * does not mean that nothing has changed. */
SHERD_API bool sherd_watch_hears(const struct sherd_watch *w);

SHERD_API void sherd_watch_end(struct sherd_watch *w); /* NULL is allowed */

/* What the nodes say of themselves, for tools: one JSON text per node. *json is malloc'ed, and the
 * caller's. Node SHERD_KEEPER is the keeper. Outcome NO_QUORUM: no answer in time. While no node
 * has given a map, nodes are numbered, here and below, as in the configuration, or by their place
 * in `seeds`; "node" in the text tells who has answered. */
enum { SHERD_KEEPER = 65535 };
SHERD_API int sherd_node_stats(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome,
                               char **json);

struct sherd_node_report {
    uint16_t node; /* set by the caller */
    enum sherd_outcome outcome;
    char *json; /* malloc'ed, and the caller's; NULL unless the outcome is SHERD_OK */
};

/* The same of several nodes at once: all that are silent cost one timeout together. 0, or negative
 * errno: the reports are untouched. */
SHERD_API int sherd_node_stats_all(struct sherd_client *c, struct sherd_node_report *reports,
                                   size_t count);

/* Asks a node to look through all its partitions and repair what it lacks, now. */
SHERD_API int sherd_node_recover(struct sherd_client *c, uint16_t node,
                                 enum sherd_outcome *outcome);
/* Partitions that lost more than the code can rebuild begin anew, empty. And nodes that are out
 * or cannot write, and kept slots because values need their shards, lose them if others can go on
 * within 30 s: those values are LOST. A keeper that restarts before it could act has forgotten
 * this. DENIED: the keeper takes the map over from the nodes, and does not know yet what is lost;
 * nothing changed. UNCERTAIN: it did not answer, and may have acted. */
SHERD_API int sherd_accept_loss(struct sherd_client *c, enum sherd_outcome *outcome);

/* ---- Namespaces: keys of their own, with a code and rules of their own ---- */

enum sherd_ns_kind {
    SHERD_NS_STORE, /* keeps everything; when the nodes are full, writes end with FULL */
    SHERD_NS_CACHE, /* then the coldest values go; what is lost with too many nodes is a miss */
};

enum sherd_ns_evict { SHERD_NS_S3FIFO, SHERD_NS_LRU, SHERD_NS_SIEVE, SHERD_NS_LFU, SHERD_NS_FIFO };

/* How the writes of a namespace reach its origin (docs/origins.md). */
enum sherd_ns_write {
    SHERD_NS_WRITE_NONE,    /* never: the origin is only read */
    SHERD_NS_WRITE_THROUGH, /* before they are acknowledged */
    SHERD_NS_WRITE_BEHIND,  /* afterwards; needs the disk tier */
};

enum { SHERD_NS_ORIGIN_SIZE = 256 }; /* of a URL, with the closing zero */

/* Where a namespace keeps its shards. What is in memory is rebuilt when a server restarts. */
enum sherd_ns_tier {
    SHERD_NS_DEFAULT_TIER, /* for sherd_ns_create(): disk for a store, memory for a cache */
    SHERD_NS_DISK,         /* needs a disk store on every server */
    SHERD_NS_MEMORY,
};

/* What keeps a namespace's values. RAFT is for small ones, in the cluster's etcd (docs/raft.md). It
 * has no transactions, watches or EXPLAIN: those end with UNSUPPORTED. Of struct sherd_ns it takes
 * only the name, value_max and ttl_ms. It ignores the code, and the other members must be zero. */
enum sherd_ns_engine { SHERD_NS_EC, SHERD_NS_RAFT };

#define SHERD_RAFT_VALUE_MAX (256u << 10)

/* An ordered namespace has an index of its keys in the order of their bytes (sherd/list.h). */
enum sherd_ns_order {
    SHERD_NS_DEFAULT_ORDER, /* only for sherd_ns_create(): erasure-coded stores are ordered */
    SHERD_NS_BY_BYTES,
    SHERD_NS_UNORDERED,
};

struct sherd_ns {
    char name[SHERD_NS_NAME_SIZE]; /* 1 to 31 of a-z, 0-9, '.', '_', '-'; first a letter or digit */
    uint8_t k, m;                  /* the code; it, kind and evict stay as they are */
    enum sherd_ns_kind kind;
    enum sherd_ns_evict evict; /* which values go first from a cache */
    bool compress;             /* by LZ4, what gets an eighth smaller or more by that */
    bool shed_parity; /* of a cache: parity shards of values go, the coldest first, before any value
                       */
    uint32_t value_max;        /* largest value, in bytes, up to 1 GiB; 0: SHERD_LARGE_MAX */
    uint64_t ttl_ms;           /* of what is written without one; 0: default_ttl counts */
    uint16_t partitions, lost; /* only told, by sherd_ns_list(); how many of them are lost */
    enum sherd_ns_tier tier;   /* stays as it is */
    /* A write is acknowledged only when so many nodes hold it, from k to k + m; else it ends with
     * NO_QUORUM. 0: k, and at least 2 for a store with parity. */
    uint8_t min_shards;
    uint8_t shards_needed; /* only told: min_shards, or what 0 stands for */
    /* Limits the size of all values together, after compression and without parity. At the quota a
     * store ends writes with FULL, and a cache evicts. 0: none. */
    uint64_t quota_bytes;
    enum sherd_ns_engine engine; /* stays as it is */
    enum sherd_ns_order order;
    /* On disk: the share of each node's memory in which hot shards are kept too, from 0 to 100. */
    uint8_t hot_percent;
    enum sherd_ns_write write;
    char origin[SHERD_NS_ORIGIN_SIZE]; /* the URL from which misses are fetched; empty: none */
    char pool[SHERD_NS_NAME_SIZE];     /* pools.h; empty: `default`. An unknown one is NOT_FOUND */
    bool search; /* gateways keep a full-text index of its values; not with the engine RAFT */
};

/* The members of struct sherd_ns that sherd_ns_set() can change. */
enum sherd_ns_rule {
    SHERD_NS_COMPRESS = 1,
    SHERD_NS_SHED_PARITY = 2,
    SHERD_NS_VALUE_MAX = 4,
    SHERD_NS_TTL = 8,
    SHERD_NS_MIN_SHARDS = 16,
    SHERD_NS_QUOTA = 32,
    SHERD_NS_ORDER = 64,
    SHERD_NS_POOL = 128,
    SHERD_NS_HOT = 256,
    SHERD_NS_ORIGIN = 512,
    SHERD_NS_WRITE = 1024,
    SHERD_NS_SEARCH = 2048,
};

/* All there are, as the newest map the client has says. Waits for one; after a pause, up to 0.4 s
 * for a newer one. */
SHERD_API int sherd_ns_list(struct sherd_client *c, struct sherd_ns out[SHERD_NS_MAX],
                            size_t *count, enum sherd_outcome *outcome);

/* The number of one, for `ns` of struct sherd_op and sherd_txn_use(). One that was dropped and made
 * anew has another. NO_NAMESPACE: there is none, or the name is none; said after half a second, as
 * it may have been made a moment ago. */
SHERD_API int sherd_ns_find(struct sherd_client *c, const char *name, uint32_t *ns,
                            enum sherd_outcome *outcome);

/* Changes, made by the keeper, or by its successor if it fails within the timeout. The outcome is
 * OK once the nodes are told. `set` changes the `rules` that are named (enum sherd_ns_rule, or-ed),
 * so it undoes no change of others. What is in a namespace that is dropped is gone at once and for
 * good; `default` stays. CONFLICT: there is one of this name; NO_NAMESPACE: there is none;
 * NO_QUORUM: fewer nodes are up than the code needs, or too few of `default` (to create or drop),
 * or the keeper is not; FULL: there are 16; BAD_ARGUMENT; UNCERTAIN: it may still come;
 * UNSUPPORTED: the engine is RAFT, and the cluster has no etcd. -EINVAL: the name is
 * too long, or `rules` names none or an unknown one. */
SHERD_API int sherd_ns_create(struct sherd_client *c, const struct sherd_ns *ns,
                              enum sherd_outcome *outcome);
SHERD_API int sherd_ns_set(struct sherd_client *c, const struct sherd_ns *ns, unsigned rules,
                           enum sherd_outcome *outcome);
SHERD_API int sherd_ns_drop(struct sherd_client *c, const char *name, enum sherd_outcome *outcome);

/* The code and the nodes, as the newest map the client has says; waits as sherd_ns_list(). */
struct sherd_cluster_info {
    uint64_t cluster; /* also the seed of the keys' hash: not for those who choose keys */
    uint64_t map_version;
    uint8_t k, m; /* of `default` */
    uint16_t node_count;
    uint16_t partitions;
    uint16_t degraded; /* of these: some slot has no voter */
    uint16_t learning, lost;
    uint16_t unclean; /* an older epoch is still open */
};
SHERD_API int sherd_cluster_describe(struct sherd_client *c, enum sherd_outcome *outcome,
                                     struct sherd_cluster_info *out);

struct sherd_node_info {
    char endpoint[128];
    char zone[32]; /* empty if it has none */
};

/* Describes a node as the newest map that the client has, and does not wait. Without a map, it
 * describes the seed at that place. False: there is no such node. */
SHERD_API bool sherd_node_describe(const struct sherd_client *c, uint16_t node,
                                   struct sherd_node_info *out);

/* How many partitions clients cannot use at present. Lost partitions are not counted. */
struct sherd_outage {
    uint16_t unwritable; /* too few of their voters serve for a new write */
    uint16_t unreadable; /* of those: too few for a read as well */
};

/* For tools that have just asked the nodes 0 to `count` - 1 for their statistics: is_serving[node]
 * says whether that node answered and serves its shards. Any further node counts if this client is
 * connected to it. Goes by the newest map that the client has, and does not wait. */
SHERD_API struct sherd_outage sherd_cluster_outage(const struct sherd_client *c,
                                                   const bool *is_serving, size_t count);

#ifdef __cplusplus
}
#endif

#endif
