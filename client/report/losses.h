/* losses.h - the single values that are LOST, in all namespaces: `status` counts them, and
 * `recover --accept-loss` deletes them. Both mean the keys that `scan --lost` lists, and those of
 * the reserved key spaces. */
#ifndef SHERD_CLIENT_REPORT_LOSSES_H
#define SHERD_CLIENT_REPORT_LOSSES_H

#include <sherd/buckets.h>

struct report_losses {
    uint64_t values;
    bool is_exact; /* else `values` is an estimate */
    /* The namespaces that have some. Empty if the count is not exact. */
    struct {
        char name[SHERD_NS_NAME_SIZE];
        uint64_t values;
    } namespaces[SHERD_NS_MAX];
    size_t namespace_count;
};

/* `estimate` comes from the nodes' counts of markers. If it is 0, nothing is sent. Else a scan
 * gives the exact number, because markers also stand for values that have expired, and for chunks
 * of values that were replaced. If that scan fails, or takes more than a second, the estimate
 * stays. */
void report_losses_count(struct sherd_client *client, uint64_t estimate, struct report_losses *out);

/* As sherd_object_delete_lost() and then sherd_delete_lost(), for all namespaces. Lost partitions
 * are passed over, and leave the outcome OK. */
int report_losses_delete(struct sherd_client *client, sherd_lost_object_fn *each, void *context,
                         uint64_t *deleted, enum sherd_outcome *outcome);

enum { REPORT_OBJECT_TEXT = sizeof("s3:///") + SHERD_BUCKET_NAME_SIZE + SHERD_KEY_MAX };

/* "s3://bucket/key", as a view of `out`. */
struct sherd_bytes report_object_url(const struct sherd_lost_object *object,
                                     char out[REPORT_OBJECT_TEXT]);

#endif
