#include "server/keeper/refusals.h"

#include <stdio.h>

#include "client/base/log.h"

enum { WARN_EVERY_MS = 10000 };

/* Of one that holds a map which the keeper's does not come from. */
static void explain_map(const struct sherd_keeper_refusals *f, const struct sherd_report *r,
                        char *out)
{
    const struct sherd_membership *m = &f->authority->membership;
    const struct sherd_map *map = m->map;
    const size_t size = SHERD_KEEPER_REFUSAL_SIZE;

    if (map->version == 0 && m->config.init)
        snprintf(out, size,
                 "is of a cluster that exists: start the keeper's node with the keeper_dir that it "
                 "had; if that is gone for good, with --keeper-lost instead of --init");
    else if (f->authority->now_ms < f->authority->unfit_ms && m->config.provisional)
        snprintf(out, size,
                 "is not heard: a node's map has another code, or other partitions, than "
                 "the configuration of the keeper's node, whose log says more");
    else if (r->cluster != map->cluster)
        snprintf(out, size,
                 "is of another cluster: %016llx, this is %016llx; are its state_dir, and "
                 "keeper_dir, right?",
                 (unsigned long long)r->cluster, (unsigned long long)map->cluster);
    else if (r->map_version > map->version)
        snprintf(out, size,
                 "holds map %llu, newer than the keeper's %llu: unless another keeper runs, or has "
                 "taken over, keeper_dir is an old copy; move it away, and start once with "
                 "--keeper-lost",
                 (unsigned long long)r->map_version, (unsigned long long)map->version);
    else
        snprintf(out, size,
                 "holds map %llu of a keeper that was lost, which this one does not know: %s",
                 (unsigned long long)r->map_version,
                 sherd_newcomer_is_needed(m, r->node, f->authority->now_ms)
                     ? "keep it as it is, too few others are heard to do without it"
                     : "stop it and move its store away");
}

/* Into the node's `text`. False: the report was only late. */
static bool explain(struct sherd_keeper_refusals *f, const struct sherd_report *r,
                    enum sherd_newcomer verdict)
{
    const struct sherd_map *map = f->authority->membership.map;
    const size_t size = SHERD_KEEPER_REFUSAL_SIZE;
    char *out = f->of[r->node].text;

    if (r->node >= map->node_count)
        snprintf(out, size,
                 "is not in the cluster: add it with 'sherd node add', or start it with --join");
    else if (verdict == SHERD_NEWCOMER_ELSEWHERE)
        snprintf(out, size,
                 "is claimed by a server whose file does not say %s: stop that, or spell it so; if "
                 "the node has moved, use 'sherd node set --endpoint' (without a disk that is "
                 "a second loss: see docs/operations.md first)",
                 map->nodes[r->node].endpoint);
    else if (verdict == SHERD_NEWCOMER_UNSEEN)
        snprintf(out, size,
                 "is claimed by a new server that the keeper's node does not find at %s: is the "
                 "way shut, the name out of date, the old server still running, or the new one "
                 "another cluster's?",
                 map->nodes[r->node].endpoint);
    else if (r->cluster != 0 && !sherd_membership_knows_map(&f->authority->membership, r))
        explain_map(f, r, out);
    else if (verdict == SHERD_NEWCOMER_OCCUPIED)
        snprintf(out, size,
                 "is claimed by a new server at %s, but still runs where it was before: if it is "
                 "to move, stop it there; else the nodes were numbered anew, which must be undone",
                 map->nodes[r->node].endpoint);
    else if (verdict == SHERD_NEWCOMER_WAITS)
        snprintf(out, size,
                 "lacks the store that it had, and too few others are here for a rebuild: start "
                 "those, or it with the right store and state_dir (first stop all that lack "
                 "theirs); if that is gone for good, with --store-lost (see "
                 "docs/operations.md)");
    else if (verdict == SHERD_NEWCOMER_MAY_RETURN)
        snprintf(out, size,
                 "lacks the store that it had, which with this code could answer with older "
                 "values later: start it with that store; if that is gone for good, with "
                 "--store-lost");
    else if (r->incarnation != f->authority->membership.members[r->node].incarnation)
        snprintf(
            out, size,
            "speaks for a memory that it had before: late, or its store was put back, and will "
            "rejoin as a new one");
    else
        return false;
    return true;
}

void sherd_keeper_refusals_add(struct sherd_keeper_refusals *f, const struct sherd_report *r,
                               enum sherd_newcomer verdict)
{
    struct sherd_keeper_refusal *refusal = &f->of[r->node];

    if (!explain(f, r, verdict)) {
        log_debug("keeper: a delayed report of node %u", r->node);
        return;
    }
    refusal->refused_ms = f->authority->now_ms;
    if (refusal->warned_ms != 0 && f->authority->now_ms - refusal->warned_ms < WARN_EVERY_MS)
        return;
    refusal->warned_ms = f->authority->now_ms;
    log_warn("keeper: a report is refused: node %u %s", r->node, refusal->text);
}

void sherd_keeper_refusals_set_rollback(struct sherd_keeper_refusals *f, uint16_t node,
                                        bool is_rollback)
{
    f->of[node].has_old_store = is_rollback;
}

void sherd_keeper_refusals_warn_elsewhere(struct sherd_keeper_refusals *f,
                                          const struct sherd_report *r)
{
    const char *endpoint = f->authority->membership.map->nodes[r->node].endpoint;
    struct sherd_keeper_refusal *refusal = &f->of[r->node];

    if (r->serial == 0 || refusal->was_elsewhere) return;
    refusal->was_elsewhere = true;
    log_warn("keeper: node %u reports from a server whose file does not say %s: meanwhile an "
             "old copy of its store may not be noticed",
             r->node, endpoint);
}

const char *sherd_keeper_refusals_reason(const struct sherd_keeper_refusals *f, uint16_t id)
{
    const struct sherd_keeper_refusal *refusal = &f->of[id];

    if (refusal->refused_ms != 0 && f->authority->now_ms - refusal->refused_ms <= SHERD_ALIVE_MS)
        return refusal->text;
    /* Such a server ends, and reports no more. */
    if (refusal->has_old_store &&
        !sherd_member_is_alive(&f->authority->membership.members[id], f->authority->now_ms))
        return "last reported from what seems an old copy of its store: see its log";
    return NULL;
}
