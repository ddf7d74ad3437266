/* scanner.h - goes through the keys of a namespace page by page, without waiting. It implements
 * sherd_scan_begin(), sherd_scan_submit() and sherd_scan_end(), and adds what the library's own
 * scans need.
 *
 * Keys come by partition, and within one by hash. A position names a partition and the top bits of
 * a hash. A page ends only where the next key has a higher position than the last one, so a scan
 * that is resumed there neither misses nor repeats a key. The pages of a Raft namespace come from
 * raft_pager.h instead. */
#ifndef SHERD_CLIENT_API_SCANNER_H
#define SHERD_CLIENT_API_SCANNER_H

#include <sherd/async.h>

/* From now on, the keys of the chunks of large values are handed out too. */
void sherd_scanner_include_chunks(struct sherd_scanner *s);

/* For each key of the last page: the version of its value, or of the marker of its loss. */
const struct sherd_version *sherd_scanner_versions(const struct sherd_scanner *s);

/* The number of the namespace, as in struct sherd_op, once a page has had a key. */
uint32_t sherd_scanner_namespace(const struct sherd_scanner *s);

/* As sherd_scan_keys(), but it returns -ECANCELED soon after another thread sets *must_stop, also
 * while it waits for nodes that are down. */
int sherd_scan_keys_until(struct sherd_client *c, const struct sherd_scan_options *options,
                          const _Atomic bool *must_stop,
                          bool (*each)(void *context, const struct sherd_scanned *key),
                          void *context, enum sherd_outcome *outcome);

#endif
