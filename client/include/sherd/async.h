/* async.h - the forms of transactions, scans and large values that never wait.
 *
 * They are for programs with an event loop of their own (see sherd_fd()). Each call that takes a
 * `done` returns 0 or a negative errno. After 0, `done` is called exactly once, from inside
 * sherd_poll() and never from the call itself. As with struct sherd_op, `done` may begin more work,
 * and may end the object that it belongs to, but must not poll or wait. An object has one such call
 * under way at a time. The calls of sherd.h that wait are built on these. */
#ifndef SHERD_ASYNC_H
#define SHERD_ASYNC_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef void sherd_done_fn(void *context, enum sherd_outcome outcome);

/* ---- Writes that nobody waits for ---- */

/* Lets a submitted write begin no further attempt, so that it cannot replace a write that begins
 * after this call. The attempt that is under way may still succeed. `done` is called as usual, with
 * TIMEOUT if the write needed another attempt. An operation that has ended is ignored. */
SHERD_API void sherd_withdraw(struct sherd_client *c, struct sherd_op *op);

/* The cluster's time at which a version was written, or 0 if it does not say. That of a Raft
 * namespace is rounded down to the second. */
SHERD_API uint64_t sherd_version_ms(struct sherd_version version);

/* ---- Namespaces ---- */

struct sherd_ns_rules {
    uint32_t number;    /* never 0 */
    uint32_t value_max; /* as in struct sherd_ns */
    uint64_t ttl_ms;
    enum sherd_ns_engine engine;
    enum sherd_ns_kind kind;
    bool is_ordered;
    bool has_origin; /* never so for a reserved key space */
    enum sherd_ns_write write;
    bool is_searchable; /* never so for a reserved key space */
};

/* The rules of a namespace (0: the client's) by the newest map that the client has. Returns false
 * if it has no map yet, or the map has no such namespace. */
SHERD_API bool sherd_ns_rules(struct sherd_client *c, uint32_t ns, struct sherd_ns_rules *out);

/* As sherd_ns_find(). The name is copied. *ns is set before `done` is called. */
SHERD_API int sherd_ns_find_submit(struct sherd_client *c, const char *name, uint32_t *ns,
                                   sherd_done_fn *done, void *context);

/* Waits until this client knows the namespace whose number another one has found. The outcomes are
 * those of sherd_ns_find(). */
SHERD_API int sherd_ns_await_submit(struct sherd_client *c, uint32_t ns, sherd_done_fn *done,
                                    void *context);

/* ---- Transactions ----
 *
 * Begin one with sherd_txn_begin(), and read its keys with ordinary operations. */

/* The transaction will commit only if the key is still as `read` found it. That is a GET or LOOK
 * with `tell_deletion` that ended with OK, NOT_FOUND or TOO_BIG, or with LOST and the version of
 * the loss. Returns as sherd_txn_set(), and -EINVAL for any other operation. If two reads of one
 * key disagree, the commit ends with CONFLICT. */
SHERD_API int sherd_txn_expect(struct sherd_txn *t, const struct sherd_op *read);

/* Adds a SET or DELETE. Its namespace, key, value, attributes and expiry are copied. Returns as
 * sherd_txn_set(), but does not wait for a map before it returns -ENOTCONN. */
SHERD_API int sherd_txn_write(struct sherd_txn *t, const struct sherd_op *write);

/* As sherd_txn_commit(). The transaction must not be ended before `done`. */
SHERD_API int sherd_txn_submit(struct sherd_txn *t, sherd_done_fn *done, void *context);

/* As sherd_withdraw(), for a transaction that was submitted. If it has not locked all its keys yet,
 * it ends with TIMEOUT, NO_QUORUM or the outcome of its last attempt, and changes nothing. */
SHERD_API void sherd_txn_withdraw(struct sherd_txn *t);

/* The setting transaction_timeout, by the newest map that the client has, or else its default. */
SHERD_API uint32_t sherd_txn_timeout_ms(const struct sherd_client *c);

/* For validating more keys than a transaction holds. A deletion loses its version when its
 * tombstone is garbage-collected, so two reads that find no version do not rule out a value between
 * them. This takes the `absence` of two reads of one key, of which the second began after the first
 * had ended. It returns true if the key had no value between them, and false if that is unknown. */
SHERD_API bool sherd_stayed_absent(struct sherd_absence first, struct sherd_absence second);

/* ---- Scans ---- */

struct sherd_scanner;

/* Valid until the next call on the scanner. */
struct sherd_scan_page {
    const struct sherd_scanned *keys;
    size_t count; /* may be 0 before the end, too */
    /* A scan that is begun here, by any client, hands out all keys that follow this page, and none
     * before them. It is below 2^53. 0: this page is the last. */
    uint64_t position;
};

/* Begins a scan as of sherd_scan_keys(), at `position` (0: at the beginning, or behind `after`).
 * The options are copied. */
SHERD_API int sherd_scan_begin(struct sherd_client *c, const struct sherd_scan_options *options,
                               uint64_t position, struct sherd_scanner **out);

/* Fills *page with about `count` keys, and 4096 at most. A page that has taken 100 ms ends early.
 * The page has keys whatever the outcome. After LOST (a partition is) the scan may go on. After any
 * other failure it is over, and one that begins at the page's position may repeat the last key. */
SHERD_API int sherd_scan_submit(struct sherd_scanner *s, size_t count, struct sherd_scan_page *page,
                                sherd_done_fn *done, void *context);

/* It may be called at any time before sherd_close(): a `done` that is still to come is then not
 * called. NULL is allowed. */
SHERD_API void sherd_scan_end(struct sherd_scanner *s);

/* ---- Values of any size ---- */

/* As sherd_put_begin(), for the write that `write` describes without its value: a SET, CAS, ADD or
 * REPLACE with its namespace, key, attributes, expiry and `expect`, which are copied. */
SHERD_API int sherd_put_open(struct sherd_client *c, const struct sherd_op *write,
                             uint32_t within_ms, struct sherd_upload **out);

/* As sherd_put_write(). `more` must stay until `done`, which comes when the upload has taken all of
 * it. */
SHERD_API int sherd_put_submit(struct sherd_upload *u, struct sherd_bytes more, sherd_done_fn *done,
                               void *context);

/* As sherd_put_commit(). *result is filled before `done` is called. */
SHERD_API int sherd_put_submit_commit(struct sherd_upload *u, struct sherd_op *result,
                                      sherd_done_fn *done, void *context);

/* As sherd_put_end(), but what was sent is deleted during later polls. It may be called at any
 * time: a `done` that is still to come is then not called, and a commit that is under way may still
 * take effect. It also frees an upload that was committed. */
SHERD_API void sherd_put_abandon(struct sherd_upload *u);

/* As sherd_get_begin(), for the large value that `read` has found: a GET that ended with TOO_BIG,
 * or a LOOK with `large`. sherd_get_seek() and sherd_get_end() never wait; the latter may be called
 * at any time, and a `done` that is still to come is then not called. */
SHERD_API int sherd_get_open(struct sherd_client *c, const struct sherd_op *read,
                             struct sherd_download **out);

/* As sherd_get_take(). *part is filled before `done` is called. If `part` is NULL, the bytes are
 * left for sherd_get_copy(). */
SHERD_API int sherd_get_submit(struct sherd_download *d, struct sherd_value *part,
                               sherd_done_fn *done, void *context);

/* Copies up to `size` of the next bytes that have already arrived, and returns their number. */
SHERD_API size_t sherd_get_copy(struct sherd_download *d, void *buffer, size_t size);

#ifdef __cplusplus
}
#endif

#endif
