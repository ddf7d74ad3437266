#include "server/accounts/ledger_store.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/api/client.h"

enum { NAME_SIZE = 32 };

static void name_block(uint64_t height, char name[NAME_SIZE])
{
    snprintf(name, NAME_SIZE, "block/%016" PRIx64, height);
}

static void submit(const struct sherd_ledger_store *store, const char *name, struct sherd_op *op,
                   uint8_t key[SHERD_KEY_BYTES_MAX])
{
    size_t size =
        sherd_key_in_space(store->ns, true, (struct sherd_bytes){name, strlen(name)}, key);

    op->key = (struct sherd_bytes){key, size};
    if (op->kind != SHERD_OP_GET) op->ttl_ms = UINT64_MAX;
    if (sherd_engine_submit(store->engine, op) < 0) op->outcome = SHERD_NO_MEMORY;
}

static enum sherd_outcome await(const struct sherd_ledger_store *store, struct sherd_op *op)
{
    int rc = 0;

    while (rc >= 0 && op->internal && !atomic_load(store->is_stopping))
        rc = sherd_engine_poll(store->engine, SHERD_POLL_MS);
    if (op->internal) {
        sherd_engine_forget(store->engine, op);
        sherd_op_clear_results(op);
        op->outcome = op->kind == SHERD_OP_GET ? SHERD_TIMEOUT : SHERD_UNCERTAIN;
    }
    op->key = (struct sherd_bytes){NULL, 0};
    return op->outcome;
}

enum sherd_outcome sherd_ledger_store_run(const struct sherd_ledger_store *store, const char *name,
                                          struct sherd_op *op)
{
    uint8_t key[SHERD_KEY_BYTES_MAX];

    submit(store, name, op, key);
    return await(store, op);
}

enum sherd_outcome sherd_ledger_store_append(const struct sherd_ledger_store *store,
                                             uint64_t height, struct sherd_bytes block)
{
    struct sherd_op op = {.kind = SHERD_OP_ADD, .value = block};
    char name[NAME_SIZE];

    name_block(height, name);
    sherd_ledger_store_run(store, name, &op);
    sherd_value_fini(&op.result);
    return op.outcome;
}

enum sherd_outcome sherd_ledger_store_read(const struct sherd_ledger_store *store, uint64_t first,
                                           size_t count, struct sherd_ledger_batch *out)
{
    struct sherd_op ops[SHERD_LEDGER_BATCH];
    uint8_t keys[SHERD_LEDGER_BATCH][SHERD_KEY_BYTES_MAX];
    enum sherd_outcome failure = SHERD_OK;
    char name[NAME_SIZE];

    *out = (struct sherd_ledger_batch){0};
    for (size_t i = 0; i < count; i++) {
        ops[i] = (struct sherd_op){.kind = SHERD_OP_GET};
        name_block(first + i, name);
        submit(store, name, &ops[i], keys[i]);
    }
    for (size_t i = 0; i < count; i++) {
        enum sherd_outcome outcome = await(store, &ops[i]);

        out->blocks[i] = ops[i].result;
        if (outcome == SHERD_LOST)
            out->has_lost = true;
        else if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND)
            failure = outcome;
    }
    return failure;
}

void sherd_ledger_batch_fini(struct sherd_ledger_batch *batch)
{
    for (size_t i = 0; i < SHERD_LEDGER_BATCH; i++)
        sherd_value_fini(&batch->blocks[i]);
}
