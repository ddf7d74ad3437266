#include "server/recovery/throttle.h"

#include <sys/param.h>

#include "coord/wire/message.h"

enum {
    PAGE_BYTES_MIN = 64 << 10,
    PAGE_BYTES_MAX = 512 << 10, /* larger ones are copied outside the processor's cache */
    SCAN_PAGE_BYTES = 8 << 10,  /* with a cap: all nodes scan at once, each with several passes */
    RECORD_BYTES = 1024,        /* to rebuild a shard, however small, is as much work as so many */
    CATCH_UP_TIMES = 8,         /* so many records more: it passes most of them by */
    SLACK_PART = 4,             /* of the quickest answer: so much longer is no wait */
    SLACK_US_MAX = 1000,
    REST_TIMES = 10,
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

uint64_t sherd_throttle_rest_ms(const struct sherd_throttle *t, uint64_t now_us)
{
    return gives_way(t) && now_us < t->due_us ? (t->due_us - now_us + 500) / 1000 : 0;
}

bool sherd_throttle_allows(const struct sherd_throttle *t, enum sherd_pass_kind kind,
                           uint64_t now_us)
{
    if (sherd_throttle_rest_ms(t, now_us) > 0) return false;
    return kind == SHERD_PASS_CATCH_UP || sherd_rate_allows(&t->rate);
}

/* The time that so many per cent of a whole round take at the cap. */
static uint64_t time_us(const struct sherd_throttle *t, unsigned percent)
{
    uint64_t bytes = (uint64_t)sherd_throttle_page_bytes(t, SHERD_PASS_REBUILD) * percent / 100;
    uint64_t rate = t->rate.bytes_per_second;

    return rate == 0 ? 0 : bytes * 1000000 / rate;
}

void sherd_throttle_asked(struct sherd_throttle *t, struct sherd_round round)
{
    t->due_us = round.asked_us + time_us(t, round.percent * SLOWEST_TIMES);
}

void sherd_throttle_answered(struct sherd_throttle *t, struct sherd_round round, bool met_clients,
                             uint64_t now_us)
{
    uint64_t took_us = now_us - round.asked_us, rest_us = 0, period_us;
    uint64_t prompt_us = took_us + MIN(took_us / SLACK_PART, SLACK_US_MAX);

    t->is_alone = !met_clients;
    /* A round that took no time reached nobody. */
    if (took_us != 0 && (t->prompt_us == 0 || prompt_us < t->prompt_us)) t->prompt_us = prompt_us;
    if (took_us > t->prompt_us) rest_us = (took_us - t->prompt_us) * REST_TIMES;
    period_us = MAX((took_us + rest_us) * round.percent / 100, time_us(t, round.percent));
    t->due_us = MIN(t->due_us, round.asked_us + period_us);
}

void sherd_throttle_forget(struct sherd_throttle *t)
{
    t->is_alone = false;
    t->due_us = t->prompt_us = 0;
}
