/* A stored head or claim is refused, or encodes to the same bytes again. Taken as the text of a
 * header, the same input gives a range within the object, and verdicts that agree. */
#include "client/gateway/s3/store/claim.h"
#include "client/gateway/s3/store/conditions.h"
#include "client/gateway/web/syntax.h"
#include "tests/fuzz/fuzz.h"

static void check_head(struct sherd_bytes stored)
{
    struct gateway_buffer encoded = {0};
    struct s3_head head;

    if (!s3_head_decode(stored, &head)) return;

    uint64_t size = head.bytes.size;
    for (size_t i = 0; i < s3_head_blob_count(&head); i++) {
        SHERD_ASSERT(s3_head_names(&head, head.group, s3_head_blob(&head, i).id));
        size += s3_head_blob(&head, i).size;
    }
    SHERD_ASSERT(size == head.size && !s3_head_names(&head, head.group, S3_BLOB_ALL));
    s3_head_encode(&head, &encoded);
    fuzz_same(http_view(&encoded), stored);
    gateway_buffer_fini(&encoded);
}

static void check_claim(struct sherd_bytes stored)
{
    uint8_t encoded[S3_CLAIM_BYTES_MAX];
    struct s3_claim claim;
    struct s3_group group;
    struct s3_key key;
    uint64_t blob = 0;

    if (s3_claim_decode(stored, &claim)) fuzz_same(s3_claim_store(&claim, encoded), stored);
    if (!s3_key_parse_blob(stored, &group, &blob)) return;

    struct sherd_bytes again = s3_key_claim(&key, group, blob);
    SHERD_ASSERT(again.size <= stored.size);
    SHERD_ASSERT(memcmp(key.data + 1, (const char *)stored.data + 1, again.size - 1) == 0);
}

static void check_range(const char *text, uint64_t size)
{
    uint64_t first = 0, length = 0;

    if (http_parse_range(text, size, &first, &length) == HTTP_RANGE_PART)
        SHERD_ASSERT(first < size && length > 0 && length <= size - first);
}

static void check_conditions(const char *text)
{
    const struct s3_head head = {.etag = "abc-2", .modified_ms = 784111777000};
    enum s3_verdict match = s3_conditions_judge(&(struct s3_conditions){.if_match = text}, &head);
    enum s3_verdict none_match =
        s3_conditions_judge(&(struct s3_conditions){.if_none_match = text}, &head);
    enum s3_verdict modified =
        s3_conditions_judge(&(struct s3_conditions){.if_modified_since = text}, &head);
    enum s3_verdict unmodified =
        s3_conditions_judge(&(struct s3_conditions){.if_unmodified_since = text}, &head);
    int64_t date_s = 0;

    if (match == S3_VERDICT_GO_ON) {
        SHERD_ASSERT(none_match == S3_VERDICT_NOT_MODIFIED);
        SHERD_ASSERT(strcmp(text, "*") == 0 || strstr(text, head.etag));
    }
    if (s3_date_parse(text, &date_s))
        SHERD_ASSERT((modified == S3_VERDICT_GO_ON) == (unmodified == S3_VERDICT_FAILED));
    else
        SHERD_ASSERT(modified == S3_VERDICT_GO_ON && unmodified == S3_VERDICT_GO_ON);
    if (s3_conditions_allow_range(text, &head))
        SHERD_ASSERT(match == S3_VERDICT_GO_ON || modified == S3_VERDICT_NOT_MODIFIED);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = fuzz_copy((struct sherd_bytes){data, size});
    char *text = fuzz_text((struct sherd_bytes){data, size});

    check_head((struct sherd_bytes){copy, size});
    check_claim((struct sherd_bytes){copy, size});
    check_range(text, 0);
    check_range(text, 1000);
    check_range(text, SHERD_LARGE_MAX);
    check_conditions(text);
    free(text);
    free(copy);
    return 0;
}
