#include "server/access/users.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/access/roster.h"
#include "client/base/log.h"
#include "server/common/whole_file.h"

/* A roster with its encoding. It does not change once it is in use. */
struct snapshot {
    struct sherd_roster roster;
    void *encoded;
    size_t size;
    uint64_t digest;
};

struct file {
    char directory[SHERD_CONF_PATH_BYTES_MAX]; /* "": this server has no such file */
    char name[48];
    uint64_t digest; /* of the roster that needs no saving */
    bool has_failed;
};

enum { KEEPER_FILE, NODE_FILE, FILE_COUNT }; /* The keeper writes the first through its lease. */
enum { NAME_KEY_BYTES = 8 }; /* of the cluster key, with which the name of a file ends */

struct sherd_users {
    /* A change holds `change_lock` throughout, and `read_lock` only to replace `current`. So either
     * lock is enough to read `current`, and readers never wait for a disk. */
    pthread_mutex_t change_lock, read_lock;
    struct snapshot current;
    _Atomic uint64_t generation;
    struct file files[FILE_COUNT]; /* under `change_lock` */
    bool were_saved;
};

/* Snapshots */

static void snapshot_fini(struct snapshot *snapshot)
{
    sherd_roster_fini(&snapshot->roster);
    free(snapshot->encoded);
}

static struct sherd_bytes bytes_of(const struct snapshot *snapshot)
{
    return (struct sherd_bytes){snapshot->encoded, snapshot->size};
}

static int encode(struct snapshot *snapshot)
{
    int rc = sherd_roster_encode(snapshot->roster.users, snapshot->roster.count, &snapshot->encoded,
                                 &snapshot->size);

    if (rc == 0) snapshot->digest = sherd_roster_digest(bytes_of(snapshot));
    return rc;
}

/* Exchanges *next and the current snapshot. */
static void publish(struct sherd_users *users, struct snapshot *next)
{
    struct snapshot old = users->current;

    pthread_mutex_lock(&users->read_lock);
    users->current = *next;
    atomic_fetch_add(&users->generation, 1);
    pthread_mutex_unlock(&users->read_lock);
    *next = old;
}

/* Files */

static int load(struct sherd_users *users, struct file *file)
{
    uint8_t *data = NULL;
    size_t size = 0;

    if (file->directory[0] == '\0') return 0;

    int rc = sherd_whole_file_read(file->directory, file->name, 1, &data, &size);
    if (rc == -ENOENT || rc == -ENOTDIR) return 0;
    if (rc == 0) rc = sherd_roster_merge(&users->current.roster, (struct sherd_bytes){data, size});
    if (rc >= 0) {
        file->digest = sherd_roster_digest((struct sherd_bytes){data, size});
        users->were_saved = true;
    } else if (rc == -EBADMSG) {
        log_error("%s/%s is damaged. It holds the cluster's users: replace it with the file "
                  "of users in the state_dir of another node, or with a backup",
                  file->directory, file->name);
    } else {
        log_error("%s/%s: %s", file->directory, file->name,
                  rc == -EPROTONOSUPPORT ? "a later release of sherd wrote it" : strerror(-rc));
    }
    free(data);
    return MIN(rc, 0);
}

static int save_file(struct file *file, const struct snapshot *snapshot)
{
    if (file->directory[0] == '\0' || file->digest == snapshot->digest) return 0;
    if (snapshot->roster.count == 0) return 0;

    int rc = sherd_whole_file_write(file->directory, file->name, bytes_of(snapshot));
    if (rc < 0 && !file->has_failed)
        log_error("the users cannot be saved in %s/%s: %s", file->directory, file->name,
                  strerror(-rc));
    file->has_failed = rc < 0;
    file->digest = rc == 0 ? snapshot->digest : 0;
    return rc;
}

void sherd_users_save(struct sherd_users *users)
{
    pthread_mutex_lock(&users->change_lock);
    save_file(&users->files[NODE_FILE], &users->current);
    pthread_mutex_unlock(&users->change_lock);
}

int sherd_users_export(struct sherd_users *users, sherd_users_save_fn *save, void *context)
{
    pthread_mutex_lock(&users->change_lock);
    int rc = users->current.roster.count > 0 ? save(context, bytes_of(&users->current)) : 0;
    pthread_mutex_unlock(&users->change_lock);
    return rc;
}

/* Nodes may share a state_dir, so a node's file has its number in the name. The name ends with the
 * cluster key, so users count only under the key with which they were saved. A start with the wrong
 * key, or with none, therefore cannot lose a revocation either. */
static void name_files(struct file files[FILE_COUNT], const struct sherd_conf *conf,
                       const struct sherd_credential *credential)
{
    struct file *keeper = &files[KEEPER_FILE];
    struct file *node = &files[NODE_FILE];
    char suffix[1 + 2 * NAME_KEY_BYTES + 1] = "";

    if (credential) {
        suffix[0] = '.';
        sodium_bin2hex(suffix + 1, sizeof(suffix) - 1, credential->keys.cluster_key,
                       NAME_KEY_BYTES);
    }
    memcpy(keeper->directory, conf->keeper_dir, sizeof(keeper->directory));
    snprintf(keeper->name, sizeof(keeper->name), "users%s", suffix);
    if (strcmp(conf->store, "lmdb") == 0)
        memcpy(node->directory, conf->state_dir, sizeof(node->directory));
    snprintf(node->name, sizeof(node->name), "users-%d%s", conf->self, suffix);
}

/* Whether `name` is what the file is called under another cluster key, or without one. */
static bool is_of_other_key(const struct file *file, const char *name)
{
    size_t stem = strcspn(file->name, ".");

    if (strncmp(name, file->name, stem) != 0 || strcmp(name, file->name) == 0) return false;
    return name[stem] == '\0' ||
           (name[stem] == '.' && strlen(name + stem + 1) == (size_t)2 * NAME_KEY_BYTES);
}

static void warn_of_other_keys(const struct file *file)
{
    DIR *directory = opendir(file->directory);

    if (!directory) return;
    for (const struct dirent *entry; (entry = readdir(directory));)
        if (is_of_other_key(file, entry->d_name))
            log_warn("the users in %s/%s do not count, because they were saved %s", file->directory,
                     entry->d_name,
                     strchr(entry->d_name, '.')
                         ? "under a cluster key that this server does not have"
                         : "while the cluster had no keys");
    closedir(directory);
}

static int take_credential(struct sherd_users *users, const struct sherd_credential *credential)
{
    if (!credential || credential->users_size == 0) return 0;

    int rc = sherd_roster_merge(&users->current.roster,
                                (struct sherd_bytes){credential->users, credential->users_size});
    if (rc < 0)
        log_error("the users in the credential of %s cannot be read: %s", credential->user,
                  rc == -EBADMSG ? "they are damaged" : strerror(-rc));
    return MIN(rc, 0);
}

int sherd_users_open(const struct sherd_conf *conf, const struct sherd_credential *credential,
                     struct sherd_users **out)
{
    struct sherd_users *users = calloc(1, sizeof(*users));

    if (!users) {
        log_error("users: no memory left");
        return -ENOMEM;
    }
    pthread_mutex_init(&users->change_lock, NULL);
    pthread_mutex_init(&users->read_lock, NULL);
    atomic_init(&users->generation, 1);
    name_files(users->files, conf, credential);

    int rc = take_credential(users, credential);
    for (size_t i = 0; rc == 0 && i < FILE_COUNT; i++) {
        warn_of_other_keys(&users->files[i]);
        rc = load(users, &users->files[i]);
    }
    if (rc == 0 && encode(&users->current) < 0) {
        log_error("users: no memory left");
        rc = -ENOMEM;
    }
    if (rc < 0)
        sherd_users_close(users);
    else
        *out = users;
    return rc;
}

void sherd_users_close(struct sherd_users *users)
{
    if (!users) return;
    snapshot_fini(&users->current);
    pthread_mutex_destroy(&users->change_lock);
    pthread_mutex_destroy(&users->read_lock);
    free(users);
}

/* Reading */

const char *sherd_users_record_name(const struct sherd_users *users)
{
    return users->files[KEEPER_FILE].name;
}

bool sherd_users_were_saved(const struct sherd_users *users) { return users->were_saved; }

uint64_t sherd_users_generation(const struct sherd_users *users)
{
    return atomic_load(&users->generation);
}

uint64_t sherd_users_digest(struct sherd_users *users)
{
    pthread_mutex_lock(&users->read_lock);
    uint64_t digest = users->current.digest;
    pthread_mutex_unlock(&users->read_lock);
    return digest;
}

static bool can_connect(const struct sherd_user *user)
{
    return user->role != SHERD_ROLE_NONE && !sodium_is_zero(user->public_key, SHERD_CURVE_KEY_SIZE);
}

bool sherd_users_find_key(struct sherd_users *users, const uint8_t key[SHERD_CURVE_KEY_SIZE],
                          struct sherd_user *out)
{
    const struct sherd_roster *roster = &users->current.roster;
    bool is_found = false;

    pthread_mutex_lock(&users->read_lock);
    for (size_t i = 0; i < roster->count && !is_found; i++) {
        const struct sherd_user *user = &roster->users[i];

        is_found = memcmp(user->public_key, key, SHERD_CURVE_KEY_SIZE) == 0 && can_connect(user);
        if (is_found) *out = *user;
    }
    pthread_mutex_unlock(&users->read_lock);
    return is_found;
}

void sherd_users_each_key(struct sherd_users *users,
                          void (*each)(void *context, const struct sherd_user *user), void *context)
{
    const struct sherd_roster *roster = &users->current.roster;

    pthread_mutex_lock(&users->read_lock);
    for (size_t i = 0; i < roster->count; i++)
        if (can_connect(&roster->users[i])) each(context, &roster->users[i]);
    pthread_mutex_unlock(&users->read_lock);
}

static int answer_all(const struct snapshot *current, uint64_t known, void **body, size_t *size)
{
    if (current->digest == known) return 0;
    *body = malloc(current->size);
    if (!*body) return -ENOMEM;
    memcpy(*body, current->encoded, current->size);
    *size = current->size;
    return 0;
}

static int answer_one(const struct sherd_user *user, uint64_t known, void **body, size_t *size)
{
    int rc = sherd_roster_encode(user, user ? 1 : 0, body, size);

    if (rc == 0 && sherd_roster_digest((struct sherd_bytes){*body, *size}) == known) {
        free(*body);
        *body = NULL;
        *size = 0;
    }
    return rc;
}

int sherd_users_answer(struct sherd_users *users, const struct sherd_request *request,
                       const char *only, void **body, size_t *size)
{
    const struct snapshot *current = &users->current;

    *body = NULL;
    *size = 0;
    pthread_mutex_lock(&users->read_lock);
    int rc = only
                 ? answer_one(sherd_roster_find(&current->roster, only), request->since, body, size)
                 : answer_all(current, request->since, body, size);
    pthread_mutex_unlock(&users->read_lock);
    return rc;
}

/* Changing */

int sherd_users_merge(struct sherd_users *users, struct sherd_bytes encoded)
{
    struct snapshot next = {0};

    if (encoded.size == 0) return 0;
    pthread_mutex_lock(&users->change_lock);

    int rc = sherd_roster_merge(&next.roster, bytes_of(&users->current));
    if (rc >= 0) rc = sherd_roster_merge(&next.roster, encoded);
    if (rc > 0) {
        rc = encode(&next);
        if (rc == 0) publish(users, &next);
    }
    pthread_mutex_unlock(&users->change_lock);
    snapshot_fini(&next);
    return rc;
}

/* A revoked user's key counts too, so that it cannot come back under another name. */
static bool is_key_taken(const struct sherd_roster *roster, const struct sherd_user *user)
{
    if (!can_connect(user)) return false;
    for (size_t i = 0; i < roster->count; i++)
        if (memcmp(roster->users[i].public_key, user->public_key, SHERD_CURVE_KEY_SIZE) == 0 &&
            strcmp(roster->users[i].name, user->name) != 0)
            return true;
    return false;
}

static enum sherd_reason store(struct sherd_users *users, struct sherd_user *user, uint64_t wall_ms,
                               sherd_users_save_fn *save, void *context)
{
    const struct sherd_user *known = sherd_roster_find(&users->current.roster, user->name);
    struct sherd_user changed = *user;
    struct snapshot next = {0};

    if (user->changed_ms != (known ? known->changed_ms : 0) ||
        is_key_taken(&users->current.roster, user))
        return SHERD_REASON_EXISTS;
    if (!known && users->current.roster.count == SHERD_USERS_MAX) return SHERD_REASON_FULL;
    changed.changed_ms = MAX(wall_ms, user->changed_ms + 1);

    bool is_saved = sherd_roster_merge(&next.roster, bytes_of(&users->current)) >= 0 &&
                    sherd_roster_put(&next.roster, &changed) > 0 && encode(&next) == 0 &&
                    (!save || save(context, bytes_of(&next)) == 0);
    if (is_saved) {
        publish(users, &next);
        *user = changed;
    }
    snapshot_fini(&next);
    return is_saved ? SHERD_REASON_NONE : SHERD_REASON_STORE_FULL;
}

enum sherd_reason sherd_users_store(struct sherd_users *users, struct sherd_user *user,
                                    uint64_t wall_ms, sherd_users_save_fn *save, void *context)
{
    if (sherd_user_fault(user)) return SHERD_REASON_MISSING;
    pthread_mutex_lock(&users->change_lock);
    enum sherd_reason reason = store(users, user, wall_ms, save, context);
    pthread_mutex_unlock(&users->change_lock);
    return reason;
}
