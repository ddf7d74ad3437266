#include "server/origin/mounts.h"

#include <dirent.h>
#include <sherd/ecc.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/origin_url.h"
#include "coord/base/bytes.h"
#include "coord/map/claim.h"
#include "server/common/mount.h"

#define RECORD SHERD_CLAIM_ORIGIN_LOCKS "m"
#define MARKER ".sherd-origin"

static constexpr uint8_t UNSEEN = UINT8_MAX;
static constexpr uint64_t NOTE_US = 5'000'000;

/* A note in memory is the origin's tag, with these in its low bits. */
static constexpr uint64_t DEPTH_BITS = 0xff;
static constexpr uint64_t IS_SAVED = 0x100;
static constexpr uint64_t TAG_BITS = ~UINT64_C(0x1ff);

/* Namespaces that follow each other in one place of the map share a record, so none is left over.
 */
struct record {
    char key[sizeof(RECORD) + sizeof("65535")];
    struct sherd_version version;
    uint8_t depths[SHERD_NODES_MAX];
};

static uint64_t tag_of(const struct sherd_namespace *ns)
{
    return sherd_hash_key(ns->id, ns->origin, strlen(ns->origin)) & TAG_BITS;
}

/* Returns nullptr if the namespace has been dropped. */
static _Atomic uint64_t *memory_of(const struct sherd_worker *w)
{
    const struct sherd_namespaces *all = &sherd_worker_map(w)->namespaces;
    const struct sherd_namespace *ns = sherd_namespaces_numbered(all, w->ns.id);

    return ns ? &w->mount_notes[ns - all->list] : nullptr;
}

static enum sherd_outcome run(struct sherd_worker *w, const struct record *r, struct sherd_op *op)
{
    op->ns = 1 | SHERD_NS_RESERVED;
    op->key = (struct sherd_bytes){r->key, strlen(r->key)};
    op->timeout_ms = SHERD_WORKER_STEP_MS;
    return sherd_worker_run_as_is(w, op);
}

static bool load(struct sherd_worker *w, struct record *r)
{
    struct sherd_op get = {.kind = SHERD_OP_GET, .tell_deletion = true};

    *r = (struct record){};
    memset(r->depths, UNSEEN, sizeof(r->depths));
    (void)snprintf(r->key, sizeof(r->key), RECORD "%u", w->ns.first);
    if (run(w, r, &get) != SHERD_NOT_FOUND) r->version = get.result.version;
    if (get.result.size == sizeof(uint64_t) + sizeof(r->depths)) {
        struct sherd_bytes_reader in =
            sherd_bytes_read((struct sherd_bytes){get.result.data, get.result.size});

        if (sherd_bytes_take_u64(&in) == tag_of(&w->ns))
            for (size_t i = 0; i < SHERD_NODES_MAX; i++)
                r->depths[i] = sherd_bytes_take_u8(&in);
    }
    sherd_value_fini(&get.result);
    return get.outcome == SHERD_OK || get.outcome == SHERD_NOT_FOUND || get.outcome == SHERD_LOST;
}

static enum sherd_outcome store(struct sherd_worker *w, const struct record *r)
{
    uint8_t bytes[sizeof(uint64_t) + sizeof(r->depths)];
    struct sherd_op cas = {
        .kind = SHERD_OP_CAS,
        .value = {bytes, sizeof(bytes)},
        .expect = r->version,
        .ttl_ms = UINT64_MAX
    };

    memcpy(sherd_bytes_put_u64(bytes, tag_of(&w->ns)), r->depths, sizeof(r->depths));
    return run(w, r, &cas);
}

static bool is_empty(const char *path)
{
    DIR *folder = opendir(path);
    bool has_entry = false;

    if (!folder) return true;
    for (const struct dirent *entry; !has_entry && (entry = readdir(folder));)
        has_entry = strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
    closedir(folder);
    return !has_entry;
}

static bool is_marked(const char *folder)
{
    char path[SHERD_CONF_PATH_BYTES_MAX + sizeof("/" MARKER)];

    (void)snprintf(path, sizeof(path), "%s/" MARKER, folder);
    return access(path, F_OK) == 0;
}

static uint8_t least_of(const struct record *r)
{
    uint8_t least = UNSEEN;

    for (size_t i = 0; i < SHERD_NODES_MAX; i++)
        least = MIN(least, r->depths[i]);
    return least;
}

/* Judges the folder by the cluster's record and by what this server has `seen` since its start.
 * Returns the low bits of the new note, whose depth differs from `depth` if it is refused. */
static uint64_t consult(struct sherd_worker *w, const char *folder, uint8_t depth, uint8_t seen)
{
    enum sherd_outcome outcome = SHERD_CONFLICT;
    struct record r;

    while (outcome == SHERD_CONFLICT) {
        bool is_known = load(w, &r);
        uint8_t *own = &r.depths[w->conf->self], least = MIN(*own, seen);

        if (least == UNSEEN && (!is_known || least_of(&r) < depth) && is_empty(folder))
            return UNSEEN;
        if (least < depth && !is_marked(folder)) return least;
        if (*own == depth) return depth | IS_SAVED;
        if (!is_known || sherd_worker_is_late(w)) return depth;
        *own = depth;
        outcome = store(w, &r);
    }
    return depth | (outcome == SHERD_OK ? IS_SAVED : 0);
}

/* A note that is not saved serves all calls, so that none waits for `default` while it is down. */
static bool check(struct sherd_worker *w, bool must_save, struct sherd_backend_result *failure)
{
    const char *folder = sherd_backend_folder(w->backend);
    _Atomic uint64_t *memory = folder ? memory_of(w) : nullptr;

    if (!folder) return true;

    int found = sherd_mount_depth(folder);

    *failure = (struct sherd_backend_result){.status = SHERD_BACKEND_FAILED};
    if (found < 0 || !memory) {
        (void)snprintf(failure->reason, sizeof(failure->reason), "the origin's folder: %s",
                       found < 0 ? strerror(-found) : "its namespace is gone");
        return false;
    }

    uint64_t tag = tag_of(&w->ns), note = atomic_load(memory);
    uint8_t depth = (uint8_t)MIN(found, UNSEEN - 1);

    if ((note & TAG_BITS) != tag) note = UNSEEN;
    if ((note & DEPTH_BITS) != depth || (must_save && !(note & IS_SAVED))) {
        note = tag | consult(w, folder, depth, note & DEPTH_BITS);
        atomic_store(memory, note);
    }
    if ((note & DEPTH_BITS) == depth) return !must_save || (note & IS_SAVED);
    (void)snprintf(failure->reason, sizeof(failure->reason),
                   "the file system of the origin's folder is not mounted; if the folder has left "
                   "it for good, create the file " MARKER " in the folder");
    return false;
}

bool sherd_mounts_check(struct sherd_worker *w, struct sherd_backend_result *failure)
{
    return check(w, false, failure);
}

bool sherd_mounts_note_all(struct sherd_worker *w)
{
    bool is_done = sherd_worker_map(w) != nullptr;

    /* Each step may bring a newer map. */
    for (uint16_t i = 0; sherd_worker_map(w) && i < sherd_worker_map(w)->namespaces.count; i++) {
        const struct sherd_namespace *ns = &sherd_worker_map(w)->namespaces.list[i];
        const struct sherd_origin_key key = {.ns = ns->id};
        struct sherd_backend_result failure;
        struct sherd_origin_url url;

        if (ns->k == 0 || sherd_origin_url_parse(ns->origin, &url) ||
            url.scheme != SHERD_SCHEME_FILE)
            continue;

        uint64_t note = atomic_load(&w->mount_notes[i]);

        if ((note & TAG_BITS) == tag_of(ns) && (note & IS_SAVED)) continue;
        if (atomic_load(w->is_stopping) ||
            sherd_worker_aim(w, &key, sherd_clock_now_us() + NOTE_US) != SHERD_OK ||
            !sherd_worker_backend(w) || !check(w, true, &failure))
            is_done = false;
    }
    return is_done;
}
