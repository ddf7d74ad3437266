#include "server/lease/tenure.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/common/directory.h"

#define PREFIX "lease."

enum { CLAIMS_MAX = 64, NAME_SIZE = 48, CHALLENGE_OFFSET = 1 };

/* Terms are even offsets in a file, and small enough for a JSON number. */
static const uint64_t TERM_MASK = (UINT64_C(1) << 52) - 2;

/* A lease directory. There are several only after two candidates have both made the first one, or
 * after a backup was copied into the folder. */
struct claim {
    uint64_t term;
    uint16_t node;
    bool is_locked, is_challenged;
};

struct claims {
    struct claim of[CLAIMS_MAX];
    size_t count;
};

/* Names */

static void name_claim(struct claim claim, char out[NAME_SIZE])
{
    snprintf(out, NAME_SIZE, PREFIX "%" PRIu64 ".%u", claim.term, claim.node);
}

static bool parse_claim(const char *name, struct claim *out)
{
    char canonical[NAME_SIZE], *end = NULL;

    if (strncmp(name, PREFIX, strlen(PREFIX)) != 0) return false;
    *out = (struct claim){.term = strtoull(name + strlen(PREFIX), &end, 10) & TERM_MASK};
    if (*end != '.') return false;
    out->node = (uint16_t)strtoul(end + 1, NULL, 10);
    name_claim(*out, canonical);
    return out->term != 0 && strcmp(name, canonical) == 0;
}

static void path_of(const struct sherd_tenure *tenure, struct claim claim, char out[PATH_MAX])
{
    char name[NAME_SIZE];

    name_claim(claim, name);
    snprintf(out, PATH_MAX, "%s/%s", tenure->directory, name);
}

/* A file's name has the term too, because the directory passes from holder to holder. */
static void path_in(const struct sherd_tenure *tenure, struct claim claim, const char *stem,
                    char out[PATH_MAX])
{
    path_of(tenure, claim, out);

    size_t size = strlen(out);
    snprintf(out + size, PATH_MAX - size, "/%s.%" PRIu64, stem, claim.term);
}

static struct claim own_claim(const struct sherd_tenure *tenure)
{
    return (struct claim){.term = tenure->term, .node = tenure->node};
}

void sherd_tenure_staging_path(const struct sherd_tenure *tenure, char out[PATH_MAX])
{
    path_in(tenure, own_claim(tenure), "staged", out);
}

/* Locks */

static int open_lock(const struct sherd_tenure *tenure, int flags)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/lock", tenure->directory);

    int fd = open(path, O_RDONLY | O_CLOEXEC | flags, 0600);
    return fd < 0 ? -errno : fd;
}

static void close_lock(int *fd)
{
    if (*fd >= 0) close(*fd);
    *fd = -1;
}

/* Returns a descriptor that holds the lock until it is closed, or a negative errno. */
static int lock_byte(const struct sherd_tenure *tenure, uint64_t offset)
{
    struct flock range = {.l_type = F_RDLCK, .l_start = (off_t)offset, .l_len = 1};
    int fd = open_lock(tenure, O_CREAT);

    if (fd < 0 || fcntl(fd, F_OFD_SETLK, &range) == 0) return fd;

    int rc = -errno;
    close(fd);
    return rc;
}

static bool is_byte_locked(int fd, uint64_t offset)
{
    struct flock range = {.l_type = F_WRLCK, .l_start = (off_t)offset, .l_len = 1};

    return fcntl(fd, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

/* Watching */

static int list_claims(const struct sherd_tenure *tenure, struct claims *out)
{
    DIR *directory = opendir(tenure->directory);
    const struct dirent *entry = NULL;

    out->count = 0;
    if (!directory) return -errno;
    for (errno = 0; out->count < CLAIMS_MAX && (entry = readdir(directory)); errno = 0)
        out->count += parse_claim(entry->d_name, &out->of[out->count]);

    int rc = entry ? -EMLINK : -errno;
    closedir(directory);
    if (rc < 0) return rc;

    int fd = open_lock(tenure, 0);
    if (fd < 0) return fd == -ENOENT ? 0 : fd;
    for (struct claim *claim = out->of; claim < out->of + out->count; claim++) {
        claim->is_locked = is_byte_locked(fd, claim->term);
        claim->is_challenged = is_byte_locked(fd, claim->term + CHALLENGE_OFFSET);
    }
    close(fd);
    return 0;
}

/* The claim of a process that still lives, or else any. NULL: there is none. */
static const struct claim *foremost(const struct claims *claims)
{
    for (size_t i = 0; i < claims->count; i++)
        if (claims->of[i].is_locked) return &claims->of[i];
    return claims->count > 0 ? &claims->of[0] : NULL;
}

static bool is_in_force(struct sherd_tenure *tenure, const struct claim *claim)
{
    uint64_t now_us = sherd_clock_now_us();
    char path[PATH_MAX];
    struct stat status;

    if (!claim || !claim->is_locked) return false;
    path_of(tenure, *claim, path);
    if (stat(path, &status) < 0) return true; /* it has just changed hands */
    if (tenure->watched.term == claim->term &&
        tenure->watched.touched.tv_sec == status.st_mtim.tv_sec &&
        tenure->watched.touched.tv_nsec == status.st_mtim.tv_nsec)
        return now_us - tenure->watched.since_us < SHERD_LEASE_TTL_MS * UINT64_C(1000);
    tenure->watched.term = claim->term;
    tenure->watched.touched = status.st_mtim;
    tenure->watched.since_us = sherd_clock_now_us();
    return true;
}

int sherd_tenure_look(struct sherd_tenure *tenure, struct sherd_lease_view *out)
{
    struct claims claims;
    char path[PATH_MAX];

    int rc = list_claims(tenure, &claims);
    if (rc < 0) return rc;

    const struct claim *holder = foremost(&claims);
    if (!is_in_force(tenure, holder)) return 0;
    out->term = holder->term;
    out->node = holder->node;
    out->is_challenged = holder->is_challenged;
    path_in(tenure, *holder, "endpoint", path);

    ssize_t size = readlink(path, out->endpoint, sizeof(out->endpoint) - 1);
    out->endpoint[size < 0 ? 0 : size] = '\0';
    return 0;
}

int sherd_tenure_challenge(struct sherd_tenure *tenure, uint64_t term)
{
    int fd = lock_byte(tenure, (term & TERM_MASK) + CHALLENGE_OFFSET);

    if (fd < 0) return fd;
    close_lock(&tenure->challenge);
    tenure->challenge = fd;
    return 0;
}

/* Taking over */

/* It unlinks by path, so a candidate that is overtaken here cannot touch its successor's files. */
static int empty_directory(const char *path)
{
    DIR *directory = opendir(path);
    char file[PATH_MAX + NAME_MAX + 1];
    const struct dirent *entry = NULL;

    if (!directory) return -errno;
    for (errno = 0; (entry = readdir(directory)); errno = 0) {
        if (entry->d_name[0] == '.') continue;
        snprintf(file, sizeof(file), "%s/%s", path, entry->d_name);
        if (unlink(file) < 0 && errno != ENOENT) break;
    }

    int rc = -errno;
    closedir(directory);
    return rc;
}

/* Of two candidates with a directory each, at least one sees the other here, and gives way. */
static int remove_other_claims(const struct sherd_tenure *tenure)
{
    struct claims claims;
    char path[PATH_MAX];
    int rc = list_claims(tenure, &claims);

    for (size_t i = 0; rc == 0 && i < claims.count; i++) {
        if (claims.of[i].term == tenure->term) continue;
        if (claims.of[i].is_locked) return -EBUSY;
        path_of(tenure, claims.of[i], path);
        rc = empty_directory(path);
        if (rc == 0 && rmdir(path) < 0) rc = -errno;
    }
    return rc;
}

static int take_over(struct sherd_tenure *tenure, const struct claim *previous)
{
    char from[PATH_MAX], to[PATH_MAX];

    /* A release without leases takes this lock exclusively. */
    if (flock(tenure->lock, LOCK_SH | LOCK_NB) < 0) return errno == EWOULDBLOCK ? -EBUSY : -errno;
    path_of(tenure, own_claim(tenure), to);
    if (previous) path_of(tenure, *previous, from);
    if ((previous ? rename(from, to) : mkdir(to, 0700)) < 0) return -errno;

    int rc = empty_directory(to);
    if (rc == 0) rc = remove_other_claims(tenure);
    /* The predecessor may have stopped between a rename and its sync. */
    if (rc == 0) rc = sherd_directory_sync(tenure->directory);
    return rc == 0 ? sherd_tenure_renew(tenure) : rc;
}

int sherd_tenure_acquire(struct sherd_tenure *tenure, uint16_t node)
{
    struct claims claims;
    uint64_t term = 0;

    sherd_tenure_release(tenure);

    int rc = list_claims(tenure, &claims);
    if (rc < 0) return rc;

    const struct claim *previous = foremost(&claims);
    if (is_in_force(tenure, previous)) return -EBUSY;
    while ((term &= TERM_MASK) == 0)
        randombytes_buf(&term, sizeof(term));

    int lock = lock_byte(tenure, term);
    if (lock < 0) return lock;
    tenure->lock = lock;
    tenure->term = term;
    tenure->node = node;
    rc = take_over(tenure, previous);
    if (rc < 0) sherd_tenure_release(tenure);
    return rc == -ENOENT || rc == -ESTALE ? -EBUSY : rc; /* another candidate was faster */
}

/* Holding */

int sherd_tenure_renew(struct sherd_tenure *tenure)
{
    char path[PATH_MAX];

    if (tenure->term == 0) return -ESTALE;
    path_of(tenure, own_claim(tenure), path);
    if (utimensat(AT_FDCWD, path, NULL, 0) == 0) return 0;
    return errno == ENOENT ? -ESTALE : -errno;
}

/* A symbolic link appears at once with its text, and a short one takes no block of the disk. */
int sherd_tenure_announce(struct sherd_tenure *tenure, const char *endpoint)
{
    char path[PATH_MAX];

    if (tenure->term == 0) return -ESTALE;
    path_in(tenure, own_claim(tenure), "endpoint", path);
    unlink(path);
    if (endpoint[0] != '\0' && symlink(endpoint, path) < 0 && errno != ENOENT) return -errno;
    return sherd_tenure_renew(tenure);
}

void sherd_tenure_release(struct sherd_tenure *tenure)
{
    close_lock(&tenure->lock);
    tenure->term = 0;
}

void sherd_tenure_init(struct sherd_tenure *tenure, const char *directory)
{
    *tenure = (struct sherd_tenure){.directory = directory, .lock = -1, .challenge = -1};
}

void sherd_tenure_fini(struct sherd_tenure *tenure)
{
    sherd_tenure_release(tenure);
    close_lock(&tenure->challenge);
}
