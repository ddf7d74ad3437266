#include "server/recovery/standing/confirmation.h"

#include <sys/param.h>

#include "client/base/log.h"
#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"

enum {
    OBJECTION_MS = 1000, /* after the start: whoever runs has answered by then */
    ALONE_MS = 3000,     /* ... and those that a power cut has stopped too have started */
    KEEPER_FIRST_MS = 500,
    WARNING_MS = 5000,
    ASK_AGAIN_MS = 100,
    ASK_TIMEOUT_MS = 3000,
};

void sherd_confirmation_init(struct sherd_confirmation *c, struct sherd_signals *signals,
                             bool is_kept, bool accepts_older)
{
    *c = (struct sherd_confirmation){.signals = signals,
                                     .opened = atomic_load(&signals->serial),
                                     .accepts_older = accepts_older,
                                     .is_confirmed = !is_kept};
    for (size_t i = 0; i < SHERD_NODES_MAX; i++)
        c->peers[i].owner = c;
}

static void on_answer(void *context, const struct sherd_answer *answer)
{
    struct sherd_confirmation_peer *peer = context;
    struct sherd_bytes_reader in;

    peer->is_asking = false;
    if (!answer || answer->kind != SHERD_HEARD || answer->body.size != sizeof(uint64_t)) return;
    in = sherd_bytes_read(answer->body);

    uint64_t heard = sherd_bytes_take_u64(&in);

    sherd_signals_hear_serial(peer->owner->signals, heard,
                              peer->told == 0 ? peer->sent : UINT64_MAX);
    peer->told = peer->sent;
    peer->is_unrecorded = heard < peer->sent;
}

static void tell(struct sherd_confirmation *c, const struct sherd_sealed *sealed,
                 const struct sherd_turn *t, uint16_t node)
{
    struct sherd_confirmation_peer *peer = &c->peers[node];
    uint64_t serial = peer->told == 0 ? c->opened : atomic_load(&c->signals->serial);
    uint8_t body[SHERD_REPORT_BYTES_MAX];
    struct sherd_request r = {.kind = SHERD_HEARTBEAT, .shard_frame = -1};
    struct sherd_report report;

    bool is_dialled = atomic_load(&c->signals->is_dialled);
    bool has_news = peer->told != serial || (peer->is_unrecorded && is_dialled);

    if (peer->is_asking || !has_news || t->now_ms < peer->again_ms) return;
    report = sealed->report;
    report.serial = serial;
    if (is_dialled && t->self < sealed->map->node_count) /* however its own file spells that */
        report.endpoint = sherd_newcomer_hash(sealed->map->nodes[t->self].endpoint);
    r.body = (struct sherd_bytes){body, sherd_report_encode(&report, body, sizeof(body))};
    if (sherd_engine_call(t->engine, node, &r, ASK_TIMEOUT_MS, on_answer, peer) < 0) return;
    peer->sent = serial;
    peer->is_asking = true;
    peer->again_ms = t->now_ms + ASK_AGAIN_MS;
}

/* The others of a read quorum are enough once everybody has had time to object. A store that is an
 * old copy, beside voters that are all down or have missed its newest generation, is more than m
 * losses. Before that, enough must answer to meet every write of this node. */
static bool has_witnesses(const struct sherd_confirmation *c, const struct sherd_partition *p,
                          uint16_t self, bool has_waited)
{
    struct sherd_quorum quorum = sherd_partition_quorum(p);
    int others = 0, answered = 0;
    int needed = MAX(quorum.r - 1, has_waited ? 0 : quorum.n - MIN(quorum.lenient, quorum.q) + 1);

    if (needed == 0 && quorum.n < sherd_partition_slots(p))
        needed = 1; /* one loss is known already */
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];

        if (node == self) continue;
        others++;
        if (c->peers[node].told != 0) answered++;
    }
    return answered >= MIN(needed, others);
}

/* A store without slots may have got some in a later map, so it needs witnesses too. */
static bool is_witnessed(const struct sherd_confirmation *c, const struct sherd_sealed *sealed,
                         uint16_t self, bool has_waited)
{
    const struct sherd_map *map = sealed->map;
    bool holds_any = false;

    for (uint16_t i = 0; i < map->partition_count; i++) {
        if (map->partitions[i].lost || sherd_sealed_own_slot(sealed, i) < 0) continue;
        if (!has_witnesses(c, &map->partitions[i], self, has_waited)) return false;
        holds_any = true;
    }
    return holds_any || map->partitions[0].lost ||
           has_witnesses(c, &map->partitions[0], self, has_waited);
}

static bool may_serve(const struct sherd_confirmation *c, const struct sherd_sealed *sealed,
                      const struct sherd_turn *t)
{
    const struct sherd_map *map = sealed->map;
    bool has_waited = t->now_ms - c->began_ms >= OBJECTION_MS;

    if (t->self >= map->node_count || map->nodes[t->self].incarnation != sealed->report.incarnation)
        return false;
    if (!has_waited && !atomic_load(&c->signals->is_answered)) return false;
    if (c->accepts_older || is_witnessed(c, sealed, t->self, t->now_ms - c->began_ms >= ALONE_MS))
        return true;
    return has_waited && atomic_load(&c->signals->is_followed);
}

bool sherd_confirmation_turn(struct sherd_confirmation *c, const struct sherd_sealed *sealed,
                             const struct sherd_turn *t)
{
    if (c->began_ms == 0) c->began_ms = t->now_ms;
    if (!sealed->map || c->opened == 0) return c->is_confirmed;
    /* An objection ends this server. The keeper is to hear of an old copy first, for `status`. */
    if (!atomic_load(&c->signals->is_answered) && t->now_ms - c->began_ms < KEEPER_FIRST_MS)
        return c->is_confirmed;
    for (uint16_t node = 0; node < sealed->map->node_count; node++)
        if (node != t->self) tell(c, sealed, t, node);
    /* An old copy remains for a moment as a witness; the answer that exposed it may confirm it. */
    if (atomic_load(&c->signals->failure) < 0) return c->is_confirmed = false;
    if (c->is_confirmed) return true;
    c->is_confirmed = may_serve(c, sealed, t);
    if (c->is_confirmed) {
        atomic_store(&c->signals->is_confirmed, true);
    } else if (!c->has_warned && t->now_ms - c->began_ms >= WARNING_MS) {
        c->has_warned = true;
        log_warn(
            "this node serves nothing until the keeper or enough other nodes confirm that its "
            "store is not an old copy: start them, or as a last resort use --accept-old-store");
    }
    return c->is_confirmed;
}
