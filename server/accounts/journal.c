#include "server/accounts/journal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "coord/ledger/checkpoint.h"
#include "coord/ledger/sodium.h"

enum { CHECKPOINT_EVERY = 64 }; /* blocks */

static const char restore_marker[] = "R"; /* as in any namespace that is being restored */

int sherd_journal_init(struct sherd_journal *j, const struct sherd_ledger_store *store,
                       uint16_t node)
{
    *j = (struct sherd_journal){.store = store, .node = node};
    j->books = calloc(1, sizeof(*j->books));
    j->draft = (struct sherd_draft){.books = calloc(1, sizeof(*j->books)),
                                    .crypto = sherd_ledger_sodium(),
                                    .buffer = malloc(SHERD_BLOCK_BYTES_MAX),
                                    .capacity = SHERD_BLOCK_BYTES_MAX};
    return j->books && j->draft.books && j->draft.buffer && sodium_init() >= 0 ? 0 : -ENOMEM;
}

void sherd_journal_fini(struct sherd_journal *j)
{
    free(j->books);
    free(j->draft.books);
    free(j->draft.buffer);
    sodium_memzero(j, sizeof(*j));
}

void sherd_journal_forget(struct sherd_journal *j)
{
    memset(j->books, 0, sizeof(*j->books));
    j->is_loaded = false;
    j->checkpoint_blocks = 0;
    j->damage[0] = '\0';
}

static void make_own_key(struct sherd_journal *j)
{
    crypto_sign_keypair(j->own.key, j->own.secret);
}

/* Loading */

/* A checkpoint is only a shortcut, so without a sound one all blocks are read. */
static enum sherd_outcome read_checkpoint(struct sherd_journal *j)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};
    enum sherd_outcome outcome = sherd_ledger_store_run(j->store, "checkpoint", &op);
    struct sherd_bytes bytes = {op.result.data, op.result.size};

    if (bytes.data && !sherd_checkpoint_read(j->books, j->draft.crypto, bytes))
        sherd_journal_forget(j);
    j->checkpoint_blocks = j->books->blocks;
    sherd_value_fini(&op.result);
    return outcome == SHERD_NOT_FOUND || outcome == SHERD_LOST ? SHERD_OK : outcome;
}

static enum sherd_ledger_fault accept_batch(struct sherd_journal *j,
                                            const struct sherd_ledger_batch *batch)
{
    bool has_gap = false;

    for (size_t i = 0; i < SHERD_LEDGER_BATCH; i++) {
        struct sherd_bytes block = sherd_ledger_batch_block(batch, i);

        if (!block.data) {
            has_gap = true;
            continue;
        }

        enum sherd_ledger_fault fault =
            has_gap ? SHERD_LEDGER_MISSING : sherd_chain_accept(j->books, block, j->draft.crypto);

        if (fault != SHERD_LEDGER_SOUND) return fault;
    }
    return batch->has_lost ? SHERD_LEDGER_MISSING : SHERD_LEDGER_SOUND;
}

static enum sherd_outcome read_batch(struct sherd_journal *j)
{
    struct sherd_ledger_batch batch;
    enum sherd_outcome outcome =
        sherd_ledger_store_read(j->store, j->books->blocks, SHERD_LEDGER_BATCH, &batch);
    enum sherd_ledger_fault fault =
        outcome == SHERD_OK ? accept_batch(j, &batch) : SHERD_LEDGER_SOUND;

    sherd_ledger_batch_fini(&batch);
    if (fault == SHERD_LEDGER_SOUND) return outcome;
    snprintf(j->damage, sizeof(j->damage), "block %" PRIu64 " %s", j->books->blocks,
             sherd_ledger_fault_text(fault));
    return SHERD_LOST;
}

static enum sherd_outcome read_blocks(struct sherd_journal *j)
{
    enum sherd_outcome outcome;
    uint64_t first;

    do {
        first = j->books->blocks;
        outcome = read_batch(j);
    } while (outcome == SHERD_OK && j->books->blocks == first + SHERD_LEDGER_BATCH);
    return outcome;
}

/* CONFLICT is no failure: the seed that is already there counts. */
static void offer_authority(const struct sherd_journal *j)
{
    uint8_t seed[crypto_sign_SEEDBYTES];
    struct sherd_op op = {
        .kind = SHERD_OP_ADD, .value = {seed, sizeof(seed)}
    };

    randombytes_buf(seed, sizeof(seed));
    sherd_ledger_store_run(j->store, "authority", &op);
    sherd_value_fini(&op.result);
    sodium_memzero(seed, sizeof(seed));
}

static enum sherd_outcome read_authority(struct sherd_journal *j)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};
    bool is_new = j->books->blocks == 0;

    if (is_new) offer_authority(j);

    enum sherd_outcome outcome = sherd_ledger_store_run(j->store, "authority", &op);
    bool is_seed = outcome == SHERD_OK && op.result.size == crypto_sign_SEEDBYTES;

    if (is_seed) crypto_sign_seed_keypair(j->authority.key, j->authority.secret, op.result.data);
    sherd_value_fini(&op.result);
    if (is_new && outcome == SHERD_NOT_FOUND) return SHERD_NO_QUORUM;
    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND && outcome != SHERD_LOST) return outcome;
    if (is_seed &&
        (is_new || memcmp(j->authority.key, j->books->authority, SHERD_LEDGER_KEY_BYTES) == 0))
        return SHERD_OK;
    snprintf(j->damage, sizeof(j->damage), "the authority's key is missing, or was replaced");
    return SHERD_LOST;
}

enum sherd_outcome sherd_journal_load_restored(struct sherd_journal *j)
{
    sherd_journal_forget(j);
    make_own_key(j);

    enum sherd_outcome outcome = read_checkpoint(j);

    if (outcome == SHERD_OK) outcome = read_blocks(j);
    if (outcome == SHERD_OK) outcome = read_authority(j);
    j->is_loaded = outcome == SHERD_OK;
    return outcome;
}

static enum sherd_outcome run_on_marker(const struct sherd_journal *j, enum sherd_op_kind kind)
{
    struct sherd_op op = {.kind = kind};

    sherd_ledger_store_run(j->store, restore_marker, &op);
    sherd_value_fini(&op.result);
    return op.outcome;
}

enum sherd_outcome sherd_journal_load(struct sherd_journal *j)
{
    enum sherd_outcome outcome = run_on_marker(j, SHERD_OP_GET);

    j->is_being_restored = outcome == SHERD_OK;
    if (outcome == SHERD_NOT_FOUND || outcome == SHERD_LOST) return sherd_journal_load_restored(j);
    sherd_journal_forget(j);
    return j->is_being_restored ? SHERD_LOST : outcome;
}

enum sherd_outcome sherd_journal_begin_restore(struct sherd_journal *j)
{
    sherd_journal_forget(j);
    return run_on_marker(j, SHERD_OP_SET);
}

enum sherd_outcome sherd_journal_end_restore(struct sherd_journal *j)
{
    enum sherd_outcome outcome = run_on_marker(j, SHERD_OP_DELETE);

    j->is_being_restored = outcome != SHERD_OK;
    return outcome;
}

/* Writing */

bool sherd_journal_owes_block(const struct sherd_journal *j)
{
    return j->books->blocks != 0 && !sherd_books_may_sign(j->books, j->own.key);
}

struct sherd_draft *sherd_journal_begin(struct sherd_journal *j)
{
    const struct sherd_engine *engine = j->store->engine;
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_SIGNER, .signer.node = j->node};

    *j->draft.books = *j->books;
    j->draft.keys = j->books->blocks == 0 ? &j->authority : &j->own;
    sherd_draft_begin(&j->draft, sherd_engine_map(engine)->cluster, sherd_engine_time_ms(engine));
    if (sherd_journal_owes_block(j)) {
        memcpy(entry.signer.key, j->own.key, sizeof(entry.signer.key));
        sherd_block_certify(&entry.signer, &j->draft.header, j->draft.crypto, j->authority.secret);
        sherd_draft_add(&j->draft, &entry); /* if this fails, so does the seal */
    }
    return &j->draft;
}

/* After a failure the next accountant merely reads more blocks. */
static void write_checkpoint(struct sherd_journal *j)
{
    uint8_t *bytes = malloc(sherd_checkpoint_bound(j->books));
    struct sherd_op op = {.kind = SHERD_OP_SET, .value.data = bytes};

    if (!bytes) return;
    op.value.size = sherd_checkpoint_write(j->books, j->draft.crypto, bytes);
    sherd_ledger_store_run(j->store, "checkpoint", &op);
    j->checkpoint_blocks = j->books->blocks;
    sherd_value_fini(&op.result);
    free(bytes);
}

enum sherd_outcome sherd_journal_commit(struct sherd_journal *j)
{
    struct sherd_books *before = j->books;
    struct sherd_bytes block;

    if (j->draft.entry_count == 0) return SHERD_OK;
    if (sherd_draft_seal(&j->draft, &block) != SHERD_LEDGER_SOUND) return SHERD_LOST;

    enum sherd_outcome outcome = sherd_ledger_store_append(j->store, before->blocks, block);

    if (outcome == SHERD_CONFLICT || outcome == SHERD_LOST) {
        j->is_loaded = false; /* the next load finds out what the ledger has */
        return SHERD_CONFLICT;
    }
    if (outcome == SHERD_UNCERTAIN) make_own_key(j); /* so that another block is owed */
    if (outcome != SHERD_OK) return outcome;
    j->books = j->draft.books;
    j->draft.books = before;
    if (j->books->blocks >= j->checkpoint_blocks + CHECKPOINT_EVERY) write_checkpoint(j);
    return SHERD_OK;
}
