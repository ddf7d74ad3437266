/* fuzz_gateway_s3_request - the parsers of S3's server. Each input is given to all of them: as a
 * target with a Host on the next line, as XML, as text to put into XML, and as a bucket's record.
 */
#include "client/base/utf8.h"
#include "client/gateway/s3/target.h"
#include "client/gateway/s3/xml.h"
#include "client/gateway/web/syntax.h"
#include "tests/fuzz/fuzz.h"

static void check_target(char *text)
{
    struct s3_target t = {0};
    char *host = strchr(text, '\n');

    if (host) *host++ = '\0';
    if (s3_target_parse(&t, text, host, "s3.test") == S3_OK) {
        SHERD_ASSERT(*t.bucket != '\0' ? s3_bucket_is_name(http_text(t.bucket)) : t.key.size == 0);
        SHERD_ASSERT(t.key.size <= S3_KEY_MAX && sherd_is_utf8(t.key));
        for (size_t i = 0; i < t.parameter_count; i++) {
            struct sherd_bytes value = s3_target_parameter(&t, t.parameters[i].name);

            SHERD_ASSERT(value.data == t.parameters[i].value.data);
            SHERD_ASSERT(((const char *)value.data)[value.size] == '\0');
        }
    }
    s3_target_fini(&t);
}

static void check_xml(struct sherd_bytes bytes)
{
    struct s3_xml *root = NULL;
    enum s3_error error = s3_xml_parse(bytes, "Delete", &root);

    SHERD_ASSERT((error == S3_OK) == (root != NULL));
    for (const struct s3_xml *e = root; e; e = e->child)
        SHERD_ASSERT(strlen(e->text.data) == e->text.size && sherd_is_utf8(e->text));
    s3_xml_free(root);
}

/* A key that XML can hold comes back unchanged. With encoding-type=url, any key does. */
static void check_round_trip(struct sherd_bytes key, bool is_encoded)
{
    struct gateway_buffer xml = {0}, decoded = {0};
    struct s3_xml *root = NULL;

    s3_xml_key(&xml, "Key", key, is_encoded);
    s3_xml_parse(http_view(&xml), "Key", &root);
    if (is_encoded) {
        SHERD_ASSERT(root && http_percent_decode(root->text, true, &decoded));
        fuzz_same(http_view(&decoded), key);
    } else if (root) {
        fuzz_same(root->text, key);
    }
    s3_xml_free(root);
    gateway_buffer_fini(&xml);
    gateway_buffer_fini(&decoded);
}

static void check_bucket(struct sherd_bytes bytes)
{
    struct s3_bucket bucket = {0}, again = {0};
    struct gateway_buffer record = {0};

    if (!s3_bucket_decode(bytes, &bucket)) return;
    s3_bucket_encode(&bucket, &record);
    SHERD_ASSERT(record.size == bytes.size && s3_bucket_decode(http_view(&record), &again));
    SHERD_ASSERT(again.id == bucket.id && strcmp(again.ns_name, bucket.ns_name) == 0);
    gateway_buffer_fini(&record);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sherd_bytes bytes = {data, size};
    char *text = strndup(size != 0 ? (const char *)data : "", size);

    SHERD_ASSERT(text);
    check_target(text);
    free(text);
    check_xml(bytes);
    check_bucket(bytes);
    if (size < S3_XML_BYTES_MAX / 8) {
        check_round_trip(bytes, false);
        check_round_trip(bytes, true);
    }
    return 0;
}
