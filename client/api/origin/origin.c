#include <errno.h>
#include <sherd/origin.h>

#include "client/api/client.h"
#include "client/value/compute.h"
#include "coord/wire/origin.h"

/* With `use_expect`, a refresh gives up the journal entry of that version. */
static int submit(struct sherd_client *c, struct sherd_op *op)
{
    if (sherd_ns_is_reserved(op->ns) || !sherd_client_is_key(op->key)) return -EINVAL;
    op->kind = SHERD_OP_REFRESH;
    return sherd_engine_submit(sherd_client_engine(c), op);
}

static int run(struct sherd_client *c, struct sherd_op op, enum sherd_outcome *outcome)
{
    int rc = submit(c, &op);

    if (rc == 0) rc = sherd_client_wait(c, &op);
    if (rc == 0) *outcome = op.outcome;
    return rc;
}

int sherd_refresh_submit(struct sherd_client *c, struct sherd_op *op)
{
    op->use_expect = false;
    return submit(c, op);
}

int sherd_refresh(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                  enum sherd_outcome *outcome)
{
    return run(c, (struct sherd_op){.ns = ns, .key = key}, outcome);
}

int sherd_discard_unwritten(struct sherd_client *c, uint32_t ns,
                            const struct sherd_unwritten *write, enum sherd_outcome *outcome)
{
    return run(c,
               (struct sherd_op){
                   .ns = ns, .key = write->key, .expect = write->version, .use_expect = true},
               outcome);
}

static int scan_journal(struct sherd_client *c, uint32_t ns,
                        bool (*each)(void *context, const struct sherd_scanned *key), void *context,
                        enum sherd_outcome *outcome)
{
    const struct sherd_scan_options journal = {
        .ns = ns | SHERD_NS_RESERVED,
        .prefix = {SHERD_ORIGIN_JOURNAL, sizeof(SHERD_ORIGIN_JOURNAL) - 1},
    };

    return sherd_scan_keys(c, &journal, each, context, outcome);
}

static bool count_key(void *count, const struct sherd_scanned *key)
{
    (void)key;
    ++*(uint64_t *)count;
    return true;
}

int sherd_count_unwritten(struct sherd_client *c, uint32_t ns, uint64_t *count,
                          enum sherd_outcome *outcome)
{
    *count = 0;
    return scan_journal(c, ns, count_key, count, outcome);
}

struct listing {
    struct sherd_client *client;
    uint32_t ns;
    bool (*each)(void *context, const struct sherd_unwritten *write);
    void *context;
    int rc;
    enum sherd_outcome outcome; /* of a read that has failed */
};

/* Returns false if it is not known whether the key has such a record. */
static bool read_record(struct listing *l, const char *prefix, struct sherd_bytes key,
                        struct sherd_op *op)
{
    uint8_t name[SHERD_RESERVED_KEY_MAX];

    op->ns = l->ns | SHERD_NS_RESERVED;
    op->key = sherd_origin_record_key(prefix, key, name);
    l->rc = sherd_client_run_inner(l->client, op);
    op->key = (struct sherd_bytes){};
    if (op->outcome != SHERD_NOT_FOUND && op->outcome != SHERD_LOST) l->outcome = op->outcome;
    return l->rc == 0 && l->outcome == SHERD_OK;
}

static bool list_entry(void *context, const struct sherd_scanned *record)
{
    constexpr size_t skipped = sizeof(SHERD_ORIGIN_JOURNAL) - 1;
    struct listing *l = context;
    struct sherd_unwritten write = {
        .key = {(const uint8_t *)record->key.data + skipped, record->key.size - skipped}
    };
    struct sherd_op entry = {.kind = SHERD_OP_LOOK, .tell_deletion = true};
    struct sherd_op note = {.kind = SHERD_OP_GET};
    struct sherd_origin_refusal refusal;
    bool goes_on = read_record(l, SHERD_ORIGIN_JOURNAL, write.key, &entry) &&
                   read_record(l, SHERD_ORIGIN_REFUSAL, write.key, &note);

    write.version = entry.result.version;
    if (entry.outcome == SHERD_LOST) {
        write.state = SHERD_UNWRITTEN_LOST;
    } else if (sherd_origin_refusal_decode((struct sherd_bytes){note.result.data, note.result.size},
                                           &refusal) == 0 &&
               sherd_ballot_equal(refusal.version, sherd_ballot_of(write.version))) {
        write.state = SHERD_UNWRITTEN_REFUSED;
        write.reason = refusal.reason;
    }
    if (goes_on && entry.outcome != SHERD_NOT_FOUND) goes_on = l->each(l->context, &write);
    sherd_value_fini(&entry.result);
    sherd_value_fini(&note.result);
    return goes_on;
}

int sherd_list_unwritten(struct sherd_client *c, uint32_t ns,
                         bool (*each)(void *context, const struct sherd_unwritten *write),
                         void *context, enum sherd_outcome *outcome)
{
    struct listing l = {.client = c, .ns = ns, .each = each, .context = context};
    int rc = scan_journal(c, ns, list_entry, &l, outcome);

    if (l.outcome != SHERD_OK) *outcome = l.outcome;
    return rc < 0 ? rc : l.rc;
}
