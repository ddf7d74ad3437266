/* Requests that botocore has signed (make_vectors.py) are accepted, and altered ones are not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/unit/gateway/s3_auth/replay.h"

#define LEN(array) (sizeof(array) / sizeof(*(array)))

enum { TEXT_SIZE = 4096 };

struct edit {
    const char *vector, *old, *new, *code;
};

static const char *const uploads[] = {
    "put",
    "md5",
    "chunks",
    "chunks-trailer",
    "header-crc32",
    "header-crc32c",
    "header-crc64nvme",
    "header-sha1",
    "header-sha256",
    "trailer-crc32",
    "trailer-crc32c",
    "trailer-crc64nvme",
    "trailer-sha1",
    "trailer-sha256",
};

static struct s3_verifier *verifier;
static struct replay r;
static char text[TEXT_SIZE];

/* Loads a vector into `r`, with the first `old` replaced by `new`. */
static void load_edited(const char *vector, const char *old, const char *new)
{
    static char file[TEXT_SIZE];
    char path[128];

    (void)snprintf(path, sizeof(path), "tests/fuzz/corpus/gateway_s3_auth/%s", vector);

    FILE *in = fopen(path, "re");
    assert_non_null(in);
    file[fread(file, 1, sizeof(file) - 1, in)] = '\0';
    (void)fclose(in);

    const char *at = strstr(file, old);
    if (!at) fail_msg("%s lacks %s", vector, old);

    int size =
        snprintf(text, sizeof(text), "%.*s%s%s", (int)(at - file), file, new, at + strlen(old));
    assert_in_range(size, 1, sizeof(text) - 1);
    replay_parse(&r, text, (size_t)size);
}

static void load(const char *vector) { load_edited(vector, "", ""); }
static const char *code_of(const struct s3_refusal *refusal)
{
    return refusal ? refusal->code : "OK";
}
static const char *head_at(int64_t s)
{
    return code_of(replay_head(&r, verifier, REPLAY_SECRET, REPLAY_NOW_S + s));
}

static void expect(const struct edit *edit, const char *code)
{
    if (strcmp(code, edit->code) != 0)
        fail_msg("%s with '%s' for '%s' gives %s", edit->vector, edit->new, edit->old, code);
}

static void check_accepted(const char *vector)
{
    static const size_t steps[] = {1, 7, SIZE_MAX};
    uint8_t md5[S3_MD5_SIZE];

    load(vector);
    assert_string_equal(head_at(0), "OK");
    assert_string_equal(r.signature.access_key, "SHTESTKEY");
    assert_true(
        s3_span_to_binary(s3_span_of(s3_message_find(&r.message, "test-md5")), md5, sizeof(md5)));
    for (size_t i = 0; i < LEN(steps); i++) {
        assert_string_equal(code_of(replay_body(&r, steps[i])), "OK");
        assert_memory_equal(r.body.md5, md5, sizeof(md5));
    }
}

static void test_vectors_are_accepted(void **state)
{
    (void)state;
    check_accepted("get");
    check_accepted("list");
    check_accepted("date");
    check_accepted("presigned");
    for (size_t i = 0; i < LEN(uploads); i++)
        check_accepted(uploads[i]);
}

static void test_time(void **state)
{
    (void)state;
    load("get");
    assert_string_equal(head_at(900), "OK");
    assert_string_equal(head_at(-900), "OK");
    assert_string_equal(head_at(901), "RequestTimeTooSkewed");
    assert_string_equal(head_at(-901), "RequestTimeTooSkewed");
    load("presigned");
    assert_string_equal(head_at(3600), "OK");
    assert_string_equal(head_at(3601), "AccessDenied");
    assert_string_equal(head_at(-901), "AccessDenied");
}

static void test_cached_key_follows_the_secret(void **state)
{
    (void)state;
    load("get");
    assert_string_equal(head_at(0), "OK");
    assert_string_equal(code_of(replay_head(&r, verifier, "0123", REPLAY_NOW_S)),
                        "SignatureDoesNotMatch");
    assert_string_equal(code_of(replay_head(&r, verifier, NULL, REPLAY_NOW_S)),
                        "InvalidAccessKeyId");
    assert_string_equal(code_of(replay_head(&r, verifier, "", REPLAY_NOW_S)), "InvalidAccessKeyId");
    assert_string_equal(head_at(0), "OK");
}

static void test_edited_heads(void **state)
{
    /* clang-format off */
    static const struct edit edits[] = {
        {"get", "%29", ")", "OK"},
        {"get", "%C3%A4", "%c3%a4", "OK"},
        {"get", "%2B", "+", "OK"},
        {"get", ", Signature", ",Signature", "OK"},
        {"list", "%2Fb%20c", "/b+c", "OK"},
        {"list", "a=2&a=1&uploads", "uploads=&a=1&&a=2", "OK"},
        {"put", "one   two", " one \t two ", "OK"},
        {"get", "GET", "DELETE", "SignatureDoesNotMatch"},
        {"get", "%20", "+", "SignatureDoesNotMatch"},
        {"get", "//", "/", "SignatureDoesNotMatch"},
        {"get", "~", "~?acl", "SignatureDoesNotMatch"},
        {"get", "0-9", "0-8", "SignatureDoesNotMatch"},
        {"get", ":9000", ":9001", "SignatureDoesNotMatch"},
        {"get", "us-east-1", "us-east-2", "SignatureDoesNotMatch"},
        {"get", "T120000Z", "T120001Z", "SignatureDoesNotMatch"},
        {"get", "Test-MD5", "Host", "SignatureDoesNotMatch"},
        {"put", "Test-MD5", "x-amz-meta-b", "SignatureDoesNotMatch"},
        {"list", "&a=1", "", "SignatureDoesNotMatch"},
        {"presigned", "partNumber=1", "partNumber=2", "SignatureDoesNotMatch"},
        {"presigned", "=3600", "=3601", "SignatureDoesNotMatch"},
        {"presigned", "Test-MD5", "X-Amz-Copy-Source", "AccessDenied"},
        {"get", "Test-MD5", "X-AMZ-Meta-C", "AccessDenied"},
        {"get", "=host;", "=", "AccessDenied"},
        {"get", "Authorization", "Other", "AccessDenied"},
        {"get", "T120000Z", "T250000Z", "AccessDenied"},
        {"get", "/20260301/", "/20260302/", "AuthorizationHeaderMalformed"},
        {"get", "/s3/", "/sts/", "AuthorizationHeaderMalformed"},
        {"get", "Signature=", "Signature=0", "AuthorizationHeaderMalformed"},
        {"get", "X-Amz-Content-SHA256", "Other", "InvalidRequest"},
        {"get", "AWS4-HMAC-SHA256", "AWS", "InvalidRequest"},
        {"presigned", "?", "?AWSAccessKeyId=K&Signature=S ", "InvalidRequest"},
        {"presigned", "Test-MD5", "Authorization", "InvalidArgument"},
        {"presigned", "=3600", "=604801", "AuthorizationQueryParametersError"},
        {"presigned", "=3600", "=-1", "AuthorizationQueryParametersError"},
        {"presigned", "X-Amz-Signature", "Other", "AuthorizationQueryParametersError"},
    };
    /* clang-format on */

    (void)state;
    for (const struct edit *edit = edits; edit < edits + LEN(edits); edit++) {
        load_edited(edit->vector, edit->old, edit->new);
        expect(edit, head_at(0));
    }
}

/* Some of these break the signature of the head, which is ignored. */
static void test_edited_bodies(void **state)
{
    /* clang-format off */
    static const struct edit edits[] = {
        {"chunks-trailer", "==\r\n", "==\n\r\n", "OK"},
        {"trailer-crc32", "crc32:", "CRC32: ", "OK"},
        {"trailer-crc32", "X-Amz-Decoded", "Other", "OK"},
        {"put", "line 3", "line 4", "XAmzContentSHA256Mismatch"},
        {"md5", "line 3", "line 4", "BadDigest"},
        {"header-crc32", "line 3", "line 4", "BadDigest"},
        {"trailer-sha1", "line 3", "line 4", "BadDigest"},
        {"chunks", "line 3", "line 4", "SignatureDoesNotMatch"},
        {"chunks", ";chunk-signature", ";other", "InvalidRequest"},
        {"chunks-trailer", "x-amz-trailer-signature", "other", "MalformedTrailerError"},
        {"trailer-crc32", "crc32:", "crc32c:", "MalformedTrailerError"},
        {"trailer-crc32", "\nc8\r", "\nc7\r", "InvalidRequest"},
        {"trailer-crc32", "\nc8\r", "\n100000000000000c8\r", "InvalidRequest"},
        {"trailer-crc32", "Content-Length: 326", "Content-Length: 325", "IncompleteBody"},
        {"trailer-crc32", "Content-Length: 326", "Content-Length: 327", "IncompleteBody"},
        {"trailer-crc32", "X-Amz-Trailer:", "Other:", "InvalidRequest"},
        {"trailer-crc32", "Test-MD5", "x-amz-checksum-sha1", "InvalidRequest"},
        {"presigned", "line 3", "line 33", "IncompleteBody"},
        {"md5", "Content-MD5: ", "Content-MD5: AAAA", "InvalidDigest"},
        {"md5", "UNSIGNED-PAYLOAD", "UNSIGNED", "InvalidArgument"},
        {"md5", "Test-MD5", "x-amz-checksum-other", "InvalidRequest"},
        {"header-crc32", "crc32: ", "crc32: AAAA", "InvalidRequest"},
        {"header-crc32", ": CRC32", ": SHA1", "InvalidRequest"},
    };
    /* clang-format on */

    (void)state;
    for (const struct edit *edit = edits; edit < edits + LEN(edits); edit++) {
        load_edited(edit->vector, edit->old, edit->new);
        head_at(0);
        expect(edit, code_of(replay_body(&r, SIZE_MAX)));
    }
}

/* Only the final blank line of aws-chunked carries no information. */
static void test_no_damaged_body_is_accepted(void **state)
{
    (void)state;
    for (size_t i = 0; i < LEN(uploads); i++) {
        load(uploads[i]);
        assert_string_equal(head_at(0), "OK");

        char *body = text + ((const char *)r.input.data - text);
        size_t size = r.input.size;
        for (size_t at = 0; at + strlen("\r\n") < size; at++) {
            r.input.size = at;
            assert_non_null(replay_body(&r, SIZE_MAX));
            r.input.size = size;
            body[at] ^= 2;
            assert_non_null(replay_body(&r, SIZE_MAX));
            body[at] ^= 2;
        }
    }
}

static void test_wanted_checksum(void **state)
{
    struct s3_checksum expected;
    struct sherd_bytes data;

    (void)state;
    load("header-crc32c");
    assert_null(replay_body(&r, SIZE_MAX));
    expected = r.body.checksum;
    assert_null(s3_body_init(&r.body, &r.message, &r.signature, 0));
    assert_false(s3_body_want_checksum(&r.body, S3_SHA1));

    load("header-sha1");
    assert_null(s3_body_init(&r.body, &r.message, &r.signature, S3_BODY_IGNORES_CHECKSUM));
    assert_true(s3_body_want_checksum(&r.body, S3_CRC32C));
    assert_null(s3_body_read(&r.body, &r.input, &data));
    assert_null(s3_body_end(&r.body));
    assert_true(s3_checksum_is_equal(&r.body.checksum, &expected));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vectors_are_accepted),
        cmocka_unit_test(test_time),
        cmocka_unit_test(test_cached_key_follows_the_secret),
        cmocka_unit_test(test_edited_heads),
        cmocka_unit_test(test_edited_bodies),
        cmocka_unit_test(test_no_damaged_body_is_accepted),
        cmocka_unit_test(test_wanted_checksum),
    };

    verifier = s3_verifier_new();

    int failed = verifier ? cmocka_run_group_tests_name("s3_auth", tests, NULL, NULL) : 1;
    s3_verifier_free(verifier);
    return failed;
}
