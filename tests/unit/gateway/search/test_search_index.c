/* The file of a search index, and the queries on it, without a cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/base/utf8.h"
#include "client/gateway/search/folder.h"
#include "client/gateway/search/index.h"
#include "client/gateway/search/query.h"
#include "client/gateway/search/text.h"

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static const struct search_settings whole = {.shares = 1};
static const struct sherd_version version = {.clock = 7, .client = 8, .epoch = 9};
static struct search_folder folder;
static struct search_index *writer;
static struct search_result result;
static char path[PATH_MAX];

static struct sherd_bytes bytes_of(const char *text)
{
    return (struct sherd_bytes){text, strlen(text)};
}

static int set_up(void **state)
{
    (void)state;
    assert_int_equal(search_folder_open(&folder, NULL), 0);
    search_folder_path_of(&folder, "notes", path);
    return search_index_open(path, &whole, &writer);
}

static int tear_down(void **state)
{
    (void)state;
    search_result_fini(&result);
    search_index_close(writer);
    search_folder_close(&folder);
    return access(path, F_OK) == 0;
}

static void put(const char *key, const char *value)
{
    search_index_put(writer, bytes_of(key), &version, bytes_of(value));
}

static void ask(struct search_query query)
{
    assert_int_equal(search_index_commit(writer), SQLITE_OK);
    search_result_fini(&result);
    if (query.limit == 0) query.limit = SEARCH_HITS_MAX;
    if (query.timeout_ms == 0) query.timeout_ms = 60000;
    assert_true(search_query_file(path, &query, &result));
}

/* Returns the last letter of each key that is found, the best first. */
static const char *find_under(const char *prefix, const char *text)
{
    static char letters[SEARCH_HITS_MAX + 1];

    ask((struct search_query){.text = bytes_of(text), .prefix = bytes_of(prefix)});
    assert_string_equal(result.message, "");
    for (size_t i = 0; i < result.count; i++)
        letters[i] = ((const char *)result.hits[i].key.data)[result.hits[i].key.size - 1];
    letters[result.count] = '\0';
    return letters;
}

static const char *find(const char *text) { return find_under("", text); }

static void queries(void **state)
{
    static const char *const cases[][2] = {
        {"red apple",                 "a"  },
        {"RED AND app*",              "ba" },
        {"\"red apple\"",             "a"  },
        {"\"apple red\"",             ""   },
        {"\"red app\"*",              "ba" },
        {"APPL* NOT green",           "ba" },
        {"zebr*",                     ""   },
        {"item*",                     "gh" },
        {"applic*",                   "b"  },
        {"apple NOT red",             "c"  },
        {"apple AND NOT red",         "c"  },
        {"app* NOT green apple",      "a"  },
        {"(red OR green) apple",      "ca" },
        {"red OR green",              "cba"},
        {"red - apple \u2014\r\n",    "a"  },
        {"cafe",                      "d"  },
        {"CAFE\u0301 cr\u00e8*",      "d"  },
        {"ann@example.org",           "e"  },
        {"19.90",                     "e"  },
        {"mail",                      ""   },
        {"true",                      ""   },
        {"text:red",                  ""   },
        {"NEAR(red apple)",           ""   },
        {"red and apple",             ""   },
        {"((((((((red apple))))))))", "a"  },
    };

    (void)state;
    put("a", "red apple");
    put("b", "red application");
    put("c", "green\napple");
    put("d", "{\"name\": \"Caf\\u00e9 \\\"Cr\u00e8me\\\"\"}");
    put("e", "{\"mail\" : [\"ann@example.org\", 19.90, true]}");
    put("g", "item1 item2 item3 item4 item5 item6 item7 item8");
    put("h", "item9");
    put("f", "red apple \xff");
    for (size_t i = 0; i < COUNT(cases); i++)
        if (strcmp(find(cases[i][0]), cases[i][1]) != 0)
            fail_msg("%s finds '%s'", cases[i][0], find(cases[i][0]));
}

static void malformed_queries(void **state)
{
    static char many[SEARCH_QUERY_BYTES_MAX + 2];
    static const char *const cases[][2] = {
        {"",                    "is empty"                         },
        {" -- ",                "no letter or digit"               },
        {"\"red",               "closing quotation mark"           },
        {"(red",                "not closed"                       },
        {"red)",                "no opening one"                   },
        {"red ()",              "no word in it"                    },
        {"red AND",             "AND needs a word or phrase after" },
        {"(red OR) a",          "OR needs a word or phrase after"  },
        {"NOT red",             "NOT needs a word or phrase before"},
        {"a OR NOT b",          "NOT cannot follow OR"             },
        {"*",                   "must follow the beginning"        },
        {"*ple",                "only at the end"                  },
        {"(((((((((a)))))))))", "more than 8 deep"                 },
        {"a\xff",               "UTF-8"                            },
        {many + 2,              "more than 32 words"               },
        {many,                  "longer than 1024 bytes"           },
    };

    (void)state;
    for (size_t i = 0; i <= SEARCH_QUERY_BYTES_MAX; i++)
        many[i] = i % 2 ? ' ' : 'a';
    for (size_t i = 0; i < COUNT(cases); i++) {
        ask((struct search_query){.text = bytes_of(cases[i][0])});
        if (result.status != SEARCH_BAD_QUERY || !strstr(result.message, cases[i][1]))
            fail_msg("%s says '%s'", cases[i][0], result.message);
    }
    ask((struct search_query){.text = bytes_of("a"), .after = "1-1-1-1-0-10"});
    assert_int_equal(result.status, SEARCH_BAD_POSITION);
}

static void ranks_and_prefixes(void **state)
{
    (void)state;
    put("ann/a", "plum plum plum");
    put("ann/b", "plum pie tin");
    put("ann/c", "plum among a great many other words");
    assert_string_equal(find("plum"), "abc");

    double score = result.hits[0].score;
    put("bob/d", "quince pie tin");
    put("ann", "plum");
    assert_string_equal(find_under("ann/", "plum OR quince"), "abc");
    assert_true(result.hits[0].score == score);
    assert_int_equal(find("plum OR quince")[0], 'd');
    assert_int_equal(result.hits[0].version.client, version.client);
}

static void snippets(void **state)
{
    struct gateway_buffer text = {0};

    (void)state;
    for (int i = 0; i < 400; i++)
        gateway_buffer_add_text(&text, i == 200 ? " <b>R\u00e9d\tapple</b> " : "\u00e9\u20ac");
    search_index_put(writer, bytes_of("a"), &version, (struct sherd_bytes){text.data, text.size});
    gateway_buffer_fini(&text);
    assert_string_equal(find("\"red apple\" apple"), "a");

    const struct search_hit *hit = result.hits;
    assert_true(sherd_is_utf8(bytes_of(hit->snippet)));
    assert_ptr_equal(strstr(hit->snippet, "\u2026<b>R\u00e9d apple</b> "), hit->snippet);
    assert_int_equal(hit->mark_count, 1);
    assert_int_equal(hit->marks[0].start, strlen("\u2026<b>"));
    assert_int_equal(hit->marks[0].end - hit->marks[0].start, strlen("R\u00e9d apple"));
}

static void changes_and_resync(void **state)
{
    (void)state;
    put("a", "old");
    put("b", "old");
    put("c", "old");
    put("d", "old");
    assert_string_equal(find("old"), "dcba");
    put("a", "brief");
    put("a", "new");
    search_index_delete(writer, bytes_of("b"));
    assert_string_equal(find("old OR brief"), "dc");

    search_index_close(writer);
    assert_int_equal(search_index_open(path, &whole, &writer), SQLITE_OK);
    search_index_begin_resync(writer);
    assert_true(search_index_has(writer, bytes_of("c"), version));
    assert_false(search_index_has(writer, bytes_of("a"), (struct sherd_version){.clock = 1}));
    put("a", "newer");
    search_index_end_resync(writer);
    assert_string_equal(find("old OR new"), "c");
    assert_int_equal(search_index_keys(writer), 2);

    search_index_close(writer);
    assert_true(search_index_is_damaged(
        search_index_open(path, &(struct search_settings){.shares = 2}, &writer)));
}

/* Between the pages, the last key that was found is overwritten. */
static void pages_cross_windows(void **state)
{
    enum { KEYS = SEARCH_WINDOW + 500 };
    static bool is_found[KEYS];
    char key[16], after[SEARCH_POSITION_SIZE] = "";
    size_t found = 0;

    (void)state;
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "%d", i);
        put(key, i % 3 ? "fig" : "fig jam");
    }
    ask((struct search_query){.text = bytes_of("fig"), .timeout_ms = 1});
    assert_int_equal(result.status, SEARCH_TIMEOUT);
    do {
        ask((struct search_query){.text = bytes_of("fig OR jam"), .after = after});
        assert_true(found > 0 || result.is_windowed);
        for (const struct search_hit *hit = result.hits; hit < result.hits + result.count; hit++) {
            snprintf(key, sizeof(key), "%.*s", (int)hit->key.size, (const char *)hit->key.data);
            assert_false(is_found[strtol(key, NULL, 10)]);
            is_found[strtol(key, NULL, 10)] = true;
            memcpy(after, hit->position, sizeof(after));
            found++;
        }
        put(key, "jam jam jam");
    } while (result.has_more);
    assert_int_equal(found, KEYS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(queries, set_up, tear_down),
        cmocka_unit_test_setup_teardown(malformed_queries, set_up, tear_down),
        cmocka_unit_test_setup_teardown(ranks_and_prefixes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(snippets, set_up, tear_down),
        cmocka_unit_test_setup_teardown(changes_and_resync, set_up, tear_down),
        cmocka_unit_test_setup_teardown(pages_cross_windows, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
