/* The parser of Redis requests gives the same result however the bytes are cut into pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/gateway/redis/parser.h"

struct example {
    const char *input;
    const char *result; /* the arguments, each followed by a bar; or a part of the error */
};

/* Each piece is parsed at a new address, and has no byte to spare for a read beyond its end. */
static void check_in_pieces(struct example example, size_t step, enum redis_parse_result expected)
{
    struct redis_parser parser = {0};
    struct redis_parsed parsed = {0};
    struct gateway_buffer joined = {0};
    enum redis_parse_result result = REDIS_PARSE_MORE;
    size_t total = strlen(example.input);

    for (size_t size = 0; result == REDIS_PARSE_MORE && size < total;) {
        size = size + step < total ? size + step : total;

        char *copy = malloc(size);
        assert_non_null(copy);
        memcpy(copy, example.input, size);
        result = redis_parse(&parser, (struct sherd_bytes){copy, size}, &parsed);
        for (size_t i = 0; result == REDIS_PARSE_DONE && i < parsed.count; i++) {
            gateway_buffer_add(&joined, parsed.args[i].data, parsed.args[i].size);
            gateway_buffer_add_text(&joined, "|");
        }
        free(copy);
    }
    gateway_buffer_add(&joined, "", 1);
    assert_int_equal(result, expected);
    if (expected == REDIS_PARSE_DONE) {
        assert_string_equal(joined.data, example.result);
        assert_int_equal(parsed.size, total);
    } else if (!strstr(parsed.error, example.result)) {
        fail_msg("'%s' gives '%s'", example.input, parsed.error);
    }
    gateway_buffer_fini(&joined);
    redis_parsed_fini(&parsed);
}

static void check_all(const struct example *examples, enum redis_parse_result expected)
{
    for (; examples->input; examples++)
        for (size_t step = 1; step <= strlen(examples->input); step++)
            check_in_pieces(*examples, step, expected);
}

static void valid_requests(void **state)
{
    static const struct example examples[] = {
        {"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", "GET|k|"},
        {"*2\r\n$0\r\n\r\n$4\r\n\r\n\r\n\r\n", "|\r\n\r\n|"},
        {"*0\r\n", ""},
        {"*-1\r\n", ""},
        {"\r\n", ""},
        {"PING\n", "PING|"},
        {"  set\tk   v \r\n", "set|k|v|"},
        {"a \"b c\" '' x\"y z\"\r\n", "a|b c||xy z|"},
        {"\"\\x41\\n\\\"\\xg\"\r\n", "A\n\"xg|"},
        {"'a\\'b\\n' c\\n\r\n", "a'b\\n|c\\n|"},
        {0},
    };

    (void)state;
    check_all(examples, REDIS_PARSE_DONE);
}

static void invalid_requests(void **state)
{
    static const struct example examples[] = {
        {"*x\r\n", "invalid multibulk length"},
        {"*\r\n", "invalid multibulk length"},
        {"*1\rx", "invalid multibulk length"},
        {"*1111111111111111111111111111111111111111", "invalid multibulk length"},
        {"*1048577\r\n", "the limit is 1048576 arguments"},
        {"*1\r\n:1\r\n", "expected '$', got ':'"},
        {"*1\r\n$-1\r\n", "invalid bulk length"},
        {"*1\r\n$01\r\n", "invalid bulk length"},
        {"*1\r\n$67108864\r\n", "64 MiB"},
        {"*1\r\n$9223372036854775807\r\n", "64 MiB"},
        {"*1\r\n$1\r\nab\r\n", "does not end where its length says"},
        {"get \"k\r\n", "unbalanced quotes"},
        {"get 'k'x\r\n", "unbalanced quotes"},
        {"get \"k\\\n", "unbalanced quotes"},
        {0},
    };

    (void)state;
    check_all(examples, REDIS_PARSE_ERROR);
}

static void only_the_first_request_is_taken(void **state)
{
    static const char input[] = "*1\r\n$1\r\na\r\nb c\r\n*1";
    struct redis_parser parser = {0};
    struct redis_parsed parsed = {0};
    struct sherd_bytes rest = {input, strlen(input)};

    (void)state;
    for (size_t count = 1; count <= 2; count++) {
        assert_int_equal(redis_parse(&parser, rest, &parsed), REDIS_PARSE_DONE);
        assert_int_equal(parsed.count, count);
        rest = (struct sherd_bytes){(const char *)rest.data + parsed.size, rest.size - parsed.size};
    }
    assert_int_equal(rest.size, 2);
    assert_int_equal(redis_parse(&parser, rest, &parsed), REDIS_PARSE_MORE);
    redis_parsed_fini(&parsed);
}

static void an_inline_request_has_a_limit(void **state)
{
    static char line[REDIS_INLINE_BYTES_MAX + 2];

    (void)state;
    memset(line, ' ', REDIS_INLINE_BYTES_MAX);
    line[REDIS_INLINE_BYTES_MAX] = '\n';
    check_in_pieces((struct example){line, "64 KiB"}, 1000, REDIS_PARSE_ERROR);
    check_in_pieces((struct example){line + 1, ""}, 1000, REDIS_PARSE_DONE);
}

/* A parser that began anew for each byte would run into the test's timeout. */
static void many_arguments_byte_by_byte_take_linear_time(void **state)
{
    enum { COUNT = 200000 };
    struct redis_parser parser = {0};
    struct redis_parsed parsed = {0};
    struct gateway_buffer input = {0};

    (void)state;
    gateway_buffer_printf(&input, "*%d\r\n", COUNT);
    for (size_t i = 0; i < COUNT; i++)
        gateway_buffer_add_text(&input, "$0\r\n\r\n");
    for (size_t size = 1; size <= input.size; size++)
        assert_int_equal(redis_parse(&parser, (struct sherd_bytes){input.data, size}, &parsed),
                         size < input.size ? REDIS_PARSE_MORE : REDIS_PARSE_DONE);
    assert_int_equal(parsed.count, COUNT);
    gateway_buffer_fini(&input);
    redis_parsed_fini(&parsed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(valid_requests),
        cmocka_unit_test(invalid_requests),
        cmocka_unit_test(only_the_first_request_is_taken),
        cmocka_unit_test(an_inline_request_has_a_limit),
        cmocka_unit_test(many_arguments_byte_by_byte_take_linear_time),
    };

    return cmocka_run_group_tests_name("redis_parser", tests, NULL, NULL);
}
