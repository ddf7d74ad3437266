/* sample.h - a small ledger with every kind of entry, for tests. */
#ifndef SHERD_TESTS_UNIT_COORD_LEDGER_SAMPLE_H
#define SHERD_TESTS_UNIT_COORD_LEDGER_SAMPLE_H

#include "coord/ledger/chain.h"

enum { SAMPLE_CLUSTER = 77, SAMPLE_BLOCKS = 4, SAMPLE_BYTES_MAX = 16384, ACME = 1, BETA = 2 };

#define SAMPLE_TRANSFER(why, credits, source, source_id, target, target_id) \
    {                                                                       \
        .kind = SHERD_ENTRY_TRANSFER, .transfer = {                         \
            {SHERD_LEDGER_##source, source_id},                             \
            {SHERD_LEDGER_##target, target_id},                             \
            SHERD_LEDGER_##why,                                             \
            credits                                                         \
        }                                                                   \
    }

/* The authority signs block 0, and node 3 the others. */
struct sample {
    const struct sherd_ledger_crypto *crypto;
    struct sherd_ledger_keys authority, node;
    struct sherd_books books; /* the writer's */
    struct sherd_draft draft;
    uint8_t bytes[SAMPLE_BYTES_MAX];
    size_t size;
    size_t starts[SAMPLE_BLOCKS + 1]; /* of each block, and the end */
};

/* The caller frees both. Samples with different seeds have different keys. */
struct sample *sample_new(uint8_t seed);
struct sherd_books *sample_empty_books(void);

struct sherd_ledger_keys sample_keys(uint8_t seed);
struct sherd_bytes sample_block(const struct sample *s, size_t height);

/* Begins one more block in s->draft, and adds it to s->bytes. */
void sample_begin(struct sample *s, const struct sherd_ledger_keys *keys);
void sample_seal(struct sample *s);

/* Appends a well-signed block without asking the books. */
void sample_forge(struct sample *s, struct sherd_block_header header,
                  const struct sherd_ledger_keys *keys, struct sherd_bytes entries);
struct sherd_block_header sample_next_header(const struct sample *s);

#endif
