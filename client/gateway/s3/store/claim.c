#include "client/gateway/s3/store/claim.h"

#include <sherd/async.h>

int s3_txn_claim(struct sherd_txn *txn, const struct s3_place *place, struct s3_group group,
                 uint64_t now_ms)
{
    const struct s3_claim claim = {
        .deadline_ms = now_ms, .bucket = place->bucket, .key = place->key};
    uint8_t value[S3_CLAIM_BYTES_MAX];
    struct s3_key key;

    return sherd_txn_write(txn, &(struct sherd_op){.kind = SHERD_OP_SET,
                                                   .ns = place->ns,
                                                   .key = s3_key_claim(&key, group, S3_BLOB_ALL),
                                                   .value = s3_claim_store(&claim, value)});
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
