#include "tests/unit/coord/ledger/sample.h"

#include <stdlib.h>

#include "coord/base/assert.h"
#include "coord/ledger/sodium.h"

#define ADD_ALL(s, entries) add_all(s, entries, sizeof(entries) / sizeof((entries)[0]))

static const struct sherd_ledger_entry opening[] = {
    {.kind = SHERD_ENTRY_TERMS, .terms = {true, {100, 1, 2}}},
};
static const struct sherd_ledger_entry tenants[] = {
    {.kind = SHERD_ENTRY_COMMAND,   .command = {UINT64_MAX, "admin"}},
    {.kind = SHERD_ENTRY_TENANT,    .tenant = {ACME, "acme"}        },
    {.kind = SHERD_ENTRY_CONTRACT,  .contract = {ACME, {100, 1, 2}} },
    {.kind = SHERD_ENTRY_USER,      .user = {ACME, "alice"}         },
    {.kind = SHERD_ENTRY_NAMESPACE, .ns = {5, ACME}                 },
    {.kind = SHERD_ENTRY_NAMESPACE, .ns = {6, ACME}                 },
    {.kind = SHERD_ENTRY_TENANT,    .tenant = {BETA, "beta"}        },
    {.kind = SHERD_ENTRY_CONTRACT,  .contract = {BETA, {100, 1, 2}} },
    {.kind = SHERD_ENTRY_OWNER,     .owner = {2, BETA}              },
    SAMPLE_TRANSFER(PAY_IN, 1000, WORLD, 0, BALANCE, ACME),
};
static const struct sherd_ledger_entry use[] = {
    {.kind = SHERD_ENTRY_READING,
     .reading = {2, 5, 9, {7, 10, 1, 50, 60}, 4096, (sherd_wide)1 << 100}        },
    {.kind = SHERD_ENTRY_READING, .reading = {2, 6, .start = 9}                  },
    {.kind = SHERD_ENTRY_USE,     .use = {ACME, {7, 10, 1, 50, 60}, 0, {1, 2, 3}}},
    SAMPLE_TRANSFER(READS, 7, BALANCE, ACME, OPERATOR, 0),
    SAMPLE_TRANSFER(WRITES, 20, BALANCE, ACME, OPERATOR, 0),
    SAMPLE_TRANSFER(HOLD, 300, BALANCE, ACME, ESCROW, ACME),
    SAMPLE_TRANSFER(STORAGE, 40, ESCROW, ACME, EARNINGS, BETA),
    SAMPLE_TRANSFER(EARN, 5, OPERATOR, 0, EARNINGS, BETA),
};
static const struct sherd_ledger_entry closing[] = {
    SAMPLE_TRANSFER(REFUND, 200, ESCROW, ACME, BALANCE, ACME),
    SAMPLE_TRANSFER(SETTLE, 30, EARNINGS, BETA, BALANCE, BETA),
    {.kind = SHERD_ENTRY_CONTRACT, .contract = {ACME, {90, 1, 2}}},
    {.kind = SHERD_ENTRY_DROP,     .drop.id = 6                  },
};

struct sherd_ledger_keys sample_keys(uint8_t seed)
{
    uint8_t bytes[crypto_sign_SEEDBYTES] = {seed};
    struct sherd_ledger_keys keys;

    crypto_sign_seed_keypair(keys.key, keys.secret, bytes);
    return keys;
}

struct sherd_books *sample_empty_books(void)
{
    struct sherd_books *books = calloc(1, sizeof(*books));

    SHERD_ASSERT(books != NULL);
    return books;
}

struct sherd_bytes sample_block(const struct sample *s, size_t height)
{
    return (struct sherd_bytes){s->bytes + s->starts[height],
                                s->starts[height + 1] - s->starts[height]};
}

void sample_begin(struct sample *s, const struct sherd_ledger_keys *keys)
{
    s->draft = (struct sherd_draft){&s->books, s->crypto, keys, s->bytes + s->size,
                                    .capacity = sizeof(s->bytes) - s->size};
    sherd_draft_begin(&s->draft, SAMPLE_CLUSTER, 1000 * (s->books.blocks + 1));
}

void sample_seal(struct sample *s)
{
    struct sherd_bytes block;

    SHERD_ASSERT(sherd_draft_seal(&s->draft, &block) == SHERD_LEDGER_SOUND);
    s->size += block.size;
    if (s->books.blocks <= SAMPLE_BLOCKS) s->starts[s->books.blocks] = s->size;
}

struct sherd_block_header sample_next_header(const struct sample *s)
{
    struct sherd_block_header header = {
        .cluster = SAMPLE_CLUSTER, .height = s->books.blocks, .time_ms = s->books.time_ms};

    memcpy(header.previous, s->books.head, sizeof(header.previous));
    return header;
}

void sample_forge(struct sample *s, struct sherd_block_header header,
                  const struct sherd_ledger_keys *keys, struct sherd_bytes entries)
{
    SHERD_ASSERT(s->size + SHERD_BLOCK_BYTES_MIN + entries.size <= sizeof(s->bytes));
    memcpy(header.signer, keys->key, sizeof(header.signer));
    sherd_bytes_put(s->bytes + s->size + SHERD_BLOCK_HEADER_BYTES, entries);
    s->size += sherd_block_seal(s->bytes + s->size, entries.size, &header, s->crypto, keys->secret);
}

static void add_all(struct sample *s, const struct sherd_ledger_entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++)
        SHERD_ASSERT(sherd_draft_add(&s->draft, &entries[i]) == SHERD_LEDGER_SOUND);
}

struct sample *sample_new(uint8_t seed)
{
    struct sample *s = calloc(1, sizeof(*s));
    struct sherd_ledger_entry signer = {.kind = SHERD_ENTRY_SIGNER, .signer.node = 3};

    SHERD_ASSERT(s != NULL && sodium_init() >= 0);
    s->crypto = sherd_ledger_sodium();
    s->authority = sample_keys(seed);
    s->node = sample_keys((uint8_t)(seed + 1));
    memcpy(signer.signer.key, s->node.key, sizeof(s->node.key));

    sample_begin(s, &s->authority);
    ADD_ALL(s, opening);
    sample_seal(s);
    sample_begin(s, &s->node);
    sherd_block_certify(&signer.signer, &s->draft.header, s->crypto, s->authority.secret);
    add_all(s, &signer, 1);
    ADD_ALL(s, tenants);
    sample_seal(s);
    sample_begin(s, &s->node);
    ADD_ALL(s, use);
    sample_seal(s);
    sample_begin(s, &s->node);
    ADD_ALL(s, closing);
    sample_seal(s);
    return s;
}
