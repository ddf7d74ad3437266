/* watcher.h - somebody who follows all changes of some keys, in a thread of his own, and judges
 * what he was told (sherd_watch_*).
 *
 * Functions fail the test when something is wrong. Main thread. */
#ifndef SHERD_TESTS_CLUSTER_HARNESS_WATCHER_H
#define SHERD_TESTS_CLUSTER_HARNESS_WATCHER_H

#include <sherd/sherd.h>
#include <stdbool.h>

struct watcher;

/* Returns once he knows what there is. `client` is his from now on, until the end. */
struct watcher *watcher_begin(struct sherd_client *client, const char *prefix);

/* In the end he knows exactly what there is, as `reader` sees it; each key's versions have
 * ascended. Nothing is written any more. */
void watcher_expect_same(struct watcher *w, struct sherd_client *reader);

/* Whether this version of a key was told; or passed over, and the next change marked `found`. */
void watcher_expect_told(struct watcher *w, const char *key, struct sherd_version version);

/* Changes that were told since he knew what there is, and how many of them were found. */
void watcher_count(struct watcher *w, uint64_t *changes, uint64_t *found);

void watcher_end(struct watcher *w);

#endif
