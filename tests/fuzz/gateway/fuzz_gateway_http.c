/* fuzz_gateway_http - the HTTP gateway's own parsers. Each input is given to all of them: as a
 * target, a Range, a list of ETags, a Host, base64, a stored value, and a JSON body. */
#include "client/gateway/http/plan.h"
#include "client/gateway/web/syntax.h"
#include "tests/fuzz/fuzz.h"

static void check_target(struct sherd_bytes query)
{
    struct sherd_bytes path = http_split(&query, '?'), ns, key, value;
    struct gateway_buffer decoded = {0};

    if (http_path_matches("/v1/namespaces/{ns}/keys/{key}", path, &ns, &key)) {
        SHERD_ASSERT(ns.size + key.size + strlen("/v1/namespaces//keys/") == path.size);
        http_percent_decode(key, false, &decoded);
    }
    SHERD_ASSERT(http_path_matches("/cache", path, &ns, &key) == http_text_is(path, "/cache"));
    if (http_query_find(query, "key", &value)) {
        SHERD_ASSERT(!http_query_has_only(query, "ttl limit"));
        http_percent_decode(value, true, &decoded);
    }
    SHERD_ASSERT(decoded.size <= path.size + query.size);
    gateway_buffer_fini(&decoded);
}

static void check_header(const char *text)
{
    static const uint64_t sizes[] = {0, 1, 100, SHERD_LARGE_MAX};
    enum http_match strong = http_match_tags(text, "1-2-3", false);
    enum http_match weak = http_match_tags(text, "1-2-3", true);

    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        uint64_t first = 0, length = 0;

        if (http_parse_range(text, sizes[i], &first, &length) == HTTP_RANGE_PART)
            SHERD_ASSERT(first < sizes[i] && length != 0 && length <= sizes[i] - first);
    }
    SHERD_ASSERT(strong == weak || (strong == HTTP_MATCH_NO && weak == HTTP_MATCH_YES));
    SHERD_ASSERT(weak != HTTP_MATCH_YES || strstr(text, "\"1-2-3\"") || strcmp(text, "*") == 0);
    SHERD_ASSERT(http_match_tags(text, NULL, true) != HTTP_MATCH_YES);
    if (http_host_is_loopback(text))
        SHERD_ASSERT(strncmp(text, "127.", 4) == 0 || strncmp(text, "[::1]", 5) == 0 ||
                     strcspn(text, ":") == strlen("localhost"));
    if (strpbrk(text, "\r\n"))
        SHERD_ASSERT(!http_is_header_name(http_text(text)) &&
                     !http_is_header_value(http_text(text)));
}

/* Any bytes come back unchanged from JSON, and from a cursor. */
static void check_round_trips(struct sherd_bytes bytes)
{
    struct gateway_buffer member = {0}, cursor = {0}, key = {0};
    struct http_problem problem;
    json_t *object = json_object();

    SHERD_ASSERT(http_json_set_bytes(object, "value", bytes));

    char *text = json_dumps(object, 0);
    json_t *again = http_json_load(http_text(text), &problem);
    SHERD_ASSERT(again && http_json_get_bytes(again, "value", &member, &problem));
    fuzz_same(http_view(&member), bytes);
    http_base64_encode(bytes, true, &cursor);
    SHERD_ASSERT(http_base64_decode(http_view(&cursor), true, &key));
    fuzz_same(http_view(&key), bytes);
    http_base64_decode(bytes, false, &key);
    free(text);
    json_decref(object);
    json_decref(again);
    gateway_buffer_fini(&member);
    gateway_buffer_fini(&cursor);
    gateway_buffer_fini(&key);
}

static void check_body(struct sherd_bytes text)
{
    static const char *const lists[] = {"conditions", "get", "put", "delete"};
    struct http_problem problem;
    json_t *body = http_json_load(text, &problem);

    for (enum http_step_kind kind = 0; body && kind <= HTTP_STEP_DELETE; kind++) {
        struct http_plan plan = {0};

        if (!http_plan_parse_list(&plan, kind, body, lists[kind], &problem))
            SHERD_ASSERT(http_is_header_value(http_text(problem.text)));
        else
            for (size_t i = 0; i < plan.count; i++)
                SHERD_ASSERT(http_is_key(http_view(&plan.steps[i].key)));
        http_plan_fini(&plan);
    }
    json_decref(body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sherd_bytes input = {data, size};
    char *text = fuzz_text(input);

    check_target(input);
    check_header(text);
    check_round_trips(input);
    check_body(input);
    free(text);
    return 0;
}
