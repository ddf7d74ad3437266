#include "server/raft/space.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "client/base/clock.h"
#include "client/base/log.h"

#define DEFAULT_QUOTA_BYTES (INT64_C(2) << 30)

enum {
    USERS_PART = 4, /* of the quota */
    REFRESH_US = 250000,
    METRICS_REFRESH_US = 1000000,
    /* No etcd writes the other three quarters in this time. */
    VALID_US = 2 * SHERD_ETCD_TIMEOUT_MS * 1000,
    /* A member allocates the next 64 MB of its log at once. The rest is for what is under way. */
    MEMBER_FREE_BYTES = 128 << 20,
};

bool sherd_raft_space_is_exhausted(const struct sherd_etcd_status *status)
{
    int64_t quota = status->quota_bytes > 0 ? status->quota_bytes : DEFAULT_QUOTA_BYTES;

    return status->used_bytes >= quota / USERS_PART || status->has_space_alarm;
}

/* Several members on one machine are taken to share a disk. */
static bool is_disk_short(const struct sherd_raft_space *space)
{
    DIR *folder = opendir(space->neighbourhood);
    uint64_t members = 0, least_free = UINT64_MAX;

    if (!folder) return false;
    for (const struct dirent *entry; (entry = readdir(folder));) {
        char path[PATH_MAX];
        struct statvfs system;

        snprintf(path, sizeof(path), "%s/%s/", space->neighbourhood, entry->d_name);
        if (fnmatch("etcd-[0-9]*", entry->d_name, 0) != 0 || statvfs(path, &system) != 0) continue;
        members++;
        least_free = MIN(least_free, (uint64_t)system.f_bavail * system.f_frsize);
    }
    closedir(folder);
    return least_free < members * MEMBER_FREE_BYTES;
}

static const char *shortage_of(const struct sherd_raft_space *space,
                               const struct sherd_etcd_status *status)
{
    if (sherd_raft_space_is_exhausted(status))
        return "etcd has no more space for values, because the rest is the keeper's; delete "
               "values, and check that etcd compacts its history";
    return is_disk_short(space) ? "the disk that holds etcd's data is nearly full" : nullptr;
}

static void on_status(void *context, const struct sherd_etcd_status *status)
{
    struct sherd_raft_space *space = context;

    if (!status && !space->is_failing)
        log_warn("raft: no value is written until etcd reports its size: %s",
                 sherd_etcd_error(space->call.etcd));
    space->is_asking = false;
    space->is_failing = !status;
    if (!status) {
        space->failed_us = sherd_clock_now_us();
        return;
    }

    const char *shortage = shortage_of(space, status);

    if (shortage && shortage != space->shortage) log_warn("raft: %s", shortage);
    if (!shortage && space->shortage) log_info("raft: etcd has space for values again");
    space->shortage = shortage;
    space->known_us = space->asked_us;
    space->refresh_us = status->is_from_metrics ? METRICS_REFRESH_US : REFRESH_US;
}

void sherd_raft_space_init(struct sherd_raft_space *space, struct sherd_etcd *etcd,
                           const char *state_dir)
{
    *space = (struct sherd_raft_space){
        .call = {etcd, SHERD_ETCD_ANY_MEMBER, 0, on_status, space}
    };
    if (state_dir[0] != '\0')
        snprintf(space->neighbourhood, sizeof(space->neighbourhood), "%s/..", state_dir);
}

const char *sherd_raft_space_problem(const struct sherd_raft_space *space)
{
    /* One slow answer is no failure. */
    if (space->is_failing && space->failed_us > space->known_us + 2ULL * VALID_US)
        return "etcd does not report its size";
    return space->shortage;
}

static bool is_within(uint64_t since_us, uint64_t now_us, uint64_t span_us)
{
    return since_us != 0 && now_us < since_us + span_us;
}

enum sherd_raft_space_verdict sherd_raft_space_check(struct sherd_raft_space *space,
                                                     uint64_t now_us)
{
    if (!space->is_asking && !is_within(space->known_us, now_us, space->refresh_us) &&
        !is_within(space->failed_us, now_us, REFRESH_US)) {
        space->asked_us = now_us;
        space->is_asking = sherd_etcd_status_start(&space->call) == 0;
    }
    if (is_within(space->known_us, now_us, VALID_US))
        return space->shortage ? SHERD_SPACE_FULL : SHERD_SPACE_FREE;
    return space->is_asking ? SHERD_SPACE_PENDING : SHERD_SPACE_UNKNOWN;
}
