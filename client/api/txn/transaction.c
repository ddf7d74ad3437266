/* transaction.c - the sherd_txn_* functions. A transaction collects its reads and writes in a set
 * of keys, and hands that to a committer. */
#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/client.h"
#include "client/api/completion.h"
#include "client/api/txn/txn_committer.h"
#include "client/api/txn/txn_precheck.h"
#include "client/value/compute.h"
#include "client/value/value.h"
#include "coord/operation/absence.h"

struct sherd_txn {
    struct sherd_client *client;
    struct sherd_client_cleanup cleanup;
    struct sherd_txn_deadline deadline;
    uint64_t begun_us;
    uint32_t ns;           /* of the keys that are named now */
    bool commit_called;    /* nothing can be added any more */
    bool is_committing;    /* the outcome is not known yet */
    bool is_withdrawn;     /* it begins no further try */
    bool is_contradictory; /* it expects two different states of one key */
    sherd_done_fn *done;   /* NULL if it was ended while it was committing */
    void *context;
    struct sherd_txn_verdict verdict;
    struct sherd_completion completion; /* of sherd_txn_commit() */
    struct sherd_alarm start;
    struct sherd_wait map_wait;
    struct sherd_txn_precheck precheck;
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
    t->begun_us = sherd_clock_now_us();
    t->deadline = sherd_txn_deadline_in(within_ms, c);
    t->cleanup = (struct sherd_client_cleanup){.run = free_txn, .context = t};
    sherd_client_add_cleanup(c, &t->cleanup);
    return 0;
}

void sherd_txn_end(struct sherd_txn *t)
{
    if (!t) return;
    if (t->is_committing) /* a poll has failed in sherd_txn_commit() */
        t->done = NULL;
    else if (t->committer)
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
static bool needs_map_for(const struct sherd_txn *t, uint32_t ns)
{
    const struct sherd_engine *e = sherd_client_engine(t->client);
    bool are_mixed = t->keys.count > 0 && (t->keys.items[0]->ns == 0) != (sherd_ns_number(ns) == 0);

    return are_mixed && (!sherd_engine_map(e) || sherd_engine_is_looking(e));
}

/* The calls that may wait do so before they name a key of the present namespace. */
static int wait_to_tell_namespaces_apart(struct sherd_txn *t)
{
    const struct sherd_map *map = NULL;

    if (t->commit_called || !needs_map_for(t, t->ns)) return 0;
    return sherd_client_wait_for_map(t->client, operation_ms(t), &map);
}

/* The item of a key; see sherd_txn_keys_get(). */
static int get_item(struct sherd_txn *t, uint32_t ns, struct sherd_bytes key, size_t value_size,
                    struct sherd_txn_item **out)
{
    uint32_t own = sherd_client_namespace(t->client);
    uint32_t number = sherd_ns_number(ns);
    uint8_t marked[SHERD_KEY_BYTES_MAX];

    if (!sherd_client_is_key_in(ns, key) || t->commit_called || number > UINT16_MAX) return -EINVAL;
    if (needs_map_for(t, ns)) return -ENOTCONN;
    if (sherd_ns_is_reserved(ns))
        key = (struct sherd_bytes){marked, sherd_key_in_space(0, true, key, marked)};
    sherd_txn_keys_number(&t->keys, own);
    return sherd_txn_keys_get(&t->keys, number ? number : own, key, value_size, out);
}

int sherd_txn_write(struct sherd_txn *t, const struct sherd_op *write)
{
    bool deletes = write->kind == SHERD_OP_DELETE;
    struct sherd_value copy = {0};
    struct sherd_txn_item *item = NULL;
    int rc = 0;

    if (!deletes) {
        if (write->kind != SHERD_OP_SET) return -EINVAL;
        if (write->value.size > SHERD_VALUE_MAX || write->attributes.size > SHERD_ATTRIBUTES_MAX)
            return -EMSGSIZE;
        rc = sherd_value_copy_bytes(&copy, write->value, write->attributes);
        copy.expires_ms = write->expires_ms;
    }
    if (rc == 0) rc = get_item(t, write->ns, write->key, sherd_txn_value_bytes(&copy), &item);
    if (rc == 0) rc = sherd_txn_keys_write(&t->keys, item, copy, write->ttl_ms, deletes);
    if (rc < 0) sherd_value_fini(&copy);
    return rc;
}

int sherd_txn_set(struct sherd_txn *t, struct sherd_bytes key, struct sherd_bytes value,
                  uint64_t ttl_ms)
{
    const struct sherd_op write = {
        .kind = SHERD_OP_SET, .ns = t->ns, .key = key, .value = value, .ttl_ms = ttl_ms};
    int rc = wait_to_tell_namespaces_apart(t);

    return rc < 0 ? rc : sherd_txn_write(t, &write);
}

int sherd_txn_delete(struct sherd_txn *t, struct sherd_bytes key)
{
    const struct sherd_op write = {.kind = SHERD_OP_DELETE, .ns = t->ns, .key = key};
    int rc = wait_to_tell_namespaces_apart(t);

    return rc < 0 ? rc : sherd_txn_write(t, &write);
}

/* Returns false if an earlier read of the key found something else. */
static bool note_read(struct sherd_txn *t, const struct sherd_txn_item *item,
                      const struct sherd_op *read)
{
    return sherd_txn_keys_note_read(&t->keys, item, read->outcome != SHERD_NOT_FOUND,
                                    sherd_ballot_of(read->result.version));
}

static bool tells_the_state(const struct sherd_op *read)
{
    if ((read->kind != SHERD_OP_GET && read->kind != SHERD_OP_LOOK) || !read->tell_deletion)
        return false;
    if (read->outcome == SHERD_LOST)
        return !sherd_ballot_is_zero(sherd_ballot_of(read->result.version));
    return read->outcome == SHERD_OK || read->outcome == SHERD_NOT_FOUND ||
           read->outcome == SHERD_TOO_BIG;
}

int sherd_txn_expect(struct sherd_txn *t, const struct sherd_op *read)
{
    struct sherd_txn_item *item = NULL;
    int rc = tells_the_state(read) ? get_item(t, read->ns, read->key, 0, &item) : -EINVAL;

    if (rc == 0 && !note_read(t, item, read)) t->is_contradictory = true;
    return rc;
}

bool sherd_stayed_absent(struct sherd_absence first, struct sherd_absence second)
{
    return sherd_absence_has_lasted(
        (struct sherd_ballot){.epoch = first.epoch, .clock = first.fence},
        (struct sherd_ballot){.epoch = second.epoch, .clock = second.fence});
}

static int read_own(const struct sherd_txn_item *item, enum sherd_outcome *outcome,
                    struct sherd_value *value)
{
    *outcome = item->deletes ? SHERD_NOT_FOUND : SHERD_OK;
    if (item->deletes) return 0;
    *value = (struct sherd_value){0};
    return sherd_value_copy_bytes(value, (struct sherd_bytes){item->value.data, item->value.size},
                                  item->value.attributes);
}

int sherd_txn_get(struct sherd_txn *t, struct sherd_bytes key, enum sherd_outcome *outcome,
                  struct sherd_value *value)
{
    struct sherd_op op = {.kind = SHERD_OP_GET, .tell_deletion = true};
    struct sherd_txn_item *item = NULL;
    int rc = wait_to_tell_namespaces_apart(t);

    if (rc == 0) rc = get_item(t, t->ns, key, 0, &item);
    if (rc == -ENOTCONN) {
        *outcome = sherd_engine_map_outcome(sherd_client_engine(t->client));
        if (*outcome == SHERD_OK) *outcome = SHERD_NO_CLUSTER; /* the namespace is still sought */
        return 0;
    }
    if (rc != 0) return rc;
    if (t->keys.states[item->index].writes) return read_own(item, outcome, value);
    sherd_txn_deadline_follow_map(&t->deadline, t->client);
    op.ns = item->ns;
    op.key = item->key;
    op.timeout_ms = operation_ms(t);
    if (sherd_txn_deadline_has_passed(&t->deadline))
        op.outcome = SHERD_TIMEOUT;
    else
        rc = sherd_client_run_inner(t->client, &op);
    if (rc < 0) return rc;
    if ((op.outcome == SHERD_OK || op.outcome == SHERD_NOT_FOUND) && !note_read(t, item, &op))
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

/* A transaction counts in the namespace of its first key. */
static void count(const struct sherd_txn *t)
{
    struct sherd_engine *e = sherd_client_engine(t->client);
    uint32_t ns = t->keys.count > 0 ? t->keys.items[0]->ns : t->ns;

    sherd_engine_count(e, ns, SHERD_USAGE_TRANSACTION, t->verdict.outcome, t->begun_us);
    for (uint16_t i = 0; i < t->keys.count; i++)
        sherd_engine_note_key(e, t->keys.items[i]->ns, t->keys.items[i]->key);
}

/* This may free the transaction. */
static void finish(void *context, struct sherd_txn_verdict verdict)
{
    struct sherd_txn *t = context;

    t->verdict = verdict;
    t->is_committing = false;
    count(t);
    if (t->done)
        t->done(t->context, verdict.outcome);
    else
        sherd_txn_end(t);
}

static void finish_without_blame(struct sherd_txn *t, enum sherd_outcome outcome)
{
    finish(t, (struct sherd_txn_verdict){outcome, t->keys.count});
}

static void on_written_alone(struct sherd_op *op)
{
    enum sherd_outcome outcome = op->outcome == SHERD_NOT_FOUND ? SHERD_CONFLICT : op->outcome;

    finish(op->context, (struct sherd_txn_verdict){outcome, 0});
}

static void write_alone(struct sherd_txn *t)
{
    const struct sherd_transaction_key *key = &t->keys.states[0];
    struct sherd_txn_item *item = t->keys.items[0];
    struct sherd_op *op = &item->op;

    *op = sherd_txn_item_op(item, key->reads ? SHERD_OP_CAS : SHERD_OP_SET);
    if (item->deletes) op->kind = key->reads ? SHERD_OP_REMOVE : SHERD_OP_DELETE;
    if (key->existed) op->expect = sherd_version_of(key->read);
    op->use_expect = key->reads;
    op->timeout_ms = operation_ms(t);
    op->done = on_written_alone;
    op->context = t;

    int rc = sherd_engine_submit(sherd_client_engine(t->client), op);

    if (rc < 0) finish_without_blame(t, rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_BAD_ARGUMENT);
}

static void on_prechecked(void *context, struct sherd_txn_verdict verdict)
{
    struct sherd_txn *t = context;

    if (verdict.outcome != SHERD_OK) {
        finish(t, verdict);
        return;
    }
    if (t->is_withdrawn) {
        finish_without_blame(t, SHERD_TIMEOUT);
        return;
    }
    t->committer = sherd_committer_new(t->client, &t->keys, t->deadline);
    if (t->committer)
        sherd_committer_start(t->committer, finish, t);
    else
        finish_without_blame(t, SHERD_NO_MEMORY);
}

static void commit_all(struct sherd_txn *t)
{
    if (!sherd_txn_keys_number(&t->keys, sherd_client_namespace(t->client))) {
        finish_without_blame(t, SHERD_NO_NAMESPACE);
        return;
    }
    t->precheck = (struct sherd_txn_precheck){
        .client = t->client, .keys = &t->keys, .done = on_prechecked, .context = t};
    sherd_txn_precheck_start(&t->precheck, operation_ms(t));
}

static bool are_enabled(const struct sherd_engine *e)
{
    return sherd_map_setting(sherd_engine_map(e), SHERD_SETTING_ENABLE_TRANSACTIONS) != 0;
}

static bool has_only_reserved_keys(const struct sherd_txn *t)
{
    for (uint16_t i = 0; i < t->keys.count; i++)
        if (!sherd_key_is_reserved(t->keys.items[i]->key)) return false;
    return t->keys.count > 0;
}

/* Gateways depend on transactions among reserved keys, so the setting does not apply to those. */
static bool is_allowed(const struct sherd_txn *t)
{
    return are_enabled(sherd_client_engine(t->client)) || has_only_reserved_keys(t);
}

/* The servers refuse a transaction that writes among several keys. They hear of a change first, so
 * it is left to them: this client's map may still say that transactions are off. */
static bool is_disabled(const struct sherd_txn *t)
{
    if (is_allowed(t)) return false;
    for (uint16_t i = 0; t->keys.count > 1 && i < t->keys.count; i++)
        if (t->keys.states[i].writes) return false;
    return true;
}

/* Why nothing need be tried; SHERD_OK: it is to be. */
static enum sherd_outcome refuse(const struct sherd_txn *t)
{
    const struct sherd_engine *e = sherd_client_engine(t->client);
    enum sherd_outcome outcome = sherd_engine_map_outcome(e);

    if (outcome != SHERD_OK) return outcome;
    if (is_disabled(t)) return SHERD_DISABLED;
    if (sherd_txn_deadline_has_passed(&t->deadline)) return SHERD_TIMEOUT;
    return t->is_contradictory ? SHERD_CONFLICT : SHERD_OK;
}

static bool is_in_raft(struct sherd_client *c, uint32_t ns)
{
    struct sherd_ns_rules rules;

    return sherd_ns_rules(c, ns, &rules) && rules.engine == SHERD_NS_RAFT;
}

static void start_commit(void *context)
{
    struct sherd_txn *t = context;

    sherd_txn_deadline_follow_map(&t->deadline, t->client);

    enum sherd_outcome refusal = t->is_withdrawn ? SHERD_TIMEOUT : refuse(t);
    if (refusal != SHERD_OK || t->keys.count == 0)
        finish_without_blame(t, refusal);
    else if (is_alone(t) && !is_in_raft(t->client, t->keys.items[0]->ns))
        write_alone(t);
    else
        commit_all(t);
}

int sherd_txn_submit(struct sherd_txn *t, sherd_done_fn *done, void *context)
{
    struct sherd_engine *e = sherd_client_engine(t->client);

    if (t->commit_called || !done) return -EINVAL;
    t->commit_called = t->is_committing = true;
    t->done = done;
    t->context = context;
    t->start = (struct sherd_alarm){.ring = start_commit, .context = t};
    /* With its namespace at hand no time is spent on a newer map: its operations ask for that. */
    if (sherd_client_namespace(t->client) != 0 && is_allowed(t))
        sherd_engine_set_alarm(e, &t->start, 0);
    else
        sherd_engine_await_map(e, &t->map_wait, operation_ms(t), start_commit, t);
    return 0;
}

void sherd_txn_withdraw(struct sherd_txn *t)
{
    t->is_withdrawn = true;
    if (t->committer)
        sherd_committer_withdraw(t->committer);
    else if (t->is_committing && is_alone(t))
        sherd_engine_withdraw(sherd_client_engine(t->client), &t->keys.items[0]->op);
}

uint32_t sherd_txn_timeout_ms(const struct sherd_client *c)
{
    return (uint32_t)(sherd_txn_deadline_in(0, c).within_us / 1000);
}

/* ---- the forms that wait ---- */

int sherd_txn_commit(struct sherd_txn *t, enum sherd_outcome *outcome,
                     struct sherd_bytes *failed_key)
{
    struct sherd_engine *e = sherd_client_engine(t->client);
    int rc = t->commit_called ? -EINVAL : sherd_engine_check_poll(e);

    *outcome = SHERD_UNCERTAIN;
    if (failed_key) *failed_key = (struct sherd_bytes){NULL, 0};
    if (rc == 0) rc = sherd_txn_submit(t, sherd_completion_done, &t->completion);
    if (rc == 0) rc = sherd_engine_poll_until(e, &t->completion.is_done);
    if (rc < 0) return rc;
    *outcome = t->verdict.outcome;
    if (failed_key && *outcome != SHERD_OK && t->verdict.failed_index < t->keys.count)
        *failed_key = sherd_key_of_caller(t->keys.items[t->verdict.failed_index]->key);
    return 0;
}

static int poll_until_us(struct sherd_client *c, uint64_t until_us)
{
    int rc = 0;

    while (rc >= 0 && sherd_clock_now_us() < until_us)
        rc = sherd_poll(c, 1);
    return rc < 0 ? rc : 0;
}

int sherd_txn_run(struct sherd_client *c, uint32_t within_ms,
                  enum sherd_outcome (*work)(void *context, struct sherd_txn *t), void *context,
                  enum sherd_outcome *outcome)
{
    struct sherd_txn_deadline deadline = sherd_txn_deadline_in(within_ms, c);
    unsigned tries = 0;
    int rc = 0;

    do {
        bool is_hurried_repetition = tries > 0 && sherd_txn_deadline_is_near(&deadline);
        struct sherd_txn *t = NULL;
        uint16_t conflicts;

        rc = sherd_txn_begin(c, sherd_clock_ms_until(deadline.end_us), &t);
        if (rc < 0) return rc;
        if (tries == 0) t->deadline = deadline;
        *outcome = work(context, t);
        if (*outcome == SHERD_OK) rc = sherd_txn_commit(t, outcome, NULL);
        sherd_txn_deadline_follow_map(&deadline, c);
        conflicts = t->committer ? sherd_committer_conflicts(t->committer) : 0;
        sherd_txn_end(t);
        if (rc == 0 && is_hurried_repetition && sherd_transaction_may_lack_time(*outcome)) {
            *outcome = SHERD_CONFLICT; /* of the one before, which had time enough */
            break;
        }
        if (rc == 0 && *outcome == SHERD_CONFLICT)
            rc = poll_until_us(c, sherd_txn_deadline_retry_us(&deadline, ++tries, conflicts));
    } while (rc == 0 && *outcome == SHERD_CONFLICT && !sherd_txn_deadline_has_passed(&deadline));
    return rc;
}
