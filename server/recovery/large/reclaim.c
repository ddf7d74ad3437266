#include "server/recovery/large/reclaim.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "coord/base/assert.h"
#include "coord/map/namespace.h"
#include "coord/operation/large/chunk.h"
#include "server/recovery/large/disposal.h"

enum {
    NOTES_MAX = 4096,
    WORKERS = 8, /* uploads at a time */
    LANES = 8,   /* chunks of each at a time */
    /* A reader that has just found the value needs a moment to take its lease. */
    GRACE_MS = 500,
    /* Clients whose time lags still see the value, and may give it a new expiry. */
    EXPIRY_GRACE_MS = 1000,
    RANK_MS = 1000,
    AGAIN_MS = 1000, /* after a failure, or while there is a lease */
    FAILURES_MAX = 100,
};

/* One more fate, which is not the service's news: a cache has evicted one of the chunks. */
enum { INCOMPLETE = SHERD_UPLOAD_EVICTED + 1 };

/* An upload that is dead, will expire, or is incomplete. */
struct note {
    struct sherd_upload_news news; /* its owner is `key` */
    uint64_t due_ms;
    unsigned failures;
    uint8_t key[];
};

/* Buries the value if it has expired, and then disposes of the chunks. */
struct worker {
    struct sherd_reclaim *all;
    struct note *note;  /* NULL if the worker is idle; it is not in the list meanwhile */
    struct sherd_op op; /* on the value's key */
    uint32_t next_chunk;
    struct sherd_disposal disposal;
    struct sherd_disposal_lane lanes[LANES];
};

struct sherd_reclaim {
    struct sherd_engine *engine;
    uint64_t now_ms;
    struct note *notes[NOTES_MAX + 1]; /* in the order in which they are due */
    size_t note_count;
    struct worker workers[WORKERS];
};

int sherd_reclaim_new(struct sherd_reclaim **out)
{
    *out = calloc(1, sizeof(**out));
    return *out ? 0 : -ENOMEM;
}

void sherd_reclaim_free(struct sherd_reclaim *r)
{
    if (!r) return;
    for (size_t i = 0; i < r->note_count; i++)
        free(r->notes[i]);
    for (unsigned i = 0; i < WORKERS; i++)
        free(r->workers[i].note);
    free(r);
}

/* ---- notes ---- */

static struct note *take_note(struct sherd_reclaim *r, size_t at)
{
    struct note *note = r->notes[at];

    r->note_count--;
    memmove(&r->notes[at], &r->notes[at + 1], (r->note_count - at) * sizeof(struct note *));
    return note;
}

/* If there are too many notes, the one that is due last is dropped. */
static void schedule(struct sherd_reclaim *r, struct note *note, uint64_t wait_ms)
{
    size_t at = r->note_count++;

    note->due_ms = r->now_ms + wait_ms;
    for (; at > 0 && r->notes[at - 1]->due_ms > note->due_ms; at--)
        r->notes[at] = r->notes[at - 1];
    r->notes[at] = note;
    if (r->note_count > NOTES_MAX) free(take_note(r, NOTES_MAX));
}

static bool is_same_upload(const struct sherd_upload_news *a, const struct sherd_upload_news *b)
{
    return a->upload.stamp == b->upload.stamp && a->upload.client == b->upload.client &&
           a->owner.size == b->owner.size && sherd_bytes_has_prefix(a->owner, b->owner);
}

/* Makes way for newer news of an upload. Returns false if it is already known to be dead. */
static bool drop_older_note(struct sherd_reclaim *r, const struct sherd_upload_news *news)
{
    for (size_t i = 0; i < r->note_count; i++) {
        const struct sherd_upload_news *older = &r->notes[i]->news;

        if (!is_same_upload(older, news)) continue;
        if (older->fate == SHERD_UPLOAD_DEAD || older->fate == SHERD_UPLOAD_EVICTED) return false;
        free(take_note(r, i));
        break;
    }
    return true;
}

static uint64_t wait_ms_of(const struct sherd_upload_news *news, uint64_t wall_ms)
{
    uint64_t turn_ms = news->rank * (uint64_t)RANK_MS;

    if (news->fate == SHERD_UPLOAD_EVICTED || news->fate == INCOMPLETE) return turn_ms;
    if (news->fate == SHERD_UPLOAD_DEAD) return turn_ms + GRACE_MS;

    uint64_t left_ms = MAX(news->expires_ms, wall_ms) - wall_ms;

    return turn_ms + EXPIRY_GRACE_MS + MIN(left_ms, UINT64_MAX / 2);
}

/* No other key can own chunks, though a faulty client may have stored a LARGE entry under one. */
static bool is_callers_key(struct sherd_bytes key)
{
    struct sherd_bytes within = sherd_key_within(key);

    return within.size > 0 && within.size <= SHERD_KEY_MAX &&
           *(const uint8_t *)within.data != SHERD_OWN_KEY;
}

static void hear(struct sherd_reclaim *r, const struct sherd_upload_news *news, uint64_t wall_ms)
{
    struct note *note;

    if (!is_callers_key(news->owner) || !drop_older_note(r, news)) return;
    if (news->fate == SHERD_UPLOAD_STANDS && news->expires_ms == 0) return;
    note = calloc(1, sizeof(*note) + news->owner.size);
    if (!note) return;
    note->news = *news;
    note->news.owner.data = memcpy(note->key, news->owner.data, news->owner.size);
    schedule(r, note, wait_ms_of(news, wall_ms));
}

/* ---- workers ---- */

static void drop_note(struct worker *w)
{
    free(w->note);
    w->note = NULL;
}

static void postpone(struct worker *w, uint64_t wait_ms)
{
    schedule(w->all, w->note, wait_ms);
    w->note = NULL;
}

static void fail(struct worker *w)
{
    if (++w->note->failures < FAILURES_MAX)
        postpone(w, AGAIN_MS);
    else
        drop_note(w);
}

static struct sherd_bytes chunk_key(const struct note *note, uint32_t index,
                                    uint8_t out[SHERD_KEY_BYTES_MAX])
{
    const struct sherd_upload_news *news = &note->news;
    const struct sherd_chunk chunk = {news->upload.stamp, news->upload.client, index,
                                      sherd_key_within(news->owner)};

    return (struct sherd_bytes){out,
                                sherd_chunk_key_in(sherd_key_namespace(news->owner), &chunk, out)};
}

static void submit(struct worker *w, struct sherd_op op)
{
    w->op = op;
    w->op.key = w->note->news.owner;
    w->op.timeout_ms = SHERD_JOB_TIMEOUT_MS;
    w->op.context = w;

    int rc = sherd_engine_submit(w->all->engine, &w->op);

    SHERD_ASSERT(rc == 0); /* only its key could be wrong, and is_callers_key() has seen that */
}

static size_t next_chunk(void *context, uint8_t key[static SHERD_KEY_BYTES_MAX])
{
    struct worker *w = context;

    if (w->next_chunk == w->note->news.upload.chunks) return 0;
    return chunk_key(w->note, w->next_chunk++, key).size;
}

static void on_disposed(void *context, enum sherd_disposal_end end)
{
    if (end == SHERD_DISPOSAL_LEASED)
        postpone(context, AGAIN_MS);
    else if (end == SHERD_DISPOSAL_FAILED)
        fail(context);
    else
        drop_note(context);
}

static void dispose(struct worker *w, bool heeds_leases)
{
    uint8_t key[SHERD_KEY_BYTES_MAX];

    w->next_chunk = 0;
    w->disposal = (struct sherd_disposal){.engine = w->all->engine,
                                          .next = next_chunk,
                                          .done = on_disposed,
                                          .context = w,
                                          .may_be_gone = true,
                                          .lanes = w->lanes,
                                          .lane_count = LANES};
    sherd_disposal_start(&w->disposal,
                         heeds_leases ? chunk_key(w->note, 0, key) : (struct sherd_bytes){});
}

/* After CONFLICT the key has a value. This node has missed that write, and others have its news. */
static void on_buried(struct sherd_op *op)
{
    struct worker *w = op->context;

    if (op->outcome == SHERD_OK) {
        w->note->news.fate = SHERD_UPLOAD_DEAD;
        postpone(w, 0);
    } else if (op->outcome == SHERD_CONFLICT || op->outcome == SHERD_NO_NAMESPACE) {
        drop_note(w);
    } else {
        fail(w);
    }
}

/* An expired value is not dead yet, because a touch that has read it in time can bring it back. An
 * ADD of a value that has long expired writes a tombstone with a new version, which prevents that.
 * It changes nothing if the key has a value. */
static void bury(struct worker *w)
{
    submit(w, (struct sherd_op){.kind = SHERD_OP_ADD, .expires_ms = 1, .done = on_buried});
}

/* The holders of the key get news of the eviction, and then delete the other chunks. */
static void on_incomplete(struct sherd_op *op)
{
    struct worker *w = op->context;
    const struct sherd_upload_name *upload = &w->note->news.upload;

    if (op->kind == SHERD_OP_LOOK && op->outcome == SHERD_OK && op->large == upload->stamp &&
        op->uploader == upload->client)
        submit(w, (struct sherd_op){.kind = SHERD_OP_EVICT,
                                    .use_expect = true,
                                    .expect = op->result.version,
                                    .done = on_incomplete});
    else
        drop_note(w); /* after a failure, the next reader removes the value */
}

static void start(struct sherd_reclaim *r, struct worker *w, struct note *note)
{
    w->all = r;
    w->note = note;
    if (note->news.fate == SHERD_UPLOAD_STANDS)
        bury(w);
    else if (note->news.fate == INCOMPLETE)
        submit(w, (struct sherd_op){.kind = SHERD_OP_LOOK, .done = on_incomplete});
    else
        dispose(w, note->news.fate == SHERD_UPLOAD_DEAD);
}

void sherd_reclaim_turn(struct sherd_reclaim *r, struct sherd_bytes news,
                        const struct sherd_turn *t)
{
    r->engine = t->engine;
    r->now_ms = t->now_ms;
    if (news.size > 0) {
        struct sherd_bytes_reader in = sherd_bytes_read(news);

        while (sherd_bytes_left(&in) > 0) {
            struct sherd_upload_news item = sherd_upload_news_take(&in);

            if (!in.broken && item.upload.chunks > 0) hear(r, &item, t->wall_ms);
        }
    }
    for (struct worker *w = r->workers; w < r->workers + WORKERS; w++) {
        if (r->note_count == 0 || r->notes[0]->due_ms > r->now_ms) return;
        if (!w->note) start(r, w, take_note(r, 0));
    }
}

void sherd_reclaim_note_evicted(struct sherd_reclaim *r, struct sherd_bytes key)
{
    struct sherd_upload_news news = {.fate = INCOMPLETE};
    uint8_t owner[SHERD_KEY_BYTES_MAX];
    struct sherd_chunk chunk;

    if (!sherd_chunk_parse(sherd_key_within(key), &chunk)) return;
    news.owner.data = owner;
    news.owner.size = sherd_key_in(sherd_key_namespace(key), chunk.owner, owner);
    news.upload = (struct sherd_upload_name){.stamp = chunk.stamp, .client = chunk.client};
    hear(r, &news, 0);
}
