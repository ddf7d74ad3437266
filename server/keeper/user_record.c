#include "server/keeper/user_record.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/access/roster.h"
#include "client/base/clock.h"
#include "client/base/log.h"

enum { RETRY_MS = 5000 };

int sherd_user_record_load(struct sherd_user_record *r, struct sherd_users *users,
                           struct sherd_office *office)
{
    uint8_t *bytes = NULL;
    size_t size = 0;
    int rc = sherd_office_read(office, SHERD_RECORD_USERS, &bytes, &size, NULL);

    *r = (struct sherd_user_record){.users = users, .office = office};
    if (rc < 0) return rc == -ENOENT ? 0 : rc;
    r->digest = sherd_roster_digest((struct sherd_bytes){bytes, size});
    rc = sherd_users_merge(users, (struct sherd_bytes){bytes, size});
    if (rc < 0)
        snprintf(office->error, sizeof(office->error), "the record of the users cannot be used: %s",
                 rc == -EBADMSG ? "it is damaged" : strerror(-rc));
    free(bytes);
    return rc;
}

static int save(void *context, struct sherd_bytes roster)
{
    struct sherd_user_record *r = context;
    int rc = sherd_office_swap(r->office, SHERD_RECORD_USERS,
                               (struct sherd_lease_value){.bytes = roster});

    if (rc < 0) log_error("keeper: the users cannot be saved: %s", r->office->error);
    r->digest = rc == 0 ? sherd_roster_digest(roster) : 0;
    return rc;
}

enum sherd_reason sherd_user_record_store(struct sherd_user_record *r, struct sherd_user *user)
{
    return sherd_users_store(r->users, user, sherd_clock_wall_ms_now(), save, r);
}

void sherd_user_record_turn(struct sherd_user_record *r, uint64_t now_ms)
{
    if (now_ms < r->retry_ms || sherd_users_digest(r->users) == r->digest) return;
    if (sherd_users_export(r->users, save, r) < 0) r->retry_ms = now_ms + RETRY_MS;
}
