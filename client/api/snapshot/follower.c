#include "client/api/snapshot/follower.h"

#include <bsd/stdlib.h>
#include <errno.h>

#include "client/base/clock.h"
#include "coord/wire/wire.h"

enum {
    KEEP_UP_US = 100000,
    CONNECT_US = 1000000, /* for the connections of a new client */
    END_MS = 500,
};

static struct sherd_engine *engine_of(const struct sherd_follower *f)
{
    return sherd_client_engine(f->client);
}

static void note_gap(struct sherd_follower *f, const struct sherd_followed *node)
{
    f->has_gap = true;
    f->gap_node = (uint16_t)(node - f->nodes);
}

/* A node that has no vote, and whose log was empty, takes no knowledge with it. */
static void lose(struct sherd_followed *node)
{
    if (node->is_followed && (node->votes || node->has_more)) note_gap(node->owner, node);
    node->is_followed = node->has_more = false;
}

static bool take_keys(struct sherd_followed *node, struct sherd_bytes body)
{
    struct sherd_bytes_reader in = sherd_bytes_read(body);
    uint8_t flags = sherd_bytes_take_u8(&in);

    while (sherd_bytes_left(&in) > 0) {
        struct sherd_written written = sherd_written_take(&in);

        if (in.broken || !sherd_client_is_any_key(sherd_key_within(written.key))) return false;
        if (sherd_key_set_add(&node->owner->written, written) < 0) node->owner->lacks_memory = true;
    }
    node->votes = (flags & SHERD_PAUSE_VOTES) != 0;
    node->has_more = (flags & SHERD_PAUSE_HAS_MORE) != 0;
    return true;
}

static void on_answer(void *context, const struct sherd_answer *a)
{
    struct sherd_followed *node = context;

    node->is_asked = false;
    if (a && sherd_answer_is_denied(a)) node->owner->is_denied = true;
    if (!a || a->kind != SHERD_RESULT || a->body.size == 0 || !take_keys(node, a->body)) {
        lose(node);
        return;
    }
    /* Reads may have relied on this node before its log began. */
    if (!node->is_followed && node->votes && node->owner->has_begun) note_gap(node->owner, node);
    node->is_followed = true;
}

static void ask(struct sherd_follower *f, uint16_t id, enum sherd_pause_step step)
{
    struct sherd_followed *node = &f->nodes[id];
    uint8_t body[SHERD_PAUSE_HEAD_BYTES + sizeof(f->ns_ids)];
    uint8_t *at = sherd_bytes_put_u8(sherd_bytes_put_u64(body, f->id), (uint8_t)step);
    uint64_t now_us = sherd_clock_now_us();

    for (uint16_t i = 0; step == SHERD_PAUSE_BEGIN && i < f->ns_count; i++)
        at = sherd_bytes_put_u16(at, f->ns_ids[i]);

    const struct sherd_request r = {
        .kind = SHERD_PAUSE,
        .since = f->pause_end_us > now_us ? (f->pause_end_us - now_us) / 1000 : 0,
        .body = {body, (size_t)(at - body)},
        .shard_frame = -1,
    };
    uint32_t timeout_ms = step == SHERD_PAUSE_END ? END_MS : sherd_client_timeout_ms(f->client);

    node->owner = f;
    node->is_asked = sherd_engine_call(engine_of(f), id, &r, timeout_ms, on_answer, node) == 0;
    if (!node->is_asked) lose(node);
}

/* An unreachable node that has no log is not waited for. It may hang, and reads do without it. */
static bool is_awaited(const struct sherd_follower *f, uint16_t id)
{
    return f->nodes[id].is_asked &&
           (f->nodes[id].is_followed || sherd_engine_is_reachable(engine_of(f), id));
}

static int await_answers(struct sherd_follower *f)
{
    for (uint16_t id = 0; id < (uint16_t)SHERD_NODES_MAX; id++) {
        while (is_awaited(f, id)) {
            int rc = sherd_engine_poll(engine_of(f), SHERD_POLL_MS);

            if (rc < 0) return rc;
        }
    }
    return 0;
}

/* Asks every node, or only those that have more to tell. */
static int ask_round(struct sherd_follower *f, bool asks_all)
{
    uint16_t node_count = sherd_engine_map(engine_of(f))->node_count;

    for (uint16_t id = 0; id < (uint16_t)SHERD_NODES_MAX; id++) {
        const struct sherd_followed *node = &f->nodes[id];

        if (node->is_asked || (id >= node_count && !node->is_followed)) continue;
        if (asks_all || node->has_more)
            ask(f, id, node->is_followed ? SHERD_PAUSE_TAKE : SHERD_PAUSE_BEGIN);
    }
    return await_answers(f);
}

static bool has_more(const struct sherd_follower *f)
{
    for (uint16_t id = 0; id < (uint16_t)SHERD_NODES_MAX; id++)
        if (f->nodes[id].has_more) return true;
    return false;
}

/* Whether the voters without a log are too few for a write. One that has come and gone since the
 * last collect is a gap: a read may have passed over a write on its word, which it then completed.
 */
static bool sees_all_writes(struct sherd_follower *f, const struct sherd_partition *p)
{
    int unseen = 0;

    if (p->lost || p->voters == 0) return true;
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t id = p->node[sherd_slots_first(rest)];
        struct sherd_followed *node = &f->nodes[id];

        if (node->is_followed) continue;
        unseen++;
        if (f->has_begun && node->last_heard != sherd_engine_last_heard(engine_of(f), id))
            note_gap(f, node);
    }
    return unseen < sherd_partition_quorum(p).q;
}

static int check_coverage(struct sherd_follower *f)
{
    const struct sherd_map *map = sherd_engine_map(engine_of(f));

    for (uint16_t i = 0; i < f->ns_count; i++) {
        const struct sherd_namespace *ns =
            sherd_namespaces_numbered(&map->namespaces, f->ns_ids[i]);

        if (!ns)
            return sherd_ledger_fail(f->ledger, SHERD_NO_NAMESPACE,
                                     "a namespace was dropped during the backup");
        for (uint16_t part = 0; part < ns->partitions; part++)
            if (!sees_all_writes(f, sherd_map_partition(map, (uint32_t)ns->first + part)))
                return sherd_ledger_check(f->ledger, 0, SHERD_NO_QUORUM, ns->name);
    }
    for (uint16_t id = 0; id < map->node_count; id++)
        f->nodes[id].last_heard = sherd_engine_last_heard(engine_of(f), id);
    return f->has_gap ? -ESTALE : 0;
}

int sherd_follower_collect(struct sherd_follower *f)
{
    int rc = ask_round(f, true);

    while (rc == 0 && !f->has_gap && has_more(f))
        rc = ask_round(f, false);
    f->collected_us = sherd_clock_now_us();
    if (rc < 0) return rc;
    if (f->lacks_memory) return -ENOMEM;
    if (f->is_denied)
        return sherd_ledger_fail(f->ledger, SHERD_DENIED, "a backup needs the role admin");
    return f->has_gap ? -ESTALE : check_coverage(f);
}

int sherd_follower_keep_up(struct sherd_follower *f)
{
    return sherd_clock_now_us() - f->collected_us < KEEP_UP_US ? 0 : sherd_follower_collect(f);
}

static bool are_holders_reachable(const struct sherd_follower *f)
{
    const struct sherd_map *map = sherd_engine_map(engine_of(f));

    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = sherd_map_partition(map, i);

        for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
            if (!sherd_engine_is_reachable(engine_of(f), p->node[sherd_slots_first(rest)]))
                return false;
    }
    return true;
}

int sherd_follower_begin(struct sherd_follower *f)
{
    uint64_t end_us = sherd_clock_now_us() + CONNECT_US;
    int rc = 0;

    arc4random_buf(&f->id, sizeof(f->id));
    while (rc >= 0 && !are_holders_reachable(f) && sherd_clock_now_us() < end_us)
        rc = sherd_engine_poll(engine_of(f), SHERD_POLL_MS);
    if (rc >= 0) rc = sherd_follower_collect(f);
    f->has_begun = true;
    return rc;
}

void sherd_follower_end(struct sherd_follower *f)
{
    for (uint16_t id = 0; id < (uint16_t)SHERD_NODES_MAX; id++)
        if (f->nodes[id].is_followed) ask(f, id, SHERD_PAUSE_END);
    (void)await_answers(f); /* a log that stays is dropped by its node */
    for (uint16_t id = 0; id < (uint16_t)SHERD_NODES_MAX; id++) {
        if (f->nodes[id].owner) sherd_engine_cancel(engine_of(f), &f->nodes[id]);
        f->nodes[id] = (struct sherd_followed){0};
    }
    sherd_key_set_clear(&f->written);
    f->pause_end_us = 0;
    f->has_begun = f->has_gap = false;
}
