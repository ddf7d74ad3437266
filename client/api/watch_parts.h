/* watch_parts.h - the inside of a watch, shared by the files that make it up:
 *   watch.c          what the caller is told next; expiry
 *   watch_streams.c  what each node tells of its changes
 *   watch_look.c     what stands in a partition, or under a key, where nodes could not tell all
 *   watch_index.c    the keys that it knows
 *
 * Each partition is looked through once after all its nodes have begun to tell: from then on their
 * changes say all there is (coord/operation/feed.h). It is looked through again when its epoch has
 * changed, or when a node had to begin anew. */
#ifndef SHERD_CLIENT_API_WATCH_PARTS_H
#define SHERD_CLIENT_API_WATCH_PARTS_H

#include "client/api/client_parts.h"
#include "client/api/watch_index.h"
#include "client/engine/listing.h"
#include "coord/operation/watch_origin.h"

/* What one node tells. */
struct sherd_watch_stream {
    struct sherd_watch *watch;
    uint64_t position; /* 0: it has not begun */
    uint64_t began;    /* when, by sherd_watch.moment */
    uint64_t next_us, heard_us;
    uint64_t asked_us;                /* when the request on its way left */
    struct sherd_watch_origin origin; /* of its last page */
    uint16_t node;
    bool asked;
    bool is_rolled_back; /* its server has started with an earlier copy of its store */
};

struct sherd_watch_partition {
    struct sherd_watch_tree keys;
    uint32_t epoch;
    bool is_lost;    /* more than the code can bear: nobody can list it */
    bool is_known;   /* it was looked through at least once */
    bool has_failed; /* its last look did not get to the end */
    uint64_t looked; /* when its last look began, by sherd_watch.moment; 0: there is one to come,
                        before anything of it is told */
};

/* A look through a partition. */
struct sherd_watch_look {
    bool is_open;                  /* one is under way */
    struct sherd_listing *listing; /* NULL: the partition is lost */
    struct sherd_listed at;        /* if has_key */
    bool has_key, is_at_end;
    uint16_t part;
    uint32_t epoch;
    uint64_t moment, again_us;
    uint64_t hash; /* of the last key that is done */
    size_t key_size;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

struct sherd_watch {
    struct sherd_client *client;
    uint16_t ns, first, part_count; /* the namespace, and its partitions in the map */
    uint64_t map_version;
    uint64_t moment; /* counts what begins */
    bool must_check; /* some partition may have to be looked through */
    bool is_ready;   /* all have been */
    bool is_over;    /* nothing but END is told any more */
    enum sherd_watch_cause cause;
    struct sherd_watch_partition *parts;
    struct sherd_watch_stream *streams[SHERD_NODES_MAX];
    struct sherd_watch_queue fresh, waiting; /* to be judged; judged, and not told yet */
    uint64_t check_us;
    size_t feeds;
    struct sherd_timers timers;
    size_t keys;
    struct sherd_watch_look look;
    bool has_waited; /* for a look at one key, in vain: no other look until the next poll */
    struct sherd_watch_event *out; /* the caller's */
    size_t prefix_size;
    uint8_t prefix[SHERD_KEY_BYTES_MAX]; /* as nodes know it */
    uint8_t told_key[SHERD_KEY_MAX];     /* the key that `out` shows */
};

/* What stands under a key. */
struct sherd_watch_state {
    struct sherd_feed_mark mark;
    uint64_t size, expires_ms;
    uint8_t flags; /* of its meta */
    bool found;    /* by looking */
};

/* watch.c. Those that return int: 1: w->out is filled, 0: there is nothing to tell, or negative
 * errno. */

/* Whether there still is the namespace, with the partitions that it had: asked after each poll. */
bool sherd_watch_has_namespace(const struct sherd_watch *w);

/* The partition, as the map has it now. */
const struct sherd_partition *sherd_watch_partition_of(const struct sherd_watch *w, uint16_t part);

/* Takes over what stands, unless it is older than what is known. */
int sherd_watch_take(struct sherd_watch *w, struct sherd_watched *k,
                     const struct sherd_watch_state *state);

/* A key that it did not know yet. NULL: no memory. */
struct sherd_watched *sherd_watch_learn(struct sherd_watch *w, uint16_t part, uint64_t hash,
                                        struct sherd_bytes key);

/* What waits under the key is to be judged (again). */
void sherd_watch_freshen(struct sherd_watch *w, struct sherd_watched *k);

/* watch_streams.c */
void sherd_watch_ask(struct sherd_watch *w);

/* Whether most nodes have gone back in time. A single node that has is refused and rebuilt. */
bool sherd_watch_is_rolled_back(const struct sherd_watch *w);

/* Whether all voters that can be reached have begun to tell; and those that have told everything
 * since a partition was looked through. */
bool sherd_watch_is_heard(const struct sherd_watch *w, const struct sherd_partition *p);
uint32_t sherd_watch_told_slots(const struct sherd_watch *w, const struct sherd_partition *p,
                                uint64_t looked);

/* watch_look.c */
int sherd_watch_look_on(struct sherd_watch *w);
/* Asks the cluster what stands under a key. -EAGAIN: it cannot tell now; `has_waited` is set,
 * unless that was clear at once. */
int sherd_watch_look_at(struct sherd_watch *w, struct sherd_watched *k);

#endif
