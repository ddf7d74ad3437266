#include "server/keeper/audit.h"

#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/base/bytes.h"

enum {
    CONNECT_MS = 2000, /* audits that need a node which is not reached by then are put off */
    PAGE_BYTES = 64 << 10,
    KEYS_A_TURN = 1024, /* of one walk: heartbeats wait meanwhile */
};

static void end_walk(struct sherd_audit_walk *w)
{
    sherd_listing_close(w->listing);
    w->listing = NULL;
}

void sherd_auditor_reset(struct sherd_auditor *a)
{
    for (unsigned i = 0; i < SHERD_AUDITOR_WALKS; i++)
        end_walk(&a->walks[i]);
    if (a->engine) sherd_engine_close(a->engine);
    a->engine = NULL;
}

/* Returns `rc`. */
static int log_error_once(struct sherd_auditor *a, int rc)
{
    if (rc >= 0) return rc;
    if (rc != a->logged_error)
        log_warn("keeper: cannot check keys: %s; nodes that are out or cannot write keep their "
                 "slots until it can",
                 strerror(-rc));
    a->logged_error = rc;
    return rc;
}

static void move_bookmark(struct sherd_audit_bookmark *b, uint64_t id, struct sherd_bytes key,
                          uint64_t now_ms)
{
    b->id = id;
    b->at_ms = now_ms;
    b->key_size = key.size;
    sherd_bytes_put(b->key, key);
}

/* Empty for another audit, or if this one has stood still for as long as a verdict lasts. */
static struct sherd_bytes bookmarked_key(const struct sherd_audit_bookmark *b, uint64_t id,
                                         uint64_t now_ms)
{
    bool holds = b->id == id && now_ms - b->at_ms <= SHERD_AUDIT_LAPSE_MS;

    return (struct sherd_bytes){b->key, holds ? b->key_size : 0};
}

/* What has expired needs no shards: this machine's clock alone must not say so. */
static uint64_t earliest_wall_ms(const struct sherd_auditor *a, uint64_t now_ms)
{
    uint64_t ours_ms = sherd_clock_wall_ms_now();
    int64_t offset_ms = 0;

    if (!sherd_engine_clock_offset(a->engine, &offset_ms)) return 0;
    return MIN(ours_ms, (uint64_t)MAX((int64_t)now_ms + offset_ms, 0));
}

static void walk(struct sherd_auditor *a, struct sherd_audit_walk *w, struct sherd_membership *m,
                 uint64_t now_ms)
{
    const struct sherd_audit *audit = &m->audits[w->partition];
    struct sherd_audit_bookmark *bookmark = &a->bookmarks[w->partition];
    uint64_t wall_ms = earliest_wall_ms(a, now_ms);

    if (audit->id != w->id || audit->state == SHERD_AUDIT_PASSED) end_walk(w);
    for (unsigned keys = 0; w->listing && keys < KEYS_A_TURN; keys++) {
        enum sherd_listing_state state = sherd_listing_next(w->listing, &a->listed);

        if (state == SHERD_LISTING_WAIT) return;
        if (state == SHERD_LISTING_KEY &&
            sherd_audit_key_survives(&w->foreseen, &a->listed.answers, wall_ms)) {
            move_bookmark(bookmark, w->id, a->listed.key, now_ms);
            continue;
        }
        if (state == SHERD_LISTING_KEY || state == SHERD_LISTING_END) {
            sherd_membership_audited(m, w->partition, state == SHERD_LISTING_END);
            bookmark->id = 0;
        } else {
            log_error_once(a, sherd_engine_connect_error(a->engine));
            sherd_membership_put_off_audit(m, w->partition);
        }
        end_walk(w);
    }
}

static bool is_walked(const struct sherd_auditor *a, uint16_t partition)
{
    for (unsigned i = 0; i < SHERD_AUDITOR_WALKS; i++)
        if (a->walks[i].listing && a->walks[i].partition == partition) return true;
    return false;
}

static bool is_connecting(const struct sherd_auditor *a, const struct sherd_partition *p,
                          uint32_t slots, uint64_t now_ms)
{
    if (now_ms - a->opened_ms >= CONNECT_MS) return false;
    for (uint32_t rest = slots; rest != 0; rest &= rest - 1)
        if (!sherd_engine_is_reachable(a->engine, p->node[sherd_slots_first(rest)])) return true;
    return false;
}

/* False: none can begin now. */
static bool begin_walk(struct sherd_auditor *a, struct sherd_audit_walk *w,
                       const struct sherd_membership *m, uint64_t now_ms)
{
    uint16_t count = m->map->partition_count;

    for (uint16_t i = 0; i < count; i++) {
        uint16_t index = (uint16_t)((a->next + i) % count);
        const struct sherd_partition *p = &m->map->partitions[index];
        const struct sherd_audit *audit = &m->audits[index];
        struct sherd_listing_options options = {
            .partition = index, .slots = audit->slots, .page_bytes = PAGE_BYTES};

        if (!sherd_audit_is_due(audit, now_ms) || is_walked(a, index)) continue;
        if (is_connecting(a, p, audit->slots, now_ms)) continue;
        options.after = bookmarked_key(&a->bookmarks[index], audit->id, now_ms);
        if (log_error_once(a, sherd_listing_open(a->engine, &options, &w->listing)) < 0)
            return false;
        w->partition = index;
        w->id = audit->id;
        sherd_audit_foresee(p, audit->slots, &w->foreseen);
        a->next = (uint16_t)((index + 1) % count);
        return true;
    }
    return false;
}

/* Polls an engine that has the keeper's map. Negative errno: there is none. */
static int poll_engine(struct sherd_auditor *a, const struct sherd_membership *m,
                       struct sherd_bytes map, uint64_t now_ms)
{
    const struct sherd_engine_config config = {
        .zmq_context = a->zmq_context, .self_node = -1, .keys = a->keys};
    const struct sherd_map *known;
    int rc = 0;

    if (!a->engine) {
        rc = sherd_engine_open(&config, &a->engine);
        if (rc < 0) return rc;
        a->opened_ms = now_ms;
    }
    known = sherd_engine_map(a->engine);
    if (!known || known->version < m->map->version) rc = sherd_engine_take_map(a->engine, map);
    return rc < 0 ? rc : sherd_engine_poll(a->engine, 0);
}

bool sherd_auditor_turn(struct sherd_auditor *a, struct sherd_membership *m, struct sherd_bytes map,
                        uint64_t now_ms)
{
    bool may_begin = true, is_walking = false;

    if (m->audit_count == 0) a->logged_error = 0;
    if (m->audit_count == 0 || log_error_once(a, poll_engine(a, m, map, now_ms)) < 0) {
        sherd_auditor_reset(a);
        return false;
    }
    for (struct sherd_audit_walk *w = a->walks; w < a->walks + SHERD_AUDITOR_WALKS; w++) {
        if (w->listing) walk(a, w, m, now_ms);
        if (!w->listing && may_begin) may_begin = begin_walk(a, w, m, now_ms);
        is_walking |= w->listing != NULL;
    }
    return is_walking || now_ms - a->opened_ms < CONNECT_MS;
}
