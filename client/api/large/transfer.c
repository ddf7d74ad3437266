#include "client/api/large/transfer.h"

#include <stdatomic.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/clock.h"

enum {
    BUDGET_PIECES = 32,
    NEARBY_PIECES = 8,   /* keep nodes and disks busy that are no distance away */
    US_A_PIECE = 2000,   /* at a gigabyte a second */
    UNCERTAIN_TRIES = 5, /* each has reached some nodes, so it is not an outage */
    OUTAGE_TRIES = 2,
    SPACE_US = 3000000,
    SPACE_PAUSE_US = 100000,
};

static atomic_uint wide_windows;

void sherd_window_widen(struct sherd_window *w, struct sherd_client *c)
{
    uint64_t on_the_way = sherd_engine_round_trip_us(sherd_client_engine(c)) / US_A_PIECE;

    if (w->pieces == 0) wide_windows++;
    w->pieces = MAX(w->pieces, SHERD_WINDOW_PIECES);
    if (w->pieces < MIN(NEARBY_PIECES + 2 * on_the_way, BUDGET_PIECES)) w->pieces++;
}

unsigned sherd_window_size(const struct sherd_window *w)
{
    unsigned share = w->pieces != 0 ? BUDGET_PIECES / wide_windows : 0;

    return MAX(MIN(w->pieces, share), SHERD_WINDOW_PIECES);
}

void sherd_window_fini(struct sherd_window *w)
{
    if (w->pieces != 0) wide_windows--;
    w->pieces = 0;
}

bool sherd_piece_may_retry(enum sherd_outcome outcome, unsigned attempts)
{
    if (outcome == SHERD_UNCERTAIN) return attempts < UNCERTAIN_TRIES;
    return attempts < OUTAGE_TRIES &&
           (outcome == SHERD_TIMEOUT || outcome == SHERD_NO_QUORUM || outcome == SHERD_NO_CLUSTER ||
            outcome == SHERD_DAMAGED || outcome == SHERD_CLOCK);
}

static void stay(void *trip)
{
    struct sherd_piece_job *job = trip;

    job->done(job);
}

bool sherd_piece_job_start(struct sherd_piece_job *job, struct sherd_client *c, bool may_carry)
{
    const struct sherd_carrier *carrier = sherd_client_carrier(c);

    if (may_carry && carrier->carry && carrier->carry(carrier->context, job)) return true;
    job->leave = stay;
    job->trip = job;
    job->run(job, c);
    return false;
}

void sherd_blob_set_carrier(struct sherd_client *c,
                            bool (*carry)(void *context, struct sherd_piece_job *job),
                            void *context)
{
    *sherd_client_carrier(c) = (struct sherd_carrier){.carry = carry, .context = context};
}

enum sherd_space_verdict sherd_space_wait_judge(struct sherd_space_wait *wait)
{
    uint64_t now_us = sherd_clock_now_us();

    if (wait->until_us == 0) wait->until_us = now_us + SPACE_US;
    if (wait->again_us == 0 && now_us + SPACE_PAUSE_US >= wait->until_us) return SHERD_SPACE_OVER;
    if (wait->again_us == 0) wait->again_us = now_us + SPACE_PAUSE_US;
    if (now_us < wait->again_us) return SHERD_SPACE_PAUSE;
    wait->again_us = 0;
    return SHERD_SPACE_AGAIN;
}
