#include "server/node/rollback.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>

#include "client/base/log.h"

static bool holds_a_slot(const struct sherd_metadata *m)
{
    for (uint16_t i = 0; i < m->partitions->count; i++)
        if (m->partitions->states[i].incarnation != 0) return true;
    return false;
}

/* A new incarnation is told so too, until a map names it. But it holds no slot. */
static bool is_replaced(struct sherd_metadata *m)
{
    bool has_renewed = m->map_incarnation != m->partitions->incarnation;

    m->partitions->replaced_in = atomic_load(&m->signals->replaced_in);
    if (!m->serial.is_on_disk) return false;
    return atomic_load(&m->signals->is_superseded) ||
           (sherd_partitions_is_replaced(m->partitions) && !has_renewed && holds_a_slot(m));
}

/* In this order: the answer that confirms the store may also be one that exposes it. */
static void hear_serials(struct sherd_metadata *m)
{
    struct sherd_signals *p = m->signals;
    struct sherd_serial *serial = &m->serial;
    bool is_confirmed = atomic_load(&p->is_confirmed);

    if (atomic_load(&p->serial_missed) != 0) {
        uint64_t missed = atomic_exchange(&p->serial_missed, 0);

        sherd_serial_hear(serial, MAX(missed, serial->own + 1));
    }
    sherd_serial_hear(serial, atomic_load(&p->serial_heard));
    if (is_confirmed && !sherd_serial_is_refused(serial)) serial->is_unconfirmed = false;
    if (atomic_load(&p->is_serial_wanted) && atomic_exchange(&p->is_serial_wanted, false))
        serial->has_changes = true;
}

int sherd_rollback_check(struct sherd_metadata *m, const char *state_dir)
{
    struct sherd_serial *serial = &m->serial;
    bool is_written_down = sherd_serial_is_behind(serial);

    if (is_replaced(m)) {
        log_warn("another store has taken the place of the one in %s: this store serves nothing "
                 "until the keeper has admitted it as a new one, and it is rebuilt",
                 state_dir);
        return -EREMCHG;
    }
    hear_serials(m);
    if (!sherd_serial_is_refused(serial)) return 0;
    if (m->is_resumed) {
        log_warn("the memory image in %s was an old copy: this node begins empty and is rebuilt",
                 state_dir);
        return -EREMCHG;
    }
    if (!is_written_down) {
        m->unsaved = true;
        sherd_metadata_sync(m); /* if that fails, it has to be said again at the next start */
    }
    log_error("the store in %s is an old copy, or a copy of it has run (generation %" PRIu64
              ", the cluster has seen %" PRIu64
              "): start with the right one; or, only if the other nodes have theirs, move it away "
              "to have this node rebuilt. Else see \"Backups\" in docs/operations.md",
              state_dir, serial->own, serial->heard);
    return -EPERM;
}
