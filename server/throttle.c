#include "server/throttle.h"

#include <sys/param.h>

#include "coord/message.h"

enum {
    PAGE_BYTES_MIN = 64 << 10,
    PAGE_BYTES_MAX = 512 << 10, /* larger ones are copied outside the processor's cache */
    SCAN_PAGE_BYTES = 8 << 10,  /* with a cap: all nodes scan at once, each with several passes */
    RECORD_BYTES = 1024,        /* to rebuild a shard, however small, is as much work as so many */
    CATCH_UP_TIMES = 8,         /* so many records more: it passes most of them by */
    SLACK_PART = 4,             /* of the quickest answer: so much longer is no wait */
    SLACK_US_MAX = 1000,
    REST_TIMES = 12,
    SPREAD_US_MAX = 12000, /* a key that is written between the pages of a round needs a repair */
    SLOWEST_TIMES = 16,
};

static bool gives_way(const struct sherd_throttle *t)
{
    return t->rate.bytes_per_second != 0 && !t->is_urgent && !t->is_alone;
}

uint32_t sherd_throttle_page_bytes(const struct sherd_throttle *t, enum sherd_pass_kind kind)
{
    uint64_t bytes = t->rate.bytes_per_second / 1000;

    if (kind == SHERD_PASS_SCAN && t->rate.bytes_per_second != 0) return SCAN_PAGE_BYTES;
    if (kind != SHERD_PASS_REBUILD) return PAGE_BYTES_MIN; /* keys alone */
    if (t->rate.bytes_per_second == 0) return PAGE_BYTES_MAX;
    return (uint32_t)MIN(MAX(bytes, PAGE_BYTES_MIN), PAGE_BYTES_MAX);
}

uint16_t sherd_throttle_page_records(const struct sherd_throttle *t, enum sherd_pass_kind kind)
{
    uint32_t records = sherd_throttle_page_bytes(t, SHERD_PASS_REBUILD) / RECORD_BYTES;

    if (!gives_way(t)) return SHERD_LIST_RECORDS_MOST;
    return (uint16_t)(kind == SHERD_PASS_CATCH_UP ? records * CATCH_UP_TIMES : records);
}

/* The time that so many per cent of a whole round take at the cap. */
static uint64_t time_us(const struct sherd_throttle *t, unsigned percent)
{
    uint64_t bytes = (uint64_t)sherd_throttle_page_bytes(t, SHERD_PASS_REBUILD) * percent / 100;
    uint64_t rate = t->rate.bytes_per_second;

    return rate == 0 ? 0 : bytes * 1000000 / rate;
}

/* The time that they take at the present pace. */
static uint64_t period_us(const struct sherd_throttle *t, unsigned percent)
{
    return t->period_us == 0 ? time_us(t, percent * SLOWEST_TIMES) : t->period_us * percent / 100;
}

static uint64_t ms_until(const struct sherd_throttle *t, uint64_t due_us, uint64_t now_us)
{
    return gives_way(t) && now_us < due_us ? (due_us - now_us + 500) / 1000 : 0;
}

bool sherd_throttle_allows(const struct sherd_throttle *t, enum sherd_pass_kind kind,
                           uint64_t now_us)
{
    if (ms_until(t, t->due_us, now_us) > 0) return false;
    return kind == SHERD_PASS_CATCH_UP || sherd_rate_allows(&t->rate);
}

void sherd_throttle_begin(struct sherd_throttle *t, const struct sherd_round *round)
{
    t->begun_us = round->begun_us;
    t->due_us = round->begun_us + time_us(t, round->percent * SLOWEST_TIMES);
}

uint64_t sherd_throttle_rest_ms(const struct sherd_throttle *t, const struct sherd_round *round,
                                uint64_t now_us)
{
    uint64_t period = period_us(t, round->percent);
    uint64_t spread_us = MIN(period - MIN(period, t->took_us), SPREAD_US_MAX);

    if (round->pages_asked == round->pages) return ms_until(t, t->due_us, now_us);
    return ms_until(t, round->begun_us + spread_us * round->pages_asked / round->pages, now_us);
}

void sherd_throttle_page_came(struct sherd_throttle *t, struct sherd_round *round, uint16_t node,
                              uint64_t took_us)
{
    uint64_t with_slack_us = took_us + MIN(took_us / SLACK_PART, SLACK_US_MAX);
    uint64_t *prompt_us = &t->prompt_us[node];

    if (*prompt_us == 0 || with_slack_us < *prompt_us) *prompt_us = with_slack_us;
    round->took_us = MAX(round->took_us, took_us);
    if (took_us > *prompt_us) round->waited_us = MAX(round->waited_us, took_us - *prompt_us);
}

void sherd_throttle_end(struct sherd_throttle *t, const struct sherd_round *round, bool met_clients)
{
    uint64_t wanted_us = MAX(round->took_us + round->waited_us * REST_TIMES, time_us(t, 100));

    t->is_alone = !met_clients;
    /* Half the way only: one round says little. */
    t->period_us = (period_us(t, 100) + MIN(wanted_us, time_us(t, 100 * SLOWEST_TIMES))) / 2;
    t->took_us = round->took_us;
    if (round->begun_us != t->begun_us) return; /* another has begun, and has its time */
    t->due_us = MIN(t->due_us, round->begun_us + period_us(t, round->percent));
}

void sherd_throttle_forget(struct sherd_throttle *t)
{
    *t = (struct sherd_throttle){.rate = t->rate};
}
