/* watch_streams.h - asks each node for pages of its changes, and adds them to the feeds of the
 * keys.
 *
 * A stream begins again whenever changes may have been missed. The coverage is told, so that the
 * node's partitions are listed again. */
#ifndef SHERD_CLIENT_API_WATCH_STREAMS_H
#define SHERD_CLIENT_API_WATCH_STREAMS_H

#include "client/api/watch/watch_coverage.h"
#include "client/api/watch/watch_keys.h"

struct sherd_watch_streams {
    const struct sherd_watch_scope *scope;
    struct sherd_watch_coverage *coverage;
    struct sherd_watch_keys *keys;
    struct sherd_watch_stream *of[SHERD_NODES_MAX]; /* NULL until the node is first asked */
};

void sherd_watch_streams_init(struct sherd_watch_streams *streams,
                              const struct sherd_watch_scope *scope,
                              struct sherd_watch_coverage *coverage, struct sherd_watch_keys *keys);
void sherd_watch_streams_fini(struct sherd_watch_streams *streams);

/* Asks the nodes whose turn has come. Their answers are handled in later polls. */
void sherd_watch_streams_ask(struct sherd_watch_streams *streams);

/* True if the streams of all reachable voters have begun. */
bool sherd_watch_streams_have_begun(const struct sherd_watch_streams *streams,
                                    const struct sherd_partition *p);

/* The voters' slots whose streams are running and began no later than `moment`. */
uint32_t sherd_watch_streams_begun_by(const struct sherd_watch_streams *streams,
                                      const struct sherd_partition *p, uint64_t moment);

/* True if a read quorum of every partition that is not lost answers. */
bool sherd_watch_streams_have_quorums(const struct sherd_watch_streams *streams);

/* DENIED or INCOMPATIBLE if most nodes refuse the client or this watch. Otherwise OK. */
enum sherd_outcome sherd_watch_streams_refusal(const struct sherd_watch_streams *streams);

/* True if most nodes were rolled back. A single such node is refused and rebuilt. */
bool sherd_watch_streams_are_rolled_back(const struct sherd_watch_streams *streams);

#endif
