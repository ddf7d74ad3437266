/* transaction.c - the sherd_txn_* functions. A transaction collects its reads and writes in a set
 * of keys, and hands that to a committer. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/client.h"
#include "client/api/txn_committer.h"
#include "client/api/txn_precheck.h"
#include "client/value/compute.h"

struct sherd_txn {
    struct sherd_client *client;
    struct sherd_client_cleanup cleanup;
    struct sherd_txn_deadline deadline;
    uint32_t ns;                       /* of the keys that are named now */
    bool commit_called;                /* nothing can be added any more */
    struct sherd_committer *committer; /* NULL unless the commit has needed one */
    struct sherd_txn_keys keys;
};

static void free_txn(void *context)
{
    struct sherd_txn *t = context;

    sherd_client_remove_cleanup(&t->cleanup);
    sherd_committer_free(t->committer);
    sherd_txn_keys_fini(&t->keys);
    free(t);
}

int sherd_txn_begin(struct sherd_client *c, uint32_t within_ms, struct sherd_txn **out)
{
    struct sherd_txn *t = calloc(1, sizeof(*t));

    *out = t;
    if (!t) return -ENOMEM;
    t->client = c;
    t->deadline = sherd_txn_deadline_in(within_ms);
    t->cleanup = (struct sherd_client_cleanup){.run = free_txn, .context = t};
    sherd_client_add_cleanup(c, &t->cleanup);
    return 0;
}

void sherd_txn_end(struct sherd_txn *t)
{
    if (!t) return;
    if (t->committer)
        sherd_committer_when_idle(t->committer, free_txn, t);
    else
        free_txn(t);
}

void sherd_txn_use(struct sherd_txn *t, uint32_t ns) { t->ns = ns; }

static uint32_t operation_ms(const struct sherd_txn *t)
{
    return sherd_txn_deadline_operation_ms(&t->deadline, t->client);
}

/* ---- reading and writing ---- */

/* Only a map tells whether the client's own namespace is one that was named by its number. */
static int tell_namespaces_apart(struct sherd_txn *t)
{
    const struct sherd_map *map = NULL;
    bool are_mixed = t->keys.count > 0 && (t->keys.items[0]->ns == 0) != (t->ns == 0);

    if (!are_mixed || sherd_client_namespace(t->client) != 0) return 0;
    int rc = sherd_client_wait_for_map(t->client, operation_ms(t), &map);
    return rc == 0 && !map ? -ENOTCONN : rc;
}

/* The item of a key in the present namespace; see sherd_txn_keys_get(). */
static int get_item(struct sherd_txn *t, struct sherd_bytes key, size_t value_size,
                    struct sherd_txn_item **out)
{
    uint32_t own;
    int rc;

    if (!sherd_client_is_key(key) || t->commit_called || t->ns > UINT16_MAX) return -EINVAL;
    rc = tell_namespaces_apart(t);
    if (rc < 0) return rc;
    own = sherd_client_namespace(t->client);
    sherd_txn_keys_number(&t->keys, own);
    return sherd_txn_keys_get(&t->keys, t->ns ? t->ns : own, key, value_size, out);
}

static int copy_value(struct sherd_bytes from, struct sherd_value *to)
{
    *to = (struct sherd_value){.size = from.size};
    if (from.size == 0) return 0;
    to->data = malloc(from.size);
    if (!to->data) return -ENOMEM;
    memcpy(to->data, from.data, from.size);
    return 0;
}

static int write_key(struct sherd_txn *t, struct sherd_bytes key, struct sherd_bytes value,
                     uint64_t ttl_ms, bool deletes)
{
    struct sherd_value copy = {0};
    struct sherd_txn_item *item = NULL;
    int rc = value.size > SHERD_VALUE_MAX ? -EMSGSIZE : copy_value(value, &copy);

    if (rc == 0) rc = get_item(t, key, value.size, &item);
    if (rc == 0) rc = sherd_txn_keys_write(&t->keys, item, copy, ttl_ms, deletes);
    if (rc < 0) sherd_value_fini(&copy);
    return rc;
}

int sherd_txn_set(struct sherd_txn *t, struct sherd_bytes key, struct sherd_bytes value,
                  uint64_t ttl_ms)
{
    return write_key(t, key, value, ttl_ms, false);
}

int sherd_txn_delete(struct sherd_txn *t, struct sherd_bytes key)
{
    return write_key(t, key, (struct sherd_bytes){NULL, 0}, 0, true);
}

static int read_own(const struct sherd_txn_item *item, enum sherd_outcome *outcome,
                    struct sherd_value *value)
{
    *outcome = item->deletes ? SHERD_NOT_FOUND : SHERD_OK;
    if (item->deletes) return 0;
    return copy_value((struct sherd_bytes){item->value.data, item->value.size}, value);
}

int sherd_txn_get(struct sherd_txn *t, struct sherd_bytes key, enum sherd_outcome *outcome,
                  struct sherd_value *value)
{
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = key, .tell_deletion = true};
    struct sherd_txn_item *item = NULL;
    int rc = get_item(t, key, 0, &item);

    if (rc == -ENOTCONN) {
        *outcome = SHERD_NO_CLUSTER;
        return 0;
    }
    if (rc < 0) return rc;
    if (t->keys.states[item->index].writes) return read_own(item, outcome, value);
    op.ns = item->ns;
    op.timeout_ms = operation_ms(t);
    if (sherd_txn_deadline_has_passed(&t->deadline))
        op.outcome = SHERD_TIMEOUT;
    else
        rc = sherd_run(t->client, &op);
    if (rc < 0) return rc;
    if ((op.outcome == SHERD_OK || op.outcome == SHERD_NOT_FOUND) &&
        !sherd_txn_keys_note_read(&t->keys, item, op.outcome == SHERD_OK,
                                  sherd_ballot_of(op.result.version)))
        op.outcome = SHERD_CONFLICT;
    *outcome = op.outcome;
    if (op.outcome == SHERD_OK)
        *value = op.result;
    else
        sherd_value_fini(&op.result);
    return 0;
}

/* ---- committing ---- */

/* One write by itself needs no decision record: it is a set, or a compare-and-set. But there is
 * none that deletes what was not there, if it still is not. */
static bool is_alone(const struct sherd_txn *t)
{
    const struct sherd_transaction_key *key = &t->keys.states[0];

    return t->keys.count == 1 && key->writes &&
           !(t->keys.items[0]->deletes && key->reads && !key->existed);
}

static int write_alone(struct sherd_txn *t, enum sherd_outcome *outcome)
{
    const struct sherd_transaction_key *key = &t->keys.states[0];
    const struct sherd_txn_item *item = t->keys.items[0];
    struct sherd_op op = {
        .kind = key->reads ? SHERD_OP_CAS : SHERD_OP_SET,
        .ns = item->ns,
        .key = item->key,
        .value = {item->value.data, item->value.size},
        .ttl_ms = item->ttl_ms,
        .timeout_ms = operation_ms(t),
        .use_expect = key->reads,
    };
    int rc;

    if (item->deletes) op.kind = key->reads ? SHERD_OP_REMOVE : SHERD_OP_DELETE;
    if (key->existed) op.expect = sherd_version_of(key->read);
    rc = sherd_run(t->client, &op);
    *outcome = op.outcome == SHERD_NOT_FOUND ? SHERD_CONFLICT : op.outcome;
    return rc;
}

static int commit_all(struct sherd_txn *t, struct sherd_txn_verdict *out)
{
    if (sherd_txn_keys_number(&t->keys, sherd_client_namespace(t->client))) {
        int rc = sherd_txn_precheck(t->client, &t->keys, operation_ms(t), out);

        if (rc < 0 || out->outcome != SHERD_OK) return rc;
    }
    t->committer = sherd_committer_new(t->client, &t->keys, t->deadline);
    return t->committer ? sherd_committer_run(t->committer, out) : -ENOMEM;
}

/* Why nothing need be tried; SHERD_OK: it is to be. */
static enum sherd_outcome refuse(const struct sherd_txn *t, const struct sherd_map *map)
{
    if (!map) return SHERD_NO_CLUSTER;
    return sherd_txn_deadline_has_passed(&t->deadline) ? SHERD_TIMEOUT : SHERD_OK;
}

/* With its namespace at hand no time is spent on a newer map: its operations ask for that. */
static int map_to_commit_by(struct sherd_txn *t, const struct sherd_map **out)
{
    if (sherd_client_namespace(t->client) == 0)
        return sherd_client_wait_for_map(t->client, operation_ms(t), out);
    *out = sherd_engine_map(sherd_client_engine(t->client));
    return sherd_engine_check_poll(sherd_client_engine(t->client));
}

int sherd_txn_commit(struct sherd_txn *t, enum sherd_outcome *outcome,
                     struct sherd_bytes *failed_key)
{
    struct sherd_txn_verdict verdict = {.failed_index = t->keys.count};
    const struct sherd_map *map;
    int rc = t->commit_called ? -EINVAL : map_to_commit_by(t, &map);

    *outcome = SHERD_UNCERTAIN;
    if (failed_key) *failed_key = (struct sherd_bytes){NULL, 0};
    if (rc < 0) return rc;
    t->commit_called = true;
    verdict.outcome = refuse(t, map);
    if (verdict.outcome == SHERD_OK && is_alone(t)) {
        rc = write_alone(t, &verdict.outcome);
        verdict.failed_index = 0;
    } else if (verdict.outcome == SHERD_OK && t->keys.count > 0) {
        rc = commit_all(t, &verdict);
    }
    *outcome = rc < 0 ? SHERD_UNCERTAIN : verdict.outcome;
    if (failed_key && *outcome != SHERD_OK && verdict.failed_index < t->keys.count)
        *failed_key = t->keys.items[verdict.failed_index]->key;
    return rc;
}

int sherd_txn_run(struct sherd_client *c, uint32_t within_ms,
                  enum sherd_outcome (*work)(void *context, struct sherd_txn *t), void *context,
                  enum sherd_outcome *outcome)
{
    const struct sherd_txn_deadline deadline = sherd_txn_deadline_in(within_ms);
    unsigned tries = 0;
    int rc = 0;

    do {
        bool is_hurried_repetition = tries > 0 && sherd_txn_deadline_is_near(&deadline);
        struct sherd_txn *t = NULL;
        uint16_t conflicts;

        rc = sherd_txn_begin(c, sherd_clock_ms_until(deadline.end_us), &t);
        if (rc < 0) return rc;
        *outcome = work(context, t);
        if (*outcome == SHERD_OK) rc = sherd_txn_commit(t, outcome, NULL);
        conflicts = t->committer ? sherd_committer_conflicts(t->committer) : 0;
        sherd_txn_end(t);
        if (rc == 0 && is_hurried_repetition && sherd_transaction_may_lack_time(*outcome)) {
            *outcome = SHERD_CONFLICT; /* of the one before, which had time enough */
            break;
        }
        if (rc == 0 && *outcome == SHERD_CONFLICT)
            rc = sherd_txn_deadline_back_off(&deadline, sherd_client_engine(c), ++tries, conflicts);
    } while (rc == 0 && *outcome == SHERD_CONFLICT && !sherd_txn_deadline_has_passed(&deadline));
    return rc;
}
