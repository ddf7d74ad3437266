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
    bool is_denied;  /* the last partition that was searched is not open to this user */
    bool has_access; /* some partition was */
    bool has_looked; /* as in struct sherd_walk */
    /* Called for each key and each transaction that it waits for. 0, or negative errno. */
    int (*found)(struct search *s, const struct sherd_txn_key *key);
    void (*each)(void *context, const struct sherd_txn_key *key); /* of a list */
    void *context;
    struct sherd_version txn; /* to be ended */
    bool is_left_to_servers;  /* ... by them, since this user may not write its decision record */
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
    s->is_denied = w.outcome == SHERD_DENIED;
    if (!s->is_denied && w.outcome != SHERD_NO_NAMESPACE) s->has_access = true;
    /* The others are searched although this one is lost or closed, or its namespace was dropped. */
    if (w.outcome == SHERD_LOST)
        s->outcome = SHERD_LOST;
    else if (w.outcome != SHERD_OK && w.outcome != SHERD_NO_NAMESPACE && !s->is_denied)
        end_search(s, w.outcome);
    return rc < 0 ? rc : 0;
}

static uint16_t last_of_namespace(const struct sherd_map *map, uint16_t partition)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(&map->namespaces, partition);

    return ns ? (uint16_t)(ns->first + ns->partitions - 1) : partition;
}

/* All partitions of all namespaces that are open to this user. */
static int search(struct search *s)
{
    const struct sherd_engine *e = sherd_client_engine(s->client);
    const struct sherd_map *map;
    int rc = sherd_client_wait_for_map(s->client, sherd_client_timeout_ms(s->client), &map);

    if (rc == 0 && !map) end_search(s, sherd_engine_map_outcome(e));
    for (uint16_t i = 0; rc == 0 && !s->is_over && i < sherd_engine_map(e)->partition_count; i++) {
        rc = search_partition(s, i);
        if (s->is_denied) i = last_of_namespace(sherd_engine_map(e), i);
    }
    if (rc == 0 && !s->is_over && !s->has_access) end_search(s, SHERD_DENIED);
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

/* Now that it is decided, this tells the key's nodes. If it is left to the servers, a read has them
 * end the transaction once that has had its time (PROTOCOL 5.4). */
static int finish(struct search *s, const struct sherd_txn_key *key)
{
    struct sherd_op op = {.kind = SHERD_OP_FINISH, .key = key->key, .tell_deletion = true};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = 0;

    if (!is_of(key->txn, s->txn)) return 0;
    if (s->is_left_to_servers) op.kind = SHERD_OP_LOOK;
    rc = sherd_ns_find(s->client, key->ns, &op.ns, &outcome);
    if (rc < 0 || outcome != SHERD_OK) return rc;
    rc = sherd_client_run_inner(s->client, &op);
    if (rc == 0 && op.outcome != SHERD_OK && op.outcome != SHERD_NOT_FOUND)
        end_search(s, op.outcome);
    sherd_value_fini(&op.result);
    s->keys++;
    if (rc < 0 || s->is_over) return rc;
    /* One PREPARE may have come after all else was over, and the record gone. */
    op.kind = SHERD_OP_LOOK;
    rc = sherd_client_run_inner(s->client, &op);
    s->took_effect = s->took_effect || is_of(op.result.version, s->txn);
    sherd_value_fini(&op.result);
    return rc;
}

/* Runs a SHUT or a LOOK on the decision record. After a LOOK, OK: it took effect; NOT_FOUND: it did
 * not, or all its keys know; TIMEOUT: it may be undecided; others: it is not known. */
static int run_on_record(const struct search *s, enum sherd_op_kind kind,
                         enum sherd_outcome *outcome)
{
    struct sherd_ballot id = sherd_ballot_of(s->txn);
    uint8_t key[SHERD_DECISION_KEY_BYTES];
    struct sherd_op op = {.kind = kind,
                          .key = sherd_decision_key(id, key),
                          .large = sherd_decision_shut_clock(id),
                          .tell_deletion = true};
    int rc = sherd_client_run_inner(s->client, &op);

    *outcome = sherd_decision_seen(op.outcome, sherd_ballot_of(op.result.version));
    return rc;
}

/* For a user who may not write the decision record. Only that tells whether the reads of the
 * waiting keys have ended the transaction. */
static int resolve_by_reading(struct search *s, bool *committed, enum sherd_outcome *outcome)
{
    int rc = 0;

    s->is_left_to_servers = true;
    rc = search(s);
    *outcome = s->outcome;
    if (rc == 0 && s->outcome == SHERD_OK) rc = run_on_record(s, SHERD_OP_LOOK, outcome);
    if (rc < 0 || s->outcome != SHERD_OK) return rc;
    *committed = *outcome == SHERD_OK || s->took_effect;
    if (*committed || (*outcome == SHERD_NOT_FOUND && s->keys > 0)) *outcome = SHERD_OK;
    if (*outcome == SHERD_TIMEOUT) *outcome = SHERD_DENIED; /* this user cannot end it */
    return 0;
}

/* As resolvers.c, and then the keys are told. */
static int resolve(struct search *s, bool *committed, enum sherd_outcome *outcome)
{
    int rc = run_on_record(s, SHERD_OP_SHUT, outcome);

    if (rc == 0 && *outcome == SHERD_DENIED) return resolve_by_reading(s, committed, outcome);
    if (rc == 0 && (*outcome == SHERD_OK || *outcome == SHERD_LOST))
        rc = run_on_record(s, SHERD_OP_LOOK, outcome);
    *committed = *outcome == SHERD_OK;
    if (rc < 0 || (*outcome != SHERD_OK && *outcome != SHERD_NOT_FOUND)) return rc;
    rc = search(s);
    *committed = *committed || s->took_effect;
    /* Who still waited for a transaction without a decision record will never have heard of one. */
    if (s->outcome != SHERD_OK || *committed || s->keys > 0) *outcome = s->outcome;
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
    int rc = 0;

    *committed = false;
    rc = resolve(&s, committed, outcome);
    *keys = s.keys;
    return rc;
}
