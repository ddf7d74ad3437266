/* undecided.c - transactions that others began: which keys wait for them, and their end. */
#include <string.h>

#include "client/api/walk.h"
#include "client/base/clock.h"
#include "client/value/compute.h"
#include "coord/map/decision.h"

struct search {
    struct sherd_client *client;
    enum sherd_outcome outcome;
    bool is_over;
    bool has_looked; /* as in struct sherd_walk */
    /* Called for each key and each transaction that it waits for. 0, or negative errno. */
    int (*found)(struct search *s, const struct sherd_txn_key *key);
    void (*each)(void *context, const struct sherd_txn_key *key); /* of a list */
    void *context;
    struct sherd_version txn; /* to be ended */
    unsigned keys;            /* ... that waited for it */
    bool took_effect;         /* some of them show it */
};

/* A transaction is known by the clock and the client of its ballots; epochs are the keys'. */
static struct sherd_version name_of(const struct sherd_seen *seen)
{
    return (struct sherd_version){seen->version.clock, seen->version.client, 0};
}

static int take(struct search *s, const struct sherd_listed *listed)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(s->client));
    const struct sherd_namespace *ns = sherd_namespaces_of_key(&map->namespaces, listed->key);
    struct sherd_txn_key key = {.key = sherd_key_within(listed->key)};
    uint64_t wall_ms = sherd_engine_time_ms(sherd_client_engine(s->client));
    int rc = 0;

    if (!ns) return 0;
    memcpy(key.ns, ns->name, sizeof(key.ns));
    for (uint16_t i = 0; i < listed->answers.count && rc == 0; i++) {
        const struct sherd_seen *seen = &listed->answers.seen[i];
        uint64_t began_ms = sherd_clock_wall_ms(seen->version.clock);
        if (!sherd_seen_is_provisional(seen)) continue;
        key.txn = name_of(seen);
        key.age_ms = wall_ms > began_ms ? wall_ms - began_ms : 0;
        rc = s->found(s, &key);
    }
    return rc;
}

static void end_search(struct search *s, enum sherd_outcome outcome)
{
    s->outcome = outcome;
    s->is_over = true;
}

static int search_partition(struct search *s, uint16_t partition)
{
    struct sherd_walk w = {.client = s->client,
                           .partition = partition,
                           .what = SHERD_LIST_LOCKED,
                           .has_looked = s->has_looked};
    struct sherd_listed listed;
    enum sherd_walk_state state;
    int rc = 0;

    while (rc >= 0 && !s->is_over && (state = sherd_walk_next(&w, &listed)) != SHERD_WALK_END)
        rc = state == SHERD_WALK_KEY ? take(s, &listed) : sherd_poll(s->client, SHERD_POLL_MS);
    sherd_walk_fini(&w);
    s->has_looked = w.has_looked;
    /* The others are searched although this one is lost, or its namespace was dropped. */
    if (w.outcome == SHERD_LOST)
        s->outcome = SHERD_LOST;
    else if (w.outcome != SHERD_OK && w.outcome != SHERD_NO_NAMESPACE)
        end_search(s, w.outcome);
    return rc < 0 ? rc : 0;
}

/* All partitions of all namespaces. */
static int search(struct search *s)
{
    const struct sherd_engine *e = sherd_client_engine(s->client);
    const struct sherd_map *map;
    int rc = sherd_client_wait_for_map(s->client, sherd_client_timeout_ms(s->client), &map);

    if (rc == 0 && !map) end_search(s, SHERD_NO_CLUSTER);
    for (uint16_t i = 0; rc == 0 && !s->is_over && i < sherd_engine_map(e)->partition_count; i++)
        rc = search_partition(s, i);
    return rc;
}

static int hand_out(struct search *s, const struct sherd_txn_key *key)
{
    s->each(s->context, key);
    return 0;
}

int sherd_txn_list(struct sherd_client *c,
                   void (*each)(void *context, const struct sherd_txn_key *key), void *context,
                   enum sherd_outcome *outcome)
{
    struct search s = {
        .client = c,
        .found = hand_out,
        .each = each,
        .context = context,
    };
    int rc = search(&s);

    *outcome = s.outcome;
    return rc;
}

/* ---- the end of one ---- */

static bool is_of(struct sherd_version v, struct sherd_version txn)
{
    return v.clock == txn.clock && v.client == txn.client;
}

/* Unlike sherd_run(), this takes the library's own kinds of operations. */
static int run(struct sherd_client *c, struct sherd_op *op)
{
    int rc = sherd_engine_submit(sherd_client_engine(c), op);

    return rc < 0 ? rc : sherd_client_wait(c, op);
}

/* Now that it is decided, this tells the key's nodes. */
static int finish(struct search *s, const struct sherd_txn_key *key)
{
    struct sherd_op op = {.kind = SHERD_OP_FINISH, .key = key->key, .tell_deletion = true};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = 0;

    if (!is_of(key->txn, s->txn)) return 0;
    rc = sherd_ns_find(s->client, key->ns, &op.ns, &outcome);
    if (rc < 0 || outcome != SHERD_OK) return rc;
    rc = run(s->client, &op);
    if (rc == 0 && op.outcome != SHERD_OK && op.outcome != SHERD_NOT_FOUND)
        end_search(s, op.outcome);
    sherd_value_fini(&op.result);
    s->keys++;
    if (rc < 0 || s->is_over) return rc;
    /* One PREPARE may have come after all else was over, and the record gone. */
    op.kind = SHERD_OP_LOOK;
    rc = run(s->client, &op);
    s->took_effect = s->took_effect || is_of(op.result.version, s->txn);
    sherd_value_fini(&op.result);
    return rc;
}

/* As resolve.c. OK: it took effect; NOT_FOUND: it did not, or all its keys know;
 * others: it is not known. */
static int decide(struct sherd_client *c, struct sherd_version txn, enum sherd_outcome *outcome)
{
    struct sherd_ballot id = sherd_ballot_of(txn);
    uint8_t key[SHERD_DECISION_KEY_BYTES];
    struct sherd_op op = {.kind = SHERD_OP_SHUT,
                          .key = sherd_decision_key(id, key),
                          .large = sherd_decision_shut_clock(id),
                          .tell_deletion = true};
    int rc = run(c, &op);

    if (rc == 0 && (op.outcome == SHERD_OK || op.outcome == SHERD_LOST)) {
        op.kind = SHERD_OP_LOOK;
        rc = run(c, &op);
    }
    *outcome = sherd_decision_seen(op.outcome, sherd_ballot_of(op.result.version));
    return rc;
}

int sherd_txn_resolve(struct sherd_client *c, struct sherd_version txn, bool *committed,
                      unsigned *keys, enum sherd_outcome *outcome)
{
    struct search s = {
        .client = c,
        .found = finish,
        .txn = txn,
    };
    int rc = decide(c, txn, outcome);

    *keys = 0;
    *committed = *outcome == SHERD_OK;
    if (rc < 0 || (*outcome != SHERD_OK && *outcome != SHERD_NOT_FOUND)) return rc;
    rc = search(&s);
    *keys = s.keys;
    *committed = *committed || s.took_effect;
    /* Who still waited for a transaction without a decision record will never have heard of one. */
    if (s.outcome != SHERD_OK || *committed || s.keys > 0) *outcome = s.outcome;
    return rc;
}
