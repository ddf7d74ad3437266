#include "server/recovery/forget.h"

#include <bsd/sys/queue.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "coord/replica/collect.h"
#include "coord/wire/wire.h"
#include "server/common/dead_page.h"

enum {
    LIST_MS = 100, /* each step of a round costs a disk one sync, so they share a beat */
    PAGE_BYTES = 128 << 10,
    CALL_TIMEOUT_MS = 5000,
    HELD_BYTES_MAX = 4 << 20, /* of all rounds; further tombstones wait in the store */
};

struct round {
    TAILQ_ENTRY(round) link;
    struct sherd_dead_batch batch; /* its items lie in `bytes` */
    size_t allocated;
    size_t count;       /* of keys; after the first answer, of those that still have a verdict */
    unsigned waiting;   /* answers to the CONFIRM */
    uint32_t pause_ms;  /* the longest that a voter wants */
    uint64_t forget_ms; /* monotonic: when the pause ends */
    uint8_t *verdicts;  /* for each key: every voter so far has stored it */
    uint8_t bytes[];
};

struct sherd_forget {
    TAILQ_HEAD(, round) rounds;
    size_t held_bytes;
    uint64_t list_ms; /* when the next page is due */
    bool is_listing;
    /* Of the last turn; both outlive the engine. */
    const struct sherd_sealed *sealed;
    const struct sherd_turn *turn;
};

int sherd_forget_new(struct sherd_forget **out)
{
    *out = calloc(1, sizeof(**out));
    if (!*out) return -ENOMEM;
    TAILQ_INIT(&(*out)->rounds);
    return 0;
}

static void end_round(struct sherd_forget *f, struct round *r)
{
    TAILQ_REMOVE(&f->rounds, r, link);
    f->held_bytes -= r->allocated;
    free(r);
}

void sherd_forget_free(struct sherd_forget *f)
{
    if (!f) return;
    for (struct round *r = TAILQ_FIRST(&f->rounds), *next; r; r = next) {
        next = TAILQ_NEXT(r, link);
        free(r);
    }
    free(f);
}

/* NULL if the batch's epoch is over, or not clean. */
static const struct sherd_partition *partition_of(const struct sherd_forget *f,
                                                  const struct sherd_dead_batch *batch)
{
    const struct sherd_map *map = f->sealed->map;

    if (!map || batch->partition >= map->partition_count) return NULL;

    const struct sherd_partition *p = &map->partitions[batch->partition];
    return p->epoch == batch->epoch && sherd_partition_is_clean(p) ? p : NULL;
}

/* Returns the number of voters to which it was sent. */
static unsigned send_to_voters(struct sherd_forget *f, const struct sherd_dead_batch *batch,
                               uint8_t kind, sherd_call_done *done, void *context)
{
    const struct sherd_partition *p = partition_of(f, batch);
    struct sherd_request request = {.kind = kind,
                                    .epoch = batch->epoch,
                                    .partition = batch->partition,
                                    .since = batch->number,
                                    .body = batch->items,
                                    .shard_frame = -1};
    unsigned sent = 0;

    for (uint32_t rest = p ? p->voters : 0; rest != 0; rest &= rest - 1) {
        request.slot = sherd_slots_first(rest);
        sent += sherd_engine_call(f->turn->engine, p->node[request.slot], &request, CALL_TIMEOUT_MS,
                                  done, context) == 0;
    }
    return sent;
}

static void on_confirmed(void *context, const struct sherd_answer *answer)
{
    struct round *r = context;

    r->waiting--;
    if (!answer || answer->kind != SHERD_PAGE || answer->body.size < SHERD_VERDICTS_AT) {
        r->count = 0;
        return;
    }

    struct sherd_bytes_reader body = sherd_bytes_read(answer->body);
    uint32_t pause_ms = sherd_bytes_take_u32(&body);

    r->count = MIN(r->count, sherd_bytes_left(&body));
    for (size_t i = 0; i < r->count; i++)
        r->verdicts[i] &= sherd_bytes_take_u8(&body);
    r->pause_ms = MAX(r->pause_ms, MIN(pause_ms, SHERD_CLOCK_BEHIND_MAX_MS));
    r->forget_ms = sherd_clock_now_us() / 1000 + r->pause_ms;
}

static void begin_round(struct sherd_forget *f, const struct sherd_dead_batch *batch)
{
    const struct sherd_partition *p = partition_of(f, batch);
    size_t size = batch->items.size;
    /* No item is shorter than a ballot. */
    size_t count = MIN(size / sizeof(struct sherd_ballot), SHERD_BATCH_KEYS_MAX);
    size_t allocated = sizeof(struct round) + size + count;

    if (!p || !sherd_turn_hears(f->turn, p, p->voters)) return;

    struct round *r = malloc(allocated);
    if (!r) return;
    *r = (struct round){.batch = *batch, .allocated = allocated, .count = count};
    r->batch.items.data = memcpy(r->bytes, batch->items.data, size);
    r->verdicts = memset(r->bytes + size, 1, count);
    TAILQ_INSERT_TAIL(&f->rounds, r, link);
    f->held_bytes += allocated;
    r->waiting = send_to_voters(f, &r->batch, SHERD_CONFIRM, on_confirmed, r);
    if (r->waiting != sherd_slots_count(p->voters)) r->count = 0;
}

/* Removes the keys that some voter has not stored, and returns how many are left. */
static size_t keep_confirmed(struct round *r)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    size_t size = 0, kept = 0;
    uint8_t count = 0;

    for (size_t i = 0, begin = 0, at = 0; i < r->count; i++, begin = at) {
        if (sherd_wire_next_item(r->batch.items, &at, &key, entries, &count) < 0) break;
        if (!r->verdicts[i]) continue;
        memmove(r->bytes + size, r->bytes + begin, at - begin);
        size += at - begin;
        kept++;
    }
    r->batch.items.size = size;
    return kept;
}

/* A voter that has missed it finds its tombstones in its background scan. */
static void on_forgotten(void *context, const struct sherd_answer *answer)
{
    (void)context;
    (void)answer;
}

static void finish_round(struct sherd_forget *f, struct round *r)
{
    size_t kept = keep_confirmed(r);

    if (kept != 0 && send_to_voters(f, &r->batch, SHERD_FORGET, on_forgotten, f) != 0)
        atomic_fetch_add(&f->turn->progress->forgotten, kept);
    end_round(f, r);
}

static void on_page(void *context, const struct sherd_answer *answer)
{
    struct sherd_forget *f = context;
    struct sherd_dead_batch batch;

    f->is_listing = false;
    if (!answer || answer->kind != SHERD_PAGE || answer->body.size == 0) return;
    if (!(answer->flags & SHERD_ANSWER_END)) f->list_ms = 0;
    for (struct sherd_bytes_reader page = sherd_bytes_read(answer->body);
         sherd_dead_take(&page, &batch);)
        begin_round(f, &batch);
}

void sherd_forget_turn(struct sherd_forget *f, const struct sherd_sealed *sealed,
                       const struct sherd_turn *t)
{
    const struct sherd_request list = {
        .kind = SHERD_LIST, .what = SHERD_LIST_DEAD, .limit = PAGE_BYTES, .shard_frame = -1};

    f->sealed = sealed;
    f->turn = t;
    if (t->now_ms < f->list_ms || f->is_listing) return;
    f->list_ms = t->now_ms + LIST_MS;
    for (struct round *r = TAILQ_FIRST(&f->rounds), *next; r; r = next) {
        next = TAILQ_NEXT(r, link);
        if (r->waiting == 0 && (r->count == 0 || t->now_ms >= r->forget_ms)) finish_round(f, r);
    }
    if (f->held_bytes < HELD_BYTES_MAX)
        f->is_listing =
            sherd_engine_call(t->engine, t->self, &list, CALL_TIMEOUT_MS, on_page, f) == 0;
}
