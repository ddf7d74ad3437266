#include "server/recovery/decisions.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "coord/map/decision.h"

enum { RUNNING_MAX = 32, TIMEOUT_MS = 3000 };

/* One record: read it, look at and repair what it names, one key after the other, remove it. */
struct decision {
    const struct sherd_turn *turn;
    const struct sherd_sealed *sealed;
    struct sherd_op op;
    struct sherd_value value;
    struct sherd_bytes_reader keys; /* left, in the value */
    bool is_busy;
    uint8_t key[SHERD_DECISION_KEY_BYTES];
};

struct sherd_decisions {
    struct decision running[RUNNING_MAX];
};

int sherd_decisions_new(struct sherd_decisions **out)
{
    *out = calloc(1, sizeof(**out));
    return *out ? 0 : -ENOMEM;
}

void sherd_decisions_free(struct sherd_decisions *d)
{
    for (unsigned i = 0; d && i < RUNNING_MAX; i++)
        free(d->running[i].value.data);
    free(d);
}

static void end(struct decision *d)
{
    free(d->value.data);
    d->value = (struct sherd_value){0};
    d->is_busy = false;
}

static void on_done(struct sherd_op *op);

static void begin(struct decision *d, enum sherd_op_kind kind, struct sherd_bytes key)
{
    d->op = (struct sherd_op){
        .kind = kind, .key = key, .timeout_ms = TIMEOUT_MS, .done = on_done, .context = d};
    if (sherd_engine_submit(d->turn->engine, &d->op) < 0) end(d);
}

/* A key whose namespace was dropped has nobody who could ask. */
static bool next_key(struct decision *d, struct sherd_bytes *key)
{
    while (sherd_decision_next(&d->keys, key))
        if (!sherd_sealed_is_dropped(d->sealed, *key)) return true;
    return false;
}

/* Whatever does not go well is tried again when the record is listed again. */
static void go_on(struct decision *d)
{
    struct sherd_bytes key;
    bool has_key = next_key(d, &key);

    if (!has_key && !d->keys.broken)
        begin(d, SHERD_OP_DELETE, (struct sherd_bytes){d->key, sizeof(d->key)});
    else if (has_key && sherd_sealed_hears_holders(d->sealed, d->turn, key))
        begin(d, SHERD_OP_LOOK, key);
    else
        end(d);
}

static void on_repaired(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    (void)key;
    if (outcome == SHERD_OK)
        go_on(context);
    else
        end(context);
}

/* The look was for the size: values of megabytes are repaired one after the other. */
static void on_looked(struct decision *d)
{
    const struct sherd_op *look = &d->op;
    bool is_known = look->outcome == SHERD_OK || look->outcome == SHERD_NOT_FOUND ||
                    look->outcome == SHERD_LOST;

    if (!is_known || sherd_jobs_start(d->turn->jobs, SHERD_OP_REPAIR, look->key,
                                      sherd_jobs_size_found(look), on_repaired, d) < 0)
        end(d);
}

static void on_done(struct sherd_op *op)
{
    struct decision *d = op->context;

    if (op->kind == SHERD_OP_LOOK) {
        on_looked(d);
    } else if (op->kind == SHERD_OP_GET && op->outcome == SHERD_OK) {
        d->value = op->result;
        d->keys = sherd_bytes_read((struct sherd_bytes){d->value.data, d->value.size});
        go_on(d);
    } else {
        end(d);
    }
}

static bool is_running(const struct sherd_decisions *d, struct sherd_bytes key)
{
    for (const struct decision *o = d->running; o < d->running + RUNNING_MAX; o++)
        if (o->is_busy && memcmp(o->key, key.data, sizeof(o->key)) == 0) return true;
    return false;
}

bool sherd_decisions_have_room(const struct sherd_decisions *d)
{
    for (const struct decision *o = d->running; o < d->running + RUNNING_MAX; o++)
        if (!o->is_busy) return true;
    return false;
}

void sherd_decisions_start(struct sherd_decisions *d, struct sherd_bytes key,
                           const struct sherd_sealed *sealed, const struct sherd_turn *t)
{
    struct decision *free_one = d->running;

    if (!sherd_decisions_have_room(d) || is_running(d, key)) return;
    while (free_one->is_busy)
        free_one++;
    free_one->is_busy = true;
    free_one->turn = t;
    free_one->sealed = sealed;
    memcpy(free_one->key, key.data, sizeof(free_one->key));
    begin(free_one, SHERD_OP_GET, (struct sherd_bytes){free_one->key, sizeof(free_one->key)});
}
