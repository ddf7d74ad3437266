/* old_copy.c - a service does not serve from a store that has gone back in time (serial.h),
 * or that another has replaced (PROTOCOL 7.11). */
#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "client/clock.h"
#include "client/log.h"
#include "server/service_parts.h"

enum { VERDICT_WAIT_US = 1000000, VERDICT_LOOK_US = 1000 };

static bool holds_a_slot(const struct sherd_service *s)
{
    for (uint16_t i = 0; i < s->partitions.count; i++)
        if (s->states[i].incarnation != 0) return true;
    return false;
}

/* A new life is told so too, until a map names it; it holds no slot, and gets no warning. */
static void heed_replacement(struct sherd_service *s)
{
    bool was_replaced = sherd_partitions_is_replaced(&s->partitions);

    s->partitions.replaced_in = atomic_load(&s->progress->replaced_in);
    if (!was_replaced && sherd_partitions_is_replaced(&s->partitions) && holds_a_slot(s))
        log_warn("this store serves nothing: another has taken its place (it has map %" PRIu64
                 ", the keeper %" PRIu32 "). Start with that one, or see \"Backups\" in "
                 "server/OPERATIONS.md",
                 s->partitions.version, s->partitions.replaced_in);
}

int sherd_service_heed_keeper(struct sherd_service *s)
{
    struct sherd_serial *serial = &s->serial;
    bool is_written_down = sherd_serial_is_behind(serial);

    heed_replacement(s);
    sherd_serial_hear(serial, atomic_load(&s->progress->serial_heard));
    if (!sherd_serial_is_refused(serial)) return 0;
    if (!is_written_down) {
        s->unsaved = true;
        sherd_service_sync(s); /* if that fails, the keeper has to say it again at the next start */
    }
    log_error("the store in %s is an old copy, or a copy of it has run (serial %" PRIu64
              ", the keeper has heard %" PRIu64
              "): start with the right one; or, only if the other nodes have theirs, move it away "
              "to have this node rebuilt. Else see \"Backups\" in server/OPERATIONS.md",
              s->conf->state_dir, serial->own, serial->heard);
    return -EPERM;
}

/* The endpoint is bound already, though clients then wait too: a second server that is started by
 * mistake must fail before the keeper hears of it. */
int sherd_service_await_verdict(struct sherd_service *s)
{
    uint64_t until_us = sherd_clock_now_us() + VERDICT_WAIT_US;

    while (s->kept && !atomic_load(&s->progress->is_answered) && sherd_clock_now_us() < until_us)
        usleep(VERDICT_LOOK_US);
    return sherd_service_heed_keeper(s);
}
