/* fuzz_ledger - the input as an export, as entries and as a checkpoint. Every signature passes and
 * every hash is zero, so that changed inputs reach the rules of the books. */
#include "coord/ledger/chain.h"
#include "coord/ledger/checkpoint.h"
#include "tests/fuzz/fuzz.h"

static void zero_hash(struct sherd_bytes message, uint8_t *hash)
{
    (void)message;
    memset(hash, 0, SHERD_LEDGER_HASH_BYTES);
}

static bool pass(struct sherd_bytes message, const uint8_t *key, const uint8_t *signature)
{
    return message.data && key && signature;
}

static const struct sherd_ledger_crypto crypto = {.hash = zero_hash, .verify = pass};

static struct sherd_books *empty_books(void)
{
    static struct sherd_books books;

    return memset(&books, 0, sizeof(books));
}

static struct sherd_bytes checkpoint_of(const struct sherd_books *books, uint8_t **memory)
{
    *memory = malloc(sherd_checkpoint_bound(books));
    SHERD_ASSERT(*memory != NULL);
    return (struct sherd_bytes){*memory, sherd_checkpoint_write(books, &crypto, *memory)};
}

/* Whatever was accepted, the books balance and survive a checkpoint. This overwrites them. */
static void check_books(const struct sherd_books *books)
{
    uint8_t *first, *second;
    struct sherd_bytes saved = checkpoint_of(books, &first);

    SHERD_ASSERT(sherd_books_are_balanced(books));
    for (uint32_t id = 1; id <= books->tenant_count; id++)
        SHERD_ASSERT(books->tenants[id].escrow >= 0 && books->tenants[id].earnings >= 0);

    struct sherd_books *restored = empty_books();
    SHERD_ASSERT(sherd_checkpoint_read(restored, &crypto, saved));
    fuzz_same(saved, checkpoint_of(restored, &second));
    free(first);
    free(second);
}

static void as_export(struct sherd_bytes input)
{
    struct sherd_books *books = empty_books();
    struct sherd_chain_verdict verdict =
        sherd_chain_verify(books, input, (struct sherd_chain_pins){0}, &crypto);

    SHERD_ASSERT(verdict.offset <= input.size);
    SHERD_ASSERT(verdict.fault != SHERD_LEDGER_SOUND || verdict.offset == input.size);
    check_books(books);
}

static void as_entries(struct sherd_bytes input)
{
    struct sherd_books *books = empty_books();
    struct sherd_bytes_reader in = sherd_bytes_read(input);
    struct sherd_ledger_entry entry;

    for (const uint8_t *start = in.at; sherd_ledger_entry_take(&in, &entry); start = in.at) {
        uint8_t again[SHERD_LEDGER_ENTRY_BYTES_MAX];
        size_t size = (size_t)(sherd_ledger_entry_put(again, &entry) - again);

        fuzz_same((struct sherd_bytes){start, (size_t)(in.at - start)},
                  (struct sherd_bytes){again, size});
        sherd_books_enter(books, &entry);
    }
    check_books(books);
}

static void as_checkpoint(struct sherd_bytes input)
{
    struct sherd_books *books = empty_books();
    uint8_t *again;

    if (!sherd_checkpoint_read(books, &crypto, input)) return;
    fuzz_same(input, checkpoint_of(books, &again));
    free(again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sherd_bytes input = {data, size};

    if (size == 0) return 0;
    if (sherd_bytes_has_prefix(input, (struct sherd_bytes){"SLB1", 4}))
        as_export(input);
    else if (sherd_bytes_has_prefix(input, (struct sherd_bytes){"SLC1", 4}))
        as_checkpoint(input);
    else
        as_entries(input);
    return 0;
}
