/* list.h - the keys of an ordered namespace, in the order of their bytes.
 *
 * A page costs about as much however many keys the namespace has. It shows every write that was
 * acknowledged before it was asked for. Each key is read linearizably, and the whole is no
 * snapshot. The rules of sherd/async.h hold for `done`. */
#ifndef SHERD_LIST_H
#define SHERD_LIST_H

#include <sherd/async.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { SHERD_LIST_PAGE_MAX = 4096, SHERD_LIST_DELIMITER_MAX = 255 };

/* With its attributes, a value that comes with its key has at most SHERD_LIST_VALUE_MAX bytes, and
 * at most SHERD_LIST_VALUES_BYTES divided by the `count` of its page. */
enum { SHERD_LIST_VALUE_MAX = 16 << 10, SHERD_LIST_VALUES_BYTES = 2 << 20 };

struct sherd_lister;

struct sherd_list_options {
    uint32_t ns;               /* by sherd_ns_find(); 0: the client's namespace */
    struct sherd_bytes prefix; /* only keys that begin with it */
    /* Only items that are greater. A common prefix that is not greater is left out with all its
     * keys, so the last item of a page serves to go on. */
    struct sherd_bytes after;
    /* If not empty, the keys that contain it behind `prefix` are rolled up: each common prefix, up
     * to and including the delimiter, is one item. */
    struct sherd_bytes delimiter;
    /* Small values come with their keys where that takes no further request. Any item may come
     * without its value, and the caller then reads it with a GET. */
    bool with_values;
};

struct sherd_list_item {
    struct sherd_bytes key; /* or a common prefix, for which the next three are zero */
    uint64_t size;
    struct sherd_version version;
    bool is_lost;
    bool is_prefix;
    bool has_value; /* the next two are those of `version`, and have passed their checksum */
    struct sherd_bytes value, attributes;
};

/* Valid until the next call on the lister. */
struct sherd_list_page {
    const struct sherd_list_item *items;
    size_t count;  /* fewer than were asked for only at the end, or after a failure */
    bool has_more; /* another item follows */
};

/* The options are copied. It never waits. Returns 0, -EINVAL or -ENOMEM. */
SHERD_API int sherd_list_begin(struct sherd_client *c, const struct sherd_list_options *options,
                               struct sherd_lister **out);

/* Fills *page with the next `count` items, from 1 to SHERD_LIST_PAGE_MAX. The outcomes are those of
 * sherd_scan_keys(), UNSUPPORTED for a namespace that is not ordered, and TIMEOUT if nodes are
 * still building their index after a minute. After LOST the page is complete but for the keys of
 * the lost partitions. After another failure `has_more` is false, and a further call goes on behind
 * the last item. Returns 0, -EINVAL, -EBUSY or -ENOMEM. */
SHERD_API int sherd_list_submit(struct sherd_lister *l, size_t count, struct sherd_list_page *page,
                                sherd_done_fn *done, void *context);

/* It may be called at any time before sherd_close(): a `done` that is still to come is then not
 * called. NULL is allowed. */
SHERD_API void sherd_list_end(struct sherd_lister *l);

#ifdef __cplusplus
}
#endif

#endif
