#include "server/keeper/migration.h"

#include <stdio.h>

#include "client/base/log.h"
#include "server/lease/move.h"

static void move_to(const struct sherd_keeper_authority *a, struct sherd_lease *etcd,
                    char refusal[SHERD_KEEPER_PROBLEM_SIZE])
{
    struct sherd_lease *folder = sherd_office_lock(a->office);
    int rc = sherd_lease_move_begin(folder, etcd, (uint16_t)a->conf->self);

    if (rc < 0) snprintf(refusal, SHERD_KEEPER_PROBLEM_SIZE, "%s", sherd_lease_error(folder));
    sherd_office_unlock(a->office);
    if (rc < 0) return;
    log_info("keeper: the operator moves its state to %s", sherd_lease_place(etcd));
    sherd_office_give_up(a->office);
}

void sherd_keeper_migration_begin(const struct sherd_keeper_authority *a,
                                  char refusal[SHERD_KEEPER_PROBLEM_SIZE])
{
    struct sherd_lease *etcd = NULL;

    refusal[0] = '\0';
    if (sherd_lease_kind_of(a->office->lease) == SHERD_LEASE_ETCD) return;
    if (a->conf->etcd.urls[0] == '\0')
        snprintf(refusal, SHERD_KEEPER_PROBLEM_SIZE,
                 "the keeper's server, node %d, has no `etcd`: set it in each server's file and "
                 "send SIGHUP, or give --etcd for a local cluster",
                 a->conf->self);
    else if (sherd_lease_open(SHERD_LEASE_ETCD, a->conf, false, &etcd) < 0)
        snprintf(refusal, SHERD_KEEPER_PROBLEM_SIZE,
                 "node %d cannot use its settings of etcd, and its log says why", a->conf->self);
    else
        move_to(a, etcd, refusal);
    sherd_lease_close(etcd);
}
