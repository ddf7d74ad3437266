#include "coord/ledger/chain.h"

/* ---- What readers and writers share ---- */

static void open_block(struct sherd_books *books, const struct sherd_block_header *header)
{
    if (books->blocks == 0) {
        books->cluster = header->cluster;
        memcpy(books->authority, header->signer, sizeof(books->authority));
    }
    books->time_ms = header->time_ms;
}

static enum sherd_ledger_fault enter(struct sherd_books *books,
                                     const struct sherd_block_header *header,
                                     const struct sherd_ledger_entry *entry,
                                     const struct sherd_ledger_crypto *crypto)
{
    if (entry->kind == SHERD_ENTRY_SIGNER &&
        !sherd_block_is_certified(&entry->signer, header, crypto, books->authority))
        return SHERD_LEDGER_UNAUTHORISED;
    return sherd_books_enter(books, entry);
}

static void close_block(struct sherd_books *books, const uint8_t *hash)
{
    memcpy(books->head, hash, sizeof(books->head));
    books->blocks++;
}

/* ---- Reading ---- */

static enum sherd_ledger_fault check_place(const struct sherd_books *books,
                                           const struct sherd_block_header *header)
{
    if (header->height > books->blocks) return SHERD_LEDGER_MISSING;
    if (header->height < books->blocks) return SHERD_LEDGER_REPEATED;
    if (memcmp(header->previous, books->head, sizeof(books->head)) != 0 ||
        (books->blocks != 0 && header->cluster != books->cluster))
        return SHERD_LEDGER_UNLINKED;
    return header->time_ms < books->time_ms ? SHERD_LEDGER_BACKDATED : SHERD_LEDGER_SOUND;
}

static enum sherd_ledger_fault enter_all(struct sherd_books *books, const struct sherd_block *block,
                                         const struct sherd_ledger_crypto *crypto)
{
    struct sherd_bytes_reader in = sherd_bytes_read(block->entries);
    struct sherd_ledger_entry entry;

    while (sherd_ledger_entry_take(&in, &entry)) {
        enum sherd_ledger_fault fault = enter(books, &block->header, &entry, crypto);

        if (fault != SHERD_LEDGER_SOUND) return fault;
    }
    return in.broken ? SHERD_LEDGER_MALFORMED : SHERD_LEDGER_SOUND;
}

/* The signature comes first, so that a changed height is not mistaken for a missing block. */
enum sherd_ledger_fault sherd_chain_accept(struct sherd_books *books, struct sherd_bytes block,
                                           const struct sherd_ledger_crypto *crypto)
{
    struct sherd_block parsed;
    uint8_t hash[SHERD_LEDGER_HASH_BYTES];

    if (!sherd_block_parse(block, &parsed) || parsed.bytes.size != block.size)
        return SHERD_LEDGER_MALFORMED;
    sherd_block_hash(&parsed, crypto, hash);
    if (!sherd_block_is_signed(&parsed, crypto, hash)) return SHERD_LEDGER_CHANGED;

    enum sherd_ledger_fault fault = check_place(books, &parsed.header);
    if (fault != SHERD_LEDGER_SOUND) return fault;
    open_block(books, &parsed.header);
    fault = enter_all(books, &parsed, crypto);
    if (fault != SHERD_LEDGER_SOUND) return fault;
    if (!sherd_books_may_sign(books, parsed.header.signer)) return SHERD_LEDGER_UNAUTHORISED;
    close_block(books, hash);
    return SHERD_LEDGER_SOUND;
}

static bool contains_height(struct sherd_bytes blocks, uint64_t height)
{
    struct sherd_block block;

    while (sherd_block_next(&blocks, &block))
        if (block.header.height == height) return true;
    return false;
}

static bool is_pinned(const uint8_t *pin, const uint8_t *value)
{
    static_assert(SHERD_LEDGER_KEY_BYTES == SHERD_LEDGER_HASH_BYTES, "pins have one size");

    return pin == NULL || memcmp(pin, value, SHERD_LEDGER_HASH_BYTES) == 0;
}

struct sherd_chain_verdict sherd_chain_verify(struct sherd_books *books, struct sherd_bytes blocks,
                                              struct sherd_chain_pins pins,
                                              const struct sherd_ledger_crypto *crypto)
{
    struct sherd_bytes rest = blocks;
    bool has_head = false;

    while (rest.size != 0) {
        struct sherd_chain_verdict verdict = {SHERD_LEDGER_MALFORMED, books->blocks,
                                              blocks.size - rest.size};
        struct sherd_block block;

        if (!sherd_block_next(&rest, &block)) return verdict;
        verdict.fault = sherd_chain_accept(books, block.bytes, crypto);
        if (verdict.fault == SHERD_LEDGER_REPEATED) verdict.height = block.header.height;
        if (verdict.fault == SHERD_LEDGER_MISSING && contains_height(rest, verdict.height))
            verdict.fault = SHERD_LEDGER_REORDERED;
        if (verdict.fault == SHERD_LEDGER_SOUND && !is_pinned(pins.authority, books->authority))
            verdict.fault = SHERD_LEDGER_OTHER_AUTHORITY;
        if (verdict.fault != SHERD_LEDGER_SOUND) return verdict;
        has_head = has_head || is_pinned(pins.head, books->head);
    }

    struct sherd_chain_verdict end = {SHERD_LEDGER_SOUND, books->blocks, blocks.size};
    if (!has_head) end.fault = books->blocks == 0 ? SHERD_LEDGER_MISSING : SHERD_LEDGER_NO_HEAD;
    return end;
}

/* ---- Writing ---- */

void sherd_draft_begin(struct sherd_draft *draft, uint64_t cluster, uint64_t time_ms)
{
    struct sherd_books *books = draft->books;

    draft->header = (struct sherd_block_header){
        .cluster = books->blocks == 0 ? cluster : books->cluster,
        .height = books->blocks,
        .time_ms = time_ms > books->time_ms ? time_ms : books->time_ms,
    };
    memcpy(draft->header.previous, books->head, sizeof(books->head));
    memcpy(draft->header.signer, draft->keys->key, sizeof(draft->header.signer));
    draft->entries_size = 0;
    draft->entry_count = 0;
    open_block(books, &draft->header);
}

/* The books get the entry as it decodes, so they cannot differ from those of a later reader. */
enum sherd_ledger_fault sherd_draft_add(struct sherd_draft *draft,
                                        const struct sherd_ledger_entry *entry)
{
    uint8_t encoded[SHERD_LEDGER_ENTRY_BYTES_MAX];
    struct sherd_ledger_entry decoded;

    if (entry->kind == SHERD_ENTRY_TRANSFER && entry->transfer.amount == 0)
        return SHERD_LEDGER_SOUND;

    size_t size = (size_t)(sherd_ledger_entry_put(encoded, entry) - encoded);
    size_t block_size = SHERD_BLOCK_BYTES_MIN + draft->entries_size + size;
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){encoded, size});

    if (!sherd_ledger_entry_take(&in, &decoded)) return SHERD_LEDGER_INVALID;
    if (block_size > draft->capacity || block_size > SHERD_BLOCK_BYTES_MAX)
        return SHERD_LEDGER_BLOCK_FULL;

    enum sherd_ledger_fault fault = enter(draft->books, &draft->header, &decoded, draft->crypto);
    if (fault != SHERD_LEDGER_SOUND) return fault;
    memcpy(draft->buffer + SHERD_BLOCK_HEADER_BYTES + draft->entries_size, encoded, size);
    draft->entries_size += size;
    draft->entry_count++;
    return SHERD_LEDGER_SOUND;
}

enum sherd_ledger_fault sherd_draft_seal(struct sherd_draft *draft, struct sherd_bytes *block)
{
    struct sherd_block sealed = {.bytes.data = draft->buffer};
    uint8_t hash[SHERD_LEDGER_HASH_BYTES];

    if (!sherd_books_may_sign(draft->books, draft->header.signer)) return SHERD_LEDGER_UNAUTHORISED;
    sealed.bytes.size = sherd_block_seal(draft->buffer, draft->entries_size, &draft->header,
                                         draft->crypto, draft->keys->secret);
    sherd_block_hash(&sealed, draft->crypto, hash);
    close_block(draft->books, hash);
    *block = sealed.bytes;
    return SHERD_LEDGER_SOUND;
}
