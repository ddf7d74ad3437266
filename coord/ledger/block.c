#include "coord/ledger/block.h"

/* The two kinds of signed message differ in their size, so neither can pass for the other. */
#define MAGIC           "SLB1"
#define CERTIFICATE_TAG "sherd ledger signer"

enum {
    MAGIC_BYTES = sizeof(MAGIC) - 1,
    TAG_BYTES = sizeof(CERTIFICATE_TAG) - 1,
    CERTIFIED_BYTES = TAG_BYTES + 8 + SHERD_LEDGER_HASH_BYTES + 2 + SHERD_LEDGER_KEY_BYTES,
};

bool sherd_block_parse(struct sherd_bytes in, struct sherd_block *block)
{
    if (in.size < SHERD_BLOCK_BYTES_MIN || memcmp(in.data, MAGIC, MAGIC_BYTES) != 0) return false;

    struct sherd_bytes_reader reader = sherd_bytes_read(in);
    struct sherd_block_header *header = &block->header;

    sherd_bytes_take(&reader, MAGIC_BYTES);
    size_t size = sherd_bytes_take_u32(&reader);
    if (size < SHERD_BLOCK_BYTES_MIN || size > SHERD_BLOCK_BYTES_MAX || size > in.size)
        return false;
    header->cluster = sherd_bytes_take_u64(&reader);
    header->height = sherd_bytes_take_u64(&reader);
    header->time_ms = sherd_bytes_take_u64(&reader);
    sherd_bytes_take_number(&reader, header->previous, sizeof(header->previous));
    sherd_bytes_take_number(&reader, header->signer, sizeof(header->signer));
    block->bytes = (struct sherd_bytes){in.data, size};
    block->entries = sherd_bytes_take(&reader, size - SHERD_BLOCK_BYTES_MIN);
    return true;
}

bool sherd_block_next(struct sherd_bytes *rest, struct sherd_block *block)
{
    if (!sherd_block_parse(*rest, block)) return false;
    rest->data = (const uint8_t *)rest->data + block->bytes.size;
    rest->size -= block->bytes.size;
    return true;
}

static struct sherd_bytes hashed_part(struct sherd_bytes block)
{
    return (struct sherd_bytes){block.data, block.size - SHERD_LEDGER_SIGNATURE_BYTES};
}

void sherd_block_hash(const struct sherd_block *block, const struct sherd_ledger_crypto *crypto,
                      uint8_t hash[SHERD_LEDGER_HASH_BYTES])
{
    crypto->hash(hashed_part(block->bytes), hash);
}

bool sherd_block_is_signed(const struct sherd_block *block,
                           const struct sherd_ledger_crypto *crypto,
                           const uint8_t hash[SHERD_LEDGER_HASH_BYTES])
{
    const uint8_t *signature = (const uint8_t *)block->bytes.data + hashed_part(block->bytes).size;

    return crypto->verify((struct sherd_bytes){hash, SHERD_LEDGER_HASH_BYTES}, block->header.signer,
                          signature);
}

size_t sherd_block_seal(uint8_t *out, size_t entries_size, const struct sherd_block_header *header,
                        const struct sherd_ledger_crypto *crypto, const uint8_t *secret)
{
    size_t size = SHERD_BLOCK_BYTES_MIN + entries_size;
    uint8_t hash[SHERD_LEDGER_HASH_BYTES];
    uint8_t *at = sherd_bytes_put(out, (struct sherd_bytes){MAGIC, MAGIC_BYTES});

    at = sherd_bytes_put_u32(at, (uint32_t)size);
    at = sherd_bytes_put_u64(at, header->cluster);
    at = sherd_bytes_put_u64(at, header->height);
    at = sherd_bytes_put_u64(at, header->time_ms);
    at = sherd_bytes_put(at, (struct sherd_bytes){header->previous, sizeof(header->previous)});
    at = sherd_bytes_put(at, (struct sherd_bytes){header->signer, sizeof(header->signer)});
    crypto->hash(hashed_part((struct sherd_bytes){out, size}), hash);
    crypto->sign((struct sherd_bytes){hash, sizeof(hash)}, secret, at + entries_size);
    return size;
}

static struct sherd_bytes certified_message(const struct sherd_ledger_signer *signer,
                                            const struct sherd_block_header *header,
                                            uint8_t out[CERTIFIED_BYTES])
{
    uint8_t *at = sherd_bytes_put(out, (struct sherd_bytes){CERTIFICATE_TAG, TAG_BYTES});

    at = sherd_bytes_put_u64(at, header->cluster);
    at = sherd_bytes_put(at, (struct sherd_bytes){header->previous, sizeof(header->previous)});
    at = sherd_bytes_put_u16(at, signer->node);
    memcpy(at, signer->key, sizeof(signer->key));
    return (struct sherd_bytes){out, CERTIFIED_BYTES};
}

void sherd_block_certify(struct sherd_ledger_signer *signer,
                         const struct sherd_block_header *header,
                         const struct sherd_ledger_crypto *crypto, const uint8_t *authority_secret)
{
    uint8_t message[CERTIFIED_BYTES];

    crypto->sign(certified_message(signer, header, message), authority_secret, signer->certificate);
}

bool sherd_block_is_certified(const struct sherd_ledger_signer *signer,
                              const struct sherd_block_header *header,
                              const struct sherd_ledger_crypto *crypto, const uint8_t *authority)
{
    uint8_t message[CERTIFIED_BYTES];

    return crypto->verify(certified_message(signer, header, message), authority,
                          signer->certificate);
}
