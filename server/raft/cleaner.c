#include "server/raft/cleaner.h"

#include "client/base/clock.h"

enum {
    PAGE_KEYS = SHERD_ETCD_TXN_STEPS_MAX - 8, /* the steps within a step count as well */
    TIMEOUT_MS = 10000,
    PASS_PAUSE_US = 2000000,
    REST_FACTOR = 20, /* after a page in which nothing had expired */
    /* A node with an old map may write to a dropped namespace after it was cleared. */
    CLEAR_AGAIN_US = 60000000,
};

static void rest(struct sherd_raft_cleaner *c, uint64_t pause_us)
{
    c->is_busy = false;
    c->due_us = sherd_clock_now_us() + pause_us;
}

static void ask(struct sherd_raft_cleaner *c, const char *method, json_t *body,
                sherd_etcd_done *done)
{
    const struct sherd_etcd_request request = {method, body, true, TIMEOUT_MS};

    c->is_busy = true;
    c->began_us = sherd_clock_now_us();
    if (sherd_etcd_start(c->etcd, request, done, c) < 0) rest(c, PASS_PAUSE_US);
}

/* Takes both references, and passes a NULL on. */
static json_t *append(json_t *array, json_t *step)
{
    if (json_array_append_new(array, step) == 0) return array;
    json_decref(array);
    return NULL;
}

/* ---- Expired values ---- */

static void on_deleted(void *context, int status, json_t *reply)
{
    (void)reply;
    rest(context, status < 0 ? PASS_PAUSE_US : 0);
}

/* The condition spares a value that has been written since the page was read. */
static json_t *purge_step(const struct sherd_raft_cleaner *c, const struct sherd_raft_entry *entry)
{
    struct sherd_raft_names names;

    sherd_raft_names_init(&names, &c->space, (struct sherd_bytes){entry->key, entry->key_size});
    return sherd_etcd_step(
        "request_txn", sherd_etcd_txn(json_pack("[o]", sherd_raft_if_expired(&names, c->now_ms)),
                                      sherd_raft_delete_steps(&names), json_array()));
}

static void on_page(void *context, int status, json_t *reply)
{
    struct sherd_raft_cleaner *c = context;
    struct sherd_raft_entry entry;
    const json_t *pair;

    if (status < 0) {
        rest(c, PASS_PAUSE_US);
        return;
    }

    json_t *steps = json_array();
    c->last.key_size = 0;
    for (size_t i = 0; i < PAGE_KEYS && (pair = sherd_etcd_pair_at(reply, i)) != NULL; i++) {
        if (sherd_raft_entry_read(&c->space, pair, &entry) < 0) continue;
        if (json_is_true(json_object_get(reply, "more"))) c->last = entry;
        if (sherd_raft_has_expired(&entry.meta, c->now_ms))
            steps = append(steps, purge_step(c, &entry));
    }
    if (json_array_size(steps) > 0) {
        ask(c, "kv/txn", sherd_etcd_txn(json_array(), steps, json_array()), on_deleted);
    } else {
        json_decref(steps);
        rest(c, REST_FACTOR * (sherd_clock_now_us() - c->began_us));
    }
}

/* The lowest number above `after` that a Raft namespace has, or else the next one to be given. */
static uint16_t next_raft_namespace(const struct sherd_namespaces *all, uint16_t after)
{
    uint16_t next = all->next_id;

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        if (ns->strategy == SHERD_STRATEGY_RAFT && ns->id > after && ns->id < next) next = ns->id;
    return next;
}

/* ---- Dropped namespaces ---- */

static void on_cleared(void *context, int status, json_t *reply)
{
    struct sherd_raft_cleaner *c = context;

    if (status < 0) c->cleared_version = 0;
    on_deleted(c, status, reply);
}

/* A number is never given twice, so whatever lies between the Raft namespaces, below the next
 * number, belongs to none that exists or ever will. */
static void clear_dropped(struct sherd_raft_cleaner *c, const struct sherd_raft_view *view)
{
    const struct sherd_namespaces *all = &view->namespaces;
    struct sherd_raft_keyspace gap = c->space;
    json_t *steps = json_array();

    for (uint16_t kept = 0; kept < all->next_id;) {
        gap.ns = (uint16_t)(kept + 1);
        kept = next_raft_namespace(all, kept);
        if (gap.ns < kept) steps = append(steps, sherd_raft_clear_step(&gap, kept));
    }
    c->cleared_version = view->version;
    c->cleared_us = sherd_clock_now_us();
    ask(c, "kv/txn", sherd_etcd_txn(json_array(), steps, json_array()), on_cleared);
}

static bool should_clear(const struct sherd_raft_cleaner *c, const struct sherd_raft_view *view)
{
    return view->is_live && view->namespaces.next_id > 1 &&
           (view->version != c->cleared_version ||
            sherd_clock_now_us() - c->cleared_us > CLEAR_AGAIN_US);
}

void sherd_raft_cleaner_step(struct sherd_raft_cleaner *c, const struct sherd_raft_view *view,
                             uint64_t now_ms)
{
    c->now_ms = now_ms;
    c->space.prefix = sherd_etcd_prefix(c->etcd);
    c->space.cluster = view->cluster;
    if (should_clear(c, view)) {
        clear_dropped(c, view);
        return;
    }
    if (c->last.key_size == 0) c->space.ns = next_raft_namespace(&view->namespaces, c->space.ns);
    if (c->space.ns >= view->namespaces.next_id) {
        c->space.ns = 0;
        c->last.key_size = 0;
        rest(c, PASS_PAUSE_US);
        return;
    }

    struct sherd_bytes after = {c->last.key, c->last.key_size};
    ask(c, "kv/range", sherd_raft_page(&c->space, after, 0, PAGE_KEYS), on_page);
}
