#include "tests/chaos/faults/allowance.h"

enum { SILENCE_MIN_MS = 50 };

bool allowance_may_lose_one(const struct allowance *a)
{
    const struct chaos *c = a->chaos;

    return !a->losing && c->looked_us + ALLOWANCE_FRESH_US > test_now_us() &&
           c->weak < (c->m > 1 ? 2 : 1);
}

void allowance_lose(struct allowance *a, struct fault *x)
{
    x->loses = true;
    a->losing = true;
    a->back_us = 0;
}

static void note_end_of_episode(struct allowance *a)
{
    if (a->chaos->heard_us > a->silent_us && test_now_us() > a->silent_us) a->episode_us = 0;
}

bool allowance_hide_one(struct allowance *a, struct fault *x)
{
    note_end_of_episode(a);
    if (a->episode_us != 0 || !allowance_may_lose_one(a)) return false;
    allowance_lose(a, x);
    x->silences = true;
    a->episode_us = a->silent_us = test_now_us();
    return true;
}

bool allowance_silence(struct allowance *a, struct fault *x, uint32_t nodes, uint32_t *ms)
{
    uint64_t now_us = test_now_us(), limit_us = (uint64_t)a->chaos->vacate_after_ms * 500, end_us;
    bool one = (nodes & (nodes - 1)) == 0;

    note_end_of_episode(a);
    if (*ms * 1000ull > limit_us && one && a->episode_us == 0 && allowance_may_lose_one(a))
        allowance_lose(a, x);
    else if (a->episode_us != 0)
        limit_us = a->episode_us + limit_us > now_us ? a->episode_us + limit_us - now_us : 0;
    if (!x->loses && *ms * 1000ull > limit_us) *ms = (uint32_t)(limit_us / 1000);
    if (*ms < SILENCE_MIN_MS) return false;
    x->silences = true;
    end_us = now_us + *ms * 1000ull;
    if (a->episode_us == 0) a->episode_us = now_us;
    if (a->silent_us < end_us) a->silent_us = end_us;
    return true;
}

void allowance_end_fault(struct allowance *a, struct fault *x)
{
    struct chaos *c = a->chaos;

    /* On a busy machine it ends late: the keeper may have given away slots by now. */
    if (x->silences && !x->loses && a->episode_us != 0 &&
        a->episode_us + c->vacate_after_ms * 750ull < test_now_us()) {
        chaos_say(c, "this took too long: the keeper may have given away slots");
        allowance_lose(a, x);
    }
    if (x->silences && a->silent_us < test_now_us()) a->silent_us = test_now_us();
    if (x->loses) a->back_us = test_now_us();
}
