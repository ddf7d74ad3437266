/* Integers and patterns in the arguments of Redis commands, and the codes of errors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/gateway/redis/command.h"

static struct sherd_bytes bytes_of(const char *text)
{
    return (struct sherd_bytes){text, strlen(text)};
}

static void integers(void **state)
{
    static const char *const invalid[] = {"",
                                          "-",
                                          "-0",
                                          "01",
                                          "+1",
                                          " 1",
                                          "1.0",
                                          "9223372036854775808",
                                          "-9223372036854775809",
                                          "18446744073709551617"};
    static const struct {
        const char *text;
        int64_t number;
    } valid[] = {
        {"0",                    0        },
        {"-12",                  -12      },
        {"9223372036854775807",  INT64_MAX},
        {"-9223372036854775808", INT64_MIN}
    };
    int64_t number = 0;

    (void)state;
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++)
        assert_false(redis_parse_integer(bytes_of(invalid[i]), &number));
    for (size_t i = 0; i < sizeof(valid) / sizeof(valid[0]); i++) {
        assert_true(redis_parse_integer(bytes_of(valid[i].text), &number));
        assert_int_equal(number, valid[i].number);
    }
}

static void patterns(void **state)
{
    static const struct {
        const char *pattern, *text;
        bool matches;
    } cases[] = {
        {"*",                                          "",                   true },
        {"",                                           "a",                  false},
        {"h?llo",                                      "hello",              true },
        {"h?llo",                                      "hllo",               false},
        {"a*b*c",                                      "abxbcc",             true },
        {"a*b",                                        "abx",                false},
        {"[a-c]",                                      "b",                  true },
        {"[c-a]",                                      "b",                  true },
        {"[^a]x",                                      "ax",                 false},
        {"[\\]]",                                      "]",                  true },
        {"[ab",                                        "b",                  true },
        {"\\*",                                        "a",                  false},
        {"\\*",                                        "*",                  true },
        {"a\\",                                        "a\\",                true },
        /* A matcher that backtracks into every star would not finish this one. */
        {"*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*b",
         "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        if (redis_matches(bytes_of(cases[i].pattern), bytes_of(cases[i].text),
                          &(size_t){REDIS_MATCH_STEPS}) != cases[i].matches)
            fail_msg("'%s' on '%s'", cases[i].pattern, cases[i].text);
}

static void a_match_stops_when_its_steps_are_spent(void **)
{
    size_t steps = 100;

    assert_false(redis_matches(bytes_of("*[a][a][a][a]b"), bytes_of("aaaaaaaaaaaaaaab"), &steps));
    assert_int_equal(steps, 0);
}

static void failures_have_no_code_that_makes_clients_retry(void **state)
{
    (void)state;
    for (enum sherd_outcome outcome = SHERD_OK + 1; outcome < SHERD_OUTCOME_COUNT; outcome++) {
        const char *code = outcome == SHERD_UNCERTAIN ? "-UNCERTAIN " : "-ERR ";
        struct gateway_buffer bytes = {0};

        redis_write_failure(&(struct redis_writer){.bytes = &bytes}, outcome);
        assert_memory_equal(bytes.data, code, strlen(code));
        gateway_buffer_fini(&bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(integers),
        cmocka_unit_test(patterns),
        cmocka_unit_test(a_match_stops_when_its_steps_are_spent),
        cmocka_unit_test(failures_have_no_code_that_makes_clients_retry),
    };

    return cmocka_run_group_tests_name("redis_text", tests, NULL, NULL);
}
