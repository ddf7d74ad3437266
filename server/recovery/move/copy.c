#include "server/recovery/move/copy.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "coord/base/bytes.h"

enum {
    TIMEOUT_MS = 10000, /* a page may have many large shards, and wait for a slow disk */
    CHANGES_BYTES = 512 << 10,
    PENDING_MANY = 256, /* so many changes are fetched between two pages of the comparison */
    PENDING_FEW = 4,    /* so many can be left for the freeze */
    FOLLOW_MS = 25,     /* between requests for changes, once none were left */
    FROZEN_MS = 1,      /* ... while the partition waits for this copy */
    RETRY_MS = 5,       /* doubled with each failure in a row */
    DOUBLINGS_MAX = 7,
};

static void end_step(struct sherd_copy *copy)
{
    free(copy->body);
    copy->body = NULL;
    copy->step = 0;
}

void sherd_copy_fini(struct sherd_copy *copy)
{
    sherd_engine_cancel(copy->turn->engine, copy);
    end_step(copy);
}

static void back_off(struct sherd_copy *copy)
{
    copy->due_ms = sherd_clock_now_us() / 1000 + ((uint64_t)RETRY_MS << copy->failures);
    if (copy->failures < DOUBLINGS_MAX) copy->failures++;
}

static void end_run(struct sherd_copy *copy)
{
    end_step(copy);
    copy->run = copy->from = 0;
    copy->is_compared = copy->is_caught_up = false;
    copy->page.pending = 0;
    back_off(copy);
}

/* Makes the request that the next turn sends. */
static void prepare(struct sherd_copy *copy, enum sherd_mirror_step step,
                    struct sherd_bytes payload)
{
    struct sherd_mirror_request r = {
        .step = (uint8_t)step,
        .incarnation = copy->incarnation,
        .run = copy->run,
        .from = copy->from,
        .limit = step == SHERD_MIRROR_CHANGES
                     ? CHANGES_BYTES
                     : sherd_throttle_page_bytes(copy->throttle, SHERD_PASS_REBUILD),
    };

    end_step(copy);
    copy->body_size = SHERD_MIRROR_REQUEST_BYTES + payload.size;
    copy->body = malloc(copy->body_size);
    if (!copy->body) {
        end_run(copy);
        return;
    }
    sherd_mirror_put_request(copy->body, &r);
    sherd_bytes_put(copy->body + SHERD_MIRROR_REQUEST_BYTES, payload);
    copy->step = r.step;
}

static void count_page(const struct sherd_copy *copy, struct sherd_bytes items)
{
    struct sherd_mirror_item item;
    uint64_t keys = 0, bytes = 0;

    for (size_t at = 0; sherd_mirror_next_item(items, &at, &item) == 0;) {
        keys += item.kind != SHERD_MIRROR_GONE;
        bytes += sherd_entries_shard_bytes(item.record.entries, item.record.count);
    }
    atomic_fetch_add(&copy->turn->progress->moved_keys, keys);
    atomic_fetch_add(&copy->turn->progress->moved_bytes, bytes);
}

/* The last page is in the own store, as durably as that promises. */
static void note_stored(struct sherd_copy *copy)
{
    const struct sherd_mirror_page *page = &copy->page;

    end_step(copy);
    copy->failures = 0;
    copy->is_compared = page->reached == UINT64_MAX;
    copy->from = page->reached + 1;
    if (!copy->is_compared) return;
    if (page->pending <= PENDING_FEW) copy->is_caught_up = true;
    if (page->pending != 0) return;
    copy->complete_in = page->frozen_in;
    copy->due_ms = sherd_clock_now_us() / 1000 + (copy->frozen_in != 0 ? FROZEN_MS : FOLLOW_MS);
}

static void take_page(struct sherd_copy *copy, const struct sherd_answer *answer)
{
    copy->source = copy->step;
    if (!sherd_mirror_take_page(answer->body, &copy->page)) {
        end_run(copy);
        return;
    }
    count_page(copy, copy->page.items);
    if (copy->source == SHERD_MIRROR_COMPARE) {
        uint32_t whole = sherd_throttle_page_bytes(copy->throttle, SHERD_PASS_REBUILD);

        sherd_rate_take(&copy->throttle->rate, answer->body.size);
        copy->round.percent = (unsigned)MIN(answer->body.size * 100 / whole + 1, 100);
        sherd_throttle_answered(copy->throttle, copy->round,
                                (answer->flags & SHERD_ANSWER_BUSY) != 0, sherd_clock_now_us());
    }
    /* A page of a freeze brings the floor, too. */
    if (copy->page.items.size == 0 && copy->page.frozen_in == 0)
        note_stored(copy);
    else
        prepare(copy, SHERD_MIRROR_STORE, answer->body);
}

static bool is_for_lack_of_space(const struct sherd_answer *a)
{
    return a->kind == SHERD_NACK &&
           (a->reason == SHERD_REASON_FULL || a->reason == SHERD_REASON_STORE_FULL);
}

static void on_answer(void *context, const struct sherd_answer *answer)
{
    struct sherd_copy *copy = context;

    copy->is_asking = false;
    if (answer && is_for_lack_of_space(answer))
        back_off(copy);
    else if (!answer || answer->kind != SHERD_RESULT)
        end_run(copy);
    else if (copy->step == SHERD_MIRROR_SUMMARIZE)
        prepare(copy, SHERD_MIRROR_COMPARE, answer->body);
    else if (copy->step == SHERD_MIRROR_STORE)
        note_stored(copy);
    else
        take_page(copy, answer);
}

static void ask(struct sherd_copy *copy)
{
    bool is_own = copy->step == SHERD_MIRROR_SUMMARIZE || copy->step == SHERD_MIRROR_STORE;
    struct sherd_request r = {
        .kind = SHERD_MIRROR,
        .partition = copy->partition,
        .body = {copy->body, copy->body_size},
        .shard_frame = -1,
    };

    if (copy->step == SHERD_MIRROR_COMPARE) copy->round.asked_us = copy->turn->now_us;
    copy->is_asking =
        sherd_engine_call(copy->turn->engine, is_own ? copy->turn->self : copy->holder, &r,
                          TIMEOUT_MS, on_answer, copy) == 0;
    if (!copy->is_asking) back_off(copy);
}

static void begin_step(struct sherd_copy *copy, bool may_compare)
{
    static const struct sherd_bytes nothing = {NULL, 0};
    bool is_behind = copy->page.pending >= PENDING_MANY && copy->source == SHERD_MIRROR_COMPARE;

    if (copy->is_compared || is_behind) {
        prepare(copy, SHERD_MIRROR_CHANGES, nothing);
    } else if (may_compare) {
        while (copy->run == 0)
            arc4random_buf(&copy->run, sizeof(copy->run));
        copy->round = (struct sherd_round){.asked_us = copy->turn->now_us, .percent = 100};
        sherd_throttle_asked(copy->throttle, copy->round);
        prepare(copy, SHERD_MIRROR_SUMMARIZE, nothing);
    }
}

bool sherd_copy_is_comparing(const struct sherd_copy *copy)
{
    return !copy->is_compared && copy->step != 0;
}

uint32_t sherd_copy_turn(struct sherd_copy *copy, bool may_compare)
{
    uint64_t now_ms = copy->turn->now_ms;

    if (copy->is_asking || (copy->frozen_in != 0 && copy->complete_in == copy->frozen_in))
        return UINT32_MAX;
    if (copy->frozen_in != 0 && copy->failures == 0)
        copy->due_ms = MIN(copy->due_ms, now_ms + FROZEN_MS);
    if (now_ms >= copy->due_ms && copy->step == 0) begin_step(copy, may_compare);
    if (now_ms >= copy->due_ms && copy->step != 0) ask(copy);
    return now_ms < copy->due_ms ? (uint32_t)(copy->due_ms - now_ms) : UINT32_MAX;
}
