#include "client/engine/near/follower.h"

#include <errno.h>
#include <stdlib.h>

#include "coord/base/bytes.h"
#include "coord/operation/feed.h"
#include "coord/operation/watch_origin.h"
#include "coord/wire/wire.h"

enum {
    PAGE_BYTES = 256 << 10,
    ANSWER_MS = 2000,
    HEAD_BYTES = 16 + SHERD_WATCH_ORIGIN_BYTES,
};

struct sherd_near_follower *sherd_near_follower_new(const struct sherd_near_listener *listener,
                                                    uint16_t ns)
{
    struct sherd_near_follower *f = calloc(1, sizeof(*f));

    if (!f) return NULL;
    f->listener = listener;
    f->ns = ns;
    for (unsigned i = 0; i < SHERD_NODES_MAX; i++)
        f->streams[i].owner = f;
    return f;
}

void sherd_near_follower_free(struct sherd_near_follower *f)
{
    for (unsigned i = 0; i < SHERD_NODES_MAX; i++)
        if (f->streams[i].is_asked) sherd_calls_cancel(f->listener->calls, &f->streams[i]);
    free(f);
}

/* Returns false if the page is malformed. */
static bool pass_on_items(const struct sherd_near_follower *f, struct sherd_bytes page)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    uint8_t count = 0;
    size_t at = HEAD_BYTES;
    int rc;

    while ((rc = sherd_wire_next_item(page, &at, &key, entries, &count)) == 0) {
        if (count == 0 || sherd_key_namespace(key) != f->ns) continue;
        f->listener->on_change(f->listener->context,
                               (struct sherd_near_key){f->ns, sherd_key_within(key)},
                               entries[count - 1].version);
    }
    return rc == -ENODATA;
}

static void on_page(void *context, const struct sherd_answer *a)
{
    struct sherd_near_stream *s = context;
    struct sherd_near_follower *f = s->owner;
    const struct sherd_near_listener *l = f->listener;

    s->is_asked = false;
    if (!a || a->kind != SHERD_PAGE) return;

    struct sherd_bytes_reader in = sherd_bytes_read(a->body);
    uint64_t from = sherd_bytes_take_u64(&in), next = sherd_bytes_take_u64(&in);
    const struct sherd_watch_origin origin = sherd_watch_origin_take(&in);

    if (in.broken || next == 0) return;
    if (from != s->position || from == 0) l->on_gap(l->context, f->ns);
    s->position = pass_on_items(f, a->body) ? next : 0;
    if (s->position == 0) return;
    if (origin.map_version > l->current->map->version)
        sherd_current_map_ask(l->current, NULL, 0); /* its partitions may have other voters */
    else if (a->flags & SHERD_ANSWER_END)
        s->drained_us = s->asked_us;
    if ((a->flags & SHERD_ANSWER_END) == 0) f->due_us = 0;
}

void sherd_near_follower_ask(struct sherd_near_follower *f, uint64_t now_us)
{
    const struct sherd_near_listener *l = f->listener;
    uint8_t prefix[SHERD_KEY_BYTES_MAX];
    struct sherd_request r = {
        .kind = SHERD_LIST,
        .what = SHERD_LIST_CHANGES,
        .flags = SHERD_FEED_WITH_ATTEMPTS,
        .limit = PAGE_BYTES,
        .body = {prefix, sherd_key_in(f->ns, (struct sherd_bytes){"", 0}, prefix)},
        .shard_frame = -1,
    };

    f->due_us = now_us + l->interval_us;
    for (uint16_t node = 0; node < l->current->map->node_count; node++) {
        struct sherd_near_stream *s = &f->streams[node];

        if (s->is_asked) continue;
        r.since = s->position;
        s->asked_us = now_us;
        s->is_asked = sherd_calls_make(l->calls, node, &r, ANSWER_MS, on_page, s) == 0;
    }
}
