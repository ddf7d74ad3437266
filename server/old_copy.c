/* old_copy.c - a service does not serve from a store that has gone back in time (serial.h). */
#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "client/clock.h"
#include "client/log.h"
#include "server/service_parts.h"

enum { VERDICT_WAIT_US = 1000000, VERDICT_LOOK_US = 1000 };

int sherd_service_heed_keeper(struct sherd_service *s)
{
    struct sherd_serial *serial = &s->serial;
    bool is_written_down = sherd_serial_is_behind(serial);

    sherd_serial_hear(serial, atomic_load(&s->progress->serial_heard));
    if (!sherd_serial_is_refused(serial)) return 0;
    if (!is_written_down) {
        s->unsaved = true;
        sherd_service_sync(s); /* if that fails, the keeper has to say it again at the next start */
    }
    log_error("the store in %s is an old copy, or a copy of it has run (serial %" PRIu64
              ", the keeper has heard %" PRIu64
              "): start with the right one; or, only if the other nodes have theirs, move it away "
              "to have this node rebuilt. Else see \"Backups\" in README, and what follows it",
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
