/* raft_pager.h - fetches the pages of a scan of a Raft namespace, for a scanner (scanner.h).
 *
 * The nodes list keys by their hash. A position is the top bits of a hash, and a page ends only
 * between two positions, so a scan that is resumed there neither misses nor repeats a key. */
#ifndef SHERD_CLIENT_API_RAFT_PAGER_H
#define SHERD_CLIENT_API_RAFT_PAGER_H

#include <sherd/async.h>

#include "client/api/client.h"
#include "client/api/scan_page.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_raft_pager {
    struct sherd_client *client;
    struct sherd_bytes node_prefix; /* as the nodes know it, so it names the namespace */
    struct sherd_bytes after;       /* without a position: the key to begin behind, or empty */
    struct sherd_page_buffer *buffer;
    sherd_done_fn *done;
    void *context;
    uint64_t position; /* all keys before it have been handed out; 0: none */

    bool is_at_end;
    size_t wanted;
    struct sherd_exchange exchange;
};

/* Adds about `wanted` keys to the buffer, and then calls `done` from a poll. */
void sherd_raft_pager_fetch(struct sherd_raft_pager *p, size_t wanted);

/* Breaks off what is under way. A zeroed pager is allowed. */
void sherd_raft_pager_fini(struct sherd_raft_pager *p);

#endif
