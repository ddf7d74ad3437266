#include "client/gateway/s3/store/claim.h"

#include <errno.h>
#include <sherd/async.h>

void s3_claim_encode(const struct s3_claim *claim, struct gateway_buffer *out)
{
    uint8_t bytes[S3_CLAIM_BYTES_MAX];

    gateway_buffer_add(out, bytes, s3_claim_store(claim, bytes).size);
}

int s3_txn_claim(struct sherd_txn *txn, const struct s3_place *place, struct s3_group group,
                 uint64_t deadline_ms)
{
    struct s3_claim claim = {
        .deadline_ms = deadline_ms, .bucket = place->bucket, .key = place->key};
    struct gateway_buffer value = {0};
    struct s3_key key;

    s3_claim_encode(&claim, &value);

    struct sherd_op write = {
        .kind = SHERD_OP_SET,
        .ns = place->ns,
        .key = s3_key_claim(&key, group, S3_BLOB_ALL),
        .value = {value.data, value.size}
    };
    int rc = value.has_failed ? -ENOMEM : sherd_txn_write(txn, &write);
    gateway_buffer_fini(&value);
    return rc;
}

int s3_txn_consume(struct sherd_txn *txn, uint32_t ns, struct sherd_bytes key,
                   struct sherd_version version)
{
    struct sherd_op op = {.kind = SHERD_OP_LOOK,
                          .ns = ns,
                          .key = key,
                          .tell_deletion = true,
                          .outcome = SHERD_OK,
                          .result.version = version};
    int rc = sherd_txn_expect(txn, &op);

    op = (struct sherd_op){.kind = SHERD_OP_DELETE, .ns = ns, .key = key};
    return rc < 0 ? rc : sherd_txn_write(txn, &op);
}
