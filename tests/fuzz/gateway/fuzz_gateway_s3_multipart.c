/* The bodies of DeleteObjects and CompleteMultipartUpload are refused or keep to their limits, and
 * the records of uploads and parts are refused or encode to the same bytes again. */
#include "client/gateway/s3/api/delete_list.h"
#include "client/gateway/s3/api/multipart_assembly.h"
#include "client/gateway/web/syntax.h"
#include "tests/fuzz/fuzz.h"

static void check_records(struct sherd_bytes input)
{
    struct gateway_buffer encoded = {0};
    struct sherd_bytes object_key;
    struct s3_upload upload;
    struct s3_group group;
    struct s3_part part;
    struct s3_key key;
    uint64_t bucket;

    if (s3_upload_decode(input, &upload)) {
        s3_upload_encode(&upload, &encoded);
        fuzz_same(input, http_view(&encoded));
        encoded.size = 0;
    }
    if (s3_part_decode(input, &part)) {
        s3_part_encode(&part, &encoded);
        fuzz_same(input, http_view(&encoded));
    }
    if (s3_upload_parse_key(input, &bucket, &object_key, &group))
        fuzz_same(input, s3_key_upload(&key, bucket, object_key, group));
    if (s3_upload_id_parse(input, &group)) {
        char id[S3_UPLOAD_ID_SIZE];

        s3_upload_id_format(group, id);
        SHERD_ASSERT(strncasecmp(id, input.data, input.size) == 0);
    }
    gateway_buffer_fini(&encoded);
}

static void check_deletions(const struct s3_xml *root)
{
    struct s3_delete_list list;

    if (s3_delete_list_parse(root, &list) == S3_OK) {
        SHERD_ASSERT(list.count > 0 && list.count <= S3_DELETIONS_MAX);
        for (const struct s3_deletion *d = list.items; d < list.items + list.count; d++)
            SHERD_ASSERT(d->key.size > 0 && (d->key.size <= S3_OBJECT_KEY_MAX || d->error));
    }
    free(list.items);
}

/* If just the named parts are stored, they make an object. */
static void check_completion(const struct s3_xml *root)
{
    struct s3_assembly a;

    if (s3_assembly_parse(&a, root) == S3_OK) {
        s3_assembly_begin(&a, S3_ALGORITHM_NONE, false);
        for (size_t i = 0; i < a.count; i++) {
            struct s3_part stored = a.named[i];

            SHERD_ASSERT(stored.number > i && stored.number <= S3_BLOBS_MAX);
            SHERD_ASSERT(s3_assembly_end(&a) == S3_INVALID_PART);
            stored.blob = (struct s3_blob){.id = i + 1, .size = S3_PART_MIN};
            s3_assembly_offer(&a, &stored);
        }
        SHERD_ASSERT(s3_assembly_end(&a) == S3_OK && a.size == a.count * S3_PART_MIN);
    }
    s3_assembly_fini(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = fuzz_copy((struct sherd_bytes){data, size});
    const struct sherd_bytes input = {copy, size};
    struct s3_xml *root;

    check_records(input);
    if (s3_xml_parse(input, "Delete", &root) == S3_OK) {
        check_deletions(root);
        s3_xml_free(root);
    }
    if (s3_xml_parse(input, "CompleteMultipartUpload", &root) == S3_OK) {
        check_completion(root);
        s3_xml_free(root);
    }
    free(copy);
    return 0;
}
