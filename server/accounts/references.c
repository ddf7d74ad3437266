#include "server/accounts/references.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "server/accounts/commands.h"

static uint64_t id_of(uint16_t tenant, struct sherd_bytes reference)
{
    uint8_t hash[crypto_hash_sha256_BYTES], text[sizeof(tenant) + SHERD_ACCOUNT_TEXT_BYTES_MAX];
    const uint8_t *end = sherd_bytes_put(sherd_bytes_put_u16(text, tenant), reference);
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){hash, sizeof(hash)});

    crypto_hash_sha256(hash, text, (size_t)(end - text));
    return sherd_bytes_take_u64(&in) | 1; /* an id is never 0 */
}

/* The amount that the command paid in, or 0 if the block does not have it. */
static int64_t amount_in(const struct sherd_block *block, uint64_t id)
{
    struct sherd_bytes_reader in = sherd_bytes_read(block->entries);
    struct sherd_ledger_entry entry;
    bool follows = false;

    while (sherd_ledger_entry_take(&in, &entry)) {
        if (follows && entry.kind == SHERD_ENTRY_TRANSFER) return entry.transfer.amount;
        follows = entry.kind == SHERD_ENTRY_COMMAND && entry.command.id == id;
    }
    return 0;
}

static enum sherd_outcome read_amount(const struct sherd_journal *journal, uint64_t height,
                                      uint64_t id, int64_t *amount)
{
    struct sherd_ledger_batch batch;
    struct sherd_block block;
    enum sherd_outcome outcome = sherd_ledger_store_read(journal->store, height, 1, &batch);

    if (outcome == SHERD_OK && batch.blocks[0].data &&
        sherd_block_parse(sherd_ledger_batch_block(&batch, 0), &block))
        *amount = amount_in(&block, id);
    else if (outcome == SHERD_OK)
        outcome = SHERD_LOST;
    sherd_ledger_batch_fini(&batch);
    return outcome;
}

/* Sets *amount to what was paid, and *version to that of the record. */
static enum sherd_outcome look_up(struct sherd_journal *journal, const char *name, uint64_t id,
                                  int64_t *amount, struct sherd_version *version)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};
    enum sherd_outcome outcome = sherd_ledger_store_run(journal->store, name, &op);
    uint64_t height = 0;

    if (outcome == SHERD_OK && op.result.size != sizeof(height)) outcome = SHERD_LOST;
    if (outcome == SHERD_OK) {
        memcpy(&height, op.result.data, sizeof(height));
        height = le64toh(height);
        *version = op.result.version;
    }
    sherd_value_fini(&op.result);
    if (outcome != SHERD_OK) return outcome == SHERD_NOT_FOUND ? SHERD_OK : outcome;
    if (height < journal->books->blocks) return read_amount(journal, height, id, amount);
    if (height == journal->books->blocks) return SHERD_OK;
    journal->is_loaded = false; /* another accountant has come further */
    return SHERD_CONFLICT;
}

static enum sherd_outcome announce(const struct sherd_journal *journal, const char *name,
                                   struct sherd_version version)
{
    uint64_t height = htole64(journal->books->blocks);
    struct sherd_op op = {
        .kind = SHERD_OP_CAS, .value = {&height, sizeof(height)},
             .expect = version
    };
    enum sherd_outcome outcome = sherd_ledger_store_run(journal->store, name, &op);

    sherd_value_fini(&op.result);
    return outcome == SHERD_UNCERTAIN ? SHERD_TIMEOUT : outcome; /* the record alone pays nothing */
}

bool sherd_references_claim(struct sherd_journal *journal, struct sherd_account_job *job,
                            bool *is_paid)
{
    struct sherd_account_request *request = &job->request;
    uint16_t tenant = sherd_commands_need_tenant(journal->books, job);
    struct sherd_version version = {0};
    int64_t amount = 0;
    char name[32];

    if (tenant == 0) return false;
    request->id = id_of(tenant, request->reference);
    snprintf(name, sizeof(name), "reference/%016" PRIx64, request->id);

    enum sherd_outcome outcome = look_up(journal, name, request->id, &amount, &version);

    if (outcome == SHERD_OK && amount == 0) outcome = announce(journal, name, version);
    if (outcome != SHERD_OK) return sherd_account_job_fail_storage(job, outcome);
    *is_paid = amount != 0;
    return amount == 0 || (uint64_t)amount == request->amount ||
           sherd_account_job_fail(job, SHERD_CONFLICT,
                                  "this reference has already paid in another amount, %" PRId64,
                                  amount);
}
