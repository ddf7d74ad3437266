#include "client/gateway/s3/auth/chain.h"

#include <string.h>

static size_t count_of(const struct gateway_buffer *cuts)
{
    return cuts->size / sizeof(struct s3_cut);
}

static struct s3_cut *cuts_of(const struct gateway_buffer *cuts) { return (void *)cuts->data; }

void s3_chain_fini(struct s3_chain *chain)
{
    gateway_buffer_fini(&chain->waiting);
    gateway_buffer_fini(&chain->hashed);
}

bool s3_chain_add(struct s3_chain *chain, uint64_t end, const uint8_t signature[S3_SHA256_SIZE])
{
    struct s3_cut cut = {.end = end};

    memcpy(cut.signature, signature, sizeof(cut.signature));
    gateway_buffer_add(&chain->waiting, &cut, sizeof(cut));
    chain->is_broken |= chain->waiting.has_failed;
    return count_of(&chain->waiting) <= S3_CUTS_MAX;
}

struct s3_stretch s3_chain_take(struct s3_chain *chain, size_t size)
{
    struct s3_cut *cuts = cuts_of(&chain->waiting);
    size_t count = 0;

    chain->at += size;
    while (count < count_of(&chain->waiting) && cuts[count].end <= chain->at)
        count++;
    if (count > 0) {
        gateway_buffer_add(&chain->hashed, cuts, count * sizeof(*cuts));
        chain->waiting.size -= count * sizeof(*cuts);
        memmove(cuts, cuts + count, chain->waiting.size);
    }
    chain->is_broken |= chain->hashed.has_failed;
    return (struct s3_stretch){chain->at - size, cuts_of(&chain->hashed), count_of(&chain->hashed)};
}

void s3_chain_verify(struct s3_chain *chain)
{
    const struct s3_cut *cuts = cuts_of(&chain->hashed);

    for (size_t i = 0; i < count_of(&chain->hashed) && !chain->is_broken; i++)
        chain->is_broken =
            !s3_signature_chain(&chain->signature, false, cuts[i].digest, cuts[i].signature);
    chain->hashed.size = 0;
}

void s3_stretch_hash(struct s3_stretch *s, struct s3_hash *hash, const uint8_t *bytes, size_t size)
{
    for (; s->count > 0 && s->cuts->end <= s->at + size; s->cuts++, s->count--) {
        size_t before = s->cuts->end - s->at;

        s3_hash_add(hash, bytes, before);
        memcpy(s->cuts->digest, s3_hash_end(hash).digest, sizeof(s->cuts->digest));
        s3_hash_init(hash, S3_SHA256);
        bytes += before;
        size -= before;
        s->at += before;
    }
    s3_hash_add(hash, bytes, size);
    s->at += size;
}
