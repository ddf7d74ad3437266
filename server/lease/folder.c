/* folder.c - the back end of lease.h for the servers of one machine: each record is a file.
 *
 * Only the holder of the lease can replace a file (tenure.h). So a record that it has once read is
 * still the same when it swaps it, and there is nothing left to compare. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/base/log.h"
#include "server/common/directory.h"
#include "server/common/whole_file.h"
#include "server/lease/backend.h"
#include "server/lease/keeper_file.h"
#include "server/lease/tenure.h"

#define MOVED_NAME     "moved"     /* while it exists, no record changes */
#define SET_ASIDE_NAME "map.moved" /* the last map, once etcd has it */

struct folder {
    struct sherd_lease lease;
    char directory[SHERD_CONF_PATH_BYTES_MAX];
    struct sherd_tenure tenure;
    bool is_known[SHERD_RECORD_COUNT]; /* read or written under the present lease */
};

static struct folder *folder_of(struct sherd_lease *lease) { return (struct folder *)lease; }

static const char *cause_of(int rc)
{
    switch (-rc) {
    case EBUSY: return "another server has it";
    case ESTALE: return "this server does not hold its lease";
    case EBADMSG: return "it is damaged";
    case EPROTONOSUPPORT: return "a later release of sherd wrote it";
    default: return strerror(-rc);
    }
}

/* Words a failure of the file `name`, or of the folder if that is "". Returns `rc`. */
static int explain(struct folder *folder, const char *name, int rc)
{
    if (rc < 0)
        snprintf(folder->lease.error, sizeof(folder->lease.error), "%s%s%s: %s", folder->directory,
                 name[0] ? "/" : "", name, cause_of(rc));
    return rc;
}

/* Files */

static int stat_file(const struct folder *folder, const char *name, struct stat *out)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/%s", folder->directory, name);
    return stat(path, out) < 0 ? -errno : 0;
}

static int find_file(const struct folder *folder, const char *name, bool *is_there)
{
    struct stat status;
    int rc = stat_file(folder, name, &status);

    *is_there = rc == 0;
    return rc == -ENOENT ? 0 : rc;
}

/* Returns -ESTALE if the file exists. */
static int expect_absent(const struct folder *folder, const char *name)
{
    bool is_there = false;
    int rc = find_file(folder, name, &is_there);

    return is_there ? -ESTALE : rc;
}

static int read_plain(const struct folder *folder, const char *name, uint8_t **bytes, size_t *size)
{
    struct stat status;
    int rc = stat_file(folder, name, &status);

    if (rc < 0) return rc;
    if (status.st_size > 0) return sherd_whole_file_read(folder->directory, name, 1, bytes, size);
    *size = 0;
    *bytes = malloc(1);
    return *bytes ? 0 : -ENOMEM;
}

static int write_fenced(struct folder *folder, const char *name, struct sherd_bytes contents)
{
    char staged[PATH_MAX];

    if (folder->tenure.term == 0) return -ESTALE;
    sherd_tenure_staging_path(&folder->tenure, staged);

    int rc = sherd_whole_file_write_via(staged, folder->directory, name, contents);
    return rc == -ENOENT ? -ESTALE : rc;
}

static int write_map(struct folder *folder, const char *name, struct sherd_lease_value value)
{
    size_t size = 0;
    uint8_t *contents = sherd_keeper_file_encode(value.bytes, value.live, &size);

    if (!contents) return -ENOMEM;

    int rc = write_fenced(folder, name, (struct sherd_bytes){contents, size});
    free(contents);
    return rc;
}

/* The back end */

/* The map comes first: one that is missing because it was set aside is then seen to have moved. */
static int look(struct sherd_lease *lease, struct sherd_lease_view *out)
{
    struct folder *folder = folder_of(lease);
    int rc = find_file(folder, sherd_lease_record_name(lease, SHERD_RECORD_MAP), &out->has_map);

    if (rc == 0) rc = find_file(folder, MOVED_NAME, &out->has_moved);
    if (rc == 0) rc = sherd_tenure_look(&folder->tenure, out);
    return explain(folder, "", rc);
}

static int acquire(struct sherd_lease *lease, uint16_t node, uint64_t *term)
{
    struct folder *folder = folder_of(lease);
    int rc = sherd_tenure_acquire(&folder->tenure, node);

    memset(folder->is_known, 0, sizeof(folder->is_known));
    if (rc == 0) *term = folder->tenure.term;
    return explain(folder, "", rc);
}

static int challenge(struct sherd_lease *lease, uint64_t term)
{
    struct folder *folder = folder_of(lease);

    return explain(folder, "", sherd_tenure_challenge(&folder->tenure, term));
}

static int read_record(struct sherd_lease *lease, enum sherd_lease_record record, uint8_t **bytes,
                       size_t *size, uint64_t *live)
{
    struct folder *folder = folder_of(lease);
    const char *name = sherd_lease_record_name(lease, record);

    *live = 0;

    int rc = record == SHERD_RECORD_MAP
                 ? sherd_keeper_file_load(folder->directory, bytes, size, live)
                 : read_plain(folder, name, bytes, size);
    if (rc == 0 || rc == -EBADMSG) folder->is_known[record] = true;
    return explain(folder, name, rc);
}

static int announce(struct sherd_lease *lease, const char *endpoint)
{
    struct folder *folder = folder_of(lease);

    return explain(folder, "", sherd_tenure_announce(&folder->tenure, endpoint));
}

static int renew(struct sherd_lease *lease)
{
    struct folder *folder = folder_of(lease);
    int rc = expect_absent(folder, MOVED_NAME);

    return explain(folder, "", rc < 0 ? rc : sherd_tenure_renew(&folder->tenure));
}

static int swap(struct sherd_lease *lease, enum sherd_lease_record record,
                struct sherd_lease_value value)
{
    struct folder *folder = folder_of(lease);
    const char *name = sherd_lease_record_name(lease, record);
    int rc = expect_absent(folder, MOVED_NAME);

    if (rc == 0 && !folder->is_known[record]) rc = expect_absent(folder, name);
    if (rc < 0) return explain(folder, name, rc);
    folder->is_known[record] = true;
    rc = record == SHERD_RECORD_MAP ? write_map(folder, name, value)
                                    : write_fenced(folder, name, value.bytes);
    return explain(folder, name, rc);
}

static void release(struct sherd_lease *lease) { sherd_tenure_release(&folder_of(lease)->tenure); }

static void free_folder(struct sherd_lease *lease)
{
    sherd_tenure_fini(&folder_of(lease)->tenure);
    free(lease);
}

static const struct sherd_lease_backend BACKEND = {
    .look = look,
    .acquire = acquire,
    .challenge = challenge,
    .read = read_record,
    .announce = announce,
    .renew = renew,
    .swap = swap,
    .release = release,
    .free = free_folder,
};

static int check_directory(const char *path)
{
    struct stat status;

    if (stat(path, &status) < 0) return -errno;
    return S_ISDIR(status.st_mode) ? 0 : -ENOTDIR;
}

int sherd_folder_lease_open(const struct sherd_conf *conf, bool may_create,
                            struct sherd_lease **out)
{
    int rc = may_create ? sherd_directory_make(conf->keeper_dir) : 0;

    if (rc == 0) rc = check_directory(conf->keeper_dir);

    struct folder *folder = rc == 0 ? calloc(1, sizeof(*folder)) : NULL;
    if (!folder) {
        if (rc == 0) rc = -ENOMEM;
        log_error("keeper: %s: %s", conf->keeper_dir, strerror(-rc));
        return rc;
    }
    folder->lease.backend = &BACKEND;
    folder->lease.kind = SHERD_LEASE_FOLDER;
    memcpy(folder->directory, conf->keeper_dir, sizeof(folder->directory));
    memcpy(folder->lease.place, conf->keeper_dir, sizeof(conf->keeper_dir));
    sherd_tenure_init(&folder->tenure, folder->directory);
    *out = &folder->lease;
    return 0;
}

/* Moving out */

int sherd_folder_lease_mark_moved(struct sherd_lease *lease)
{
    static const char NOTE[] = "The keeper's state has moved from this folder to etcd.\n";
    struct folder *folder = folder_of(lease);
    struct sherd_bytes note = {(const uint8_t *)NOTE, strlen(NOTE)};

    return explain(folder, MOVED_NAME, write_fenced(folder, MOVED_NAME, note));
}

int sherd_folder_lease_set_aside(struct sherd_lease *lease)
{
    struct folder *folder = folder_of(lease);
    const char *name = sherd_lease_record_name(lease, SHERD_RECORD_MAP);
    char from[PATH_MAX], to[PATH_MAX];

    snprintf(from, sizeof(from), "%s/%s", folder->directory, name);
    snprintf(to, sizeof(to), "%s/" SET_ASIDE_NAME, folder->directory);
    if (rename(from, to) < 0 && errno != ENOENT) return explain(folder, name, -errno);
    return explain(folder, "", sherd_directory_sync(folder->directory));
}
