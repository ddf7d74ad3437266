/* old_copy.c - a service does not serve from a store that has gone back in time (serial.h),
 * or that another has replaced (PROTOCOL 7.11). */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>

#include "client/base/log.h"
#include "server/service/service_parts.h"

static bool holds_a_slot(const struct sherd_service *s)
{
    for (uint16_t i = 0; i < s->partitions.count; i++)
        if (s->states[i].incarnation != 0) return true;
    return false;
}

/* A new incarnation is told so too, until a map names it. But it holds no slot. */
static bool is_replaced(struct sherd_service *s)
{
    bool has_renewed = s->map_incarnation != s->partitions.incarnation;

    s->partitions.replaced_in = atomic_load(&s->signals->replaced_in);
    if (!s->serial.is_on_disk) return false;
    return atomic_load(&s->signals->is_superseded) ||
           (sherd_partitions_is_replaced(&s->partitions) && !has_renewed && holds_a_slot(s));
}

/* In this order: the answer that confirms the store may also be one that exposes it. */
static void hear_serials(struct sherd_service *s)
{
    struct sherd_signals *p = s->signals;
    struct sherd_serial *serial = &s->serial;

    if (atomic_load(&p->is_confirmed)) serial->is_unconfirmed = false;
    if (atomic_load(&p->serial_missed) != 0) {
        uint64_t missed = atomic_exchange(&p->serial_missed, 0);

        sherd_serial_hear(serial, MAX(missed, serial->own + 1));
    }
    sherd_serial_hear(serial, atomic_load(&p->serial_heard));
    if (atomic_load(&p->is_serial_wanted) && atomic_exchange(&p->is_serial_wanted, false))
        serial->has_changes = true;
}

int sherd_service_heed_keeper(struct sherd_service *s)
{
    struct sherd_serial *serial = &s->serial;
    bool is_written_down = sherd_serial_is_behind(serial);

    if (is_replaced(s)) {
        log_warn("another store has taken the place of the one in %s: this store serves nothing "
                 "until the keeper has admitted it as a new one, and it is rebuilt",
                 s->conf->state_dir);
        return -EREMCHG;
    }
    hear_serials(s);
    if (!sherd_serial_is_refused(serial)) return 0;
    if (!is_written_down) {
        s->unsaved = true;
        sherd_service_sync(s); /* if that fails, it has to be said again at the next start */
    }
    log_error("the store in %s is an old copy, or a copy of it has run (generation %" PRIu64
              ", the cluster has seen %" PRIu64
              "): start with the right one; or, only if the other nodes have theirs, move it away "
              "to have this node rebuilt. Else see \"Backups\" in docs/operations.md",
              s->conf->state_dir, serial->own, serial->heard);
    return -EPERM;
}
