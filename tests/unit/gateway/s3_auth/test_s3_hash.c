/* S3's checksums, in one piece, in several, and combined. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "client/gateway/s3/auth/md5_lanes.h"
#include "client/gateway/s3/auth/text.h"

enum { DATA_SIZE = 1100 };

static uint8_t data[DATA_SIZE];

static void test_known_digests(void **state)
{
    static const char *const of_digits[] = {
        [S3_CRC32] = "cbf43926",
        [S3_CRC32C] = "e3069283",
        [S3_CRC64NVME] = "ae8b14860a799888",
        [S3_SHA1] = "f7c3bc1d808e04732adf679965ccc34ca7ae3441",
        [S3_SHA256] = "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225",
        [S3_MD5] = "25f9e794323b453885f5181f1b624d0b",
    };

    (void)state;
    for (enum s3_algorithm a = S3_CRC32; a <= S3_MD5; a++) {
        struct s3_checksum sum = s3_checksum_of(a, "123456789", 9), other = {.algorithm = a};
        char text[S3_CHECKSUM_TEXT_SIZE];

        assert_true(
            s3_span_to_binary(s3_span_of(of_digits[a]), other.digest, s3_algorithm_size(a)));
        assert_true(s3_checksum_is_equal(&sum, &other));
        s3_checksum_format(&sum, text);
        assert_true(s3_checksum_parse(a, s3_span_of(text), &other));
        assert_true(s3_checksum_is_equal(&sum, &other));
    }
}

/* A single byte goes through the table, and longer runs are folded. */
static void test_bytes_and_runs_agree(void **state)
{
    (void)state;
    for (enum s3_algorithm a = S3_CRC32; s3_algorithm_is_crc(a); a++) {
        struct s3_hash hash;

        s3_hash_init(&hash, a);
        for (size_t size = 1; size < DATA_SIZE; size++) {
            s3_hash_add(&hash, data + size, 1);

            struct s3_hash copy = hash;
            struct s3_checksum slow = s3_hash_end(&copy), fast = s3_checksum_of(a, data + 1, size);
            assert_true(s3_checksum_is_equal(&slow, &fast));
        }
    }
}

static void test_parts_combine(void **state)
{
    (void)state;
    for (enum s3_algorithm a = S3_CRC32; s3_algorithm_is_crc(a); a++) {
        for (size_t cut = 0; cut <= DATA_SIZE; cut += 55) {
            struct s3_checksum whole = s3_checksum_of(a, data, DATA_SIZE), sum = {.algorithm = a};
            struct s3_checksum first = s3_checksum_of(a, data, cut);
            struct s3_checksum second = s3_checksum_of(a, data + cut, DATA_SIZE - cut);

            s3_checksum_append(&sum, &first, cut);
            s3_checksum_append(&sum, &second, DATA_SIZE - cut);
            assert_true(s3_checksum_is_equal(&sum, &whole));
        }
    }
}

static void test_lanes_agree_with_single_streams(void **)
{
    enum { BEFORE = 128, IN_LANES = 640, AFTER = 77 };

    for (unsigned count = 1; count <= S3_MD5_LANES; count++) {
        struct s3_hash hashes[S3_MD5_LANES], *each[S3_MD5_LANES];
        const uint8_t *parts[S3_MD5_LANES];

        for (unsigned i = 0; i < count; i++) {
            each[i] = &hashes[i];
            parts[i] = data + (size_t)i * 13 + BEFORE;
            s3_hash_init(each[i], S3_MD5);
            s3_hash_add(each[i], parts[i] - BEFORE, BEFORE);
        }
        s3_md5_add_lanes(each, parts, count, IN_LANES);
        for (unsigned i = 0; i < count; i++) {
            s3_hash_add(each[i], parts[i] + IN_LANES, AFTER);

            struct s3_checksum got = s3_hash_end(each[i]);
            struct s3_checksum wanted =
                s3_checksum_of(S3_MD5, parts[i] - BEFORE, BEFORE + IN_LANES + AFTER);

            assert_true(s3_checksum_is_equal(&got, &wanted));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_known_digests),
        cmocka_unit_test(test_bytes_and_runs_agree),
        cmocka_unit_test(test_parts_combine),
        cmocka_unit_test(test_lanes_agree_with_single_streams),
    };

    for (size_t i = 0; i < DATA_SIZE; i++)
        data[i] = (uint8_t)(i * i * 31 >> 3);
    return cmocka_run_group_tests_name("s3_hash", tests, NULL, NULL);
}
