#include "client/gateway/http/plan.h"

#include <math.h>
#include <sherd/attributes.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/core/jobs.h"
#include "client/gateway/web/syntax.h"

struct http_step *http_plan_add(struct http_plan *plan, enum http_step_kind kind)
{
    if (plan->count == plan->capacity) {
        size_t capacity = plan->capacity * 2 + 1;
        struct http_step *steps = reallocarray(plan->steps, capacity, sizeof(*steps));

        if (!steps) return NULL;
        plan->steps = steps;
        plan->capacity = capacity;
    }
    plan->steps[plan->count] = (struct http_step){.kind = kind};
    return &plan->steps[plan->count++];
}

static bool fail(struct http_problem *problem, enum sherd_outcome outcome)
{
    return http_problem_set(problem, outcome, "%s", gateway_outcome_text(outcome));
}

static bool parse_check(struct http_step *step, const json_t *json, struct http_problem *problem)
{
    const json_t *exists = http_json_get(json, "exists"), *version = http_json_get(json, "version");

    step->has_version = version != NULL;
    step->must_exist = version || json_is_true(exists);
    if (!version && json_is_boolean(exists)) return true;
    if (!exists && json_is_string(version) &&
        sherd_version_parse(json_string_value(version), &step->version) == 0)
        return true;
    return http_problem_set(problem, SHERD_BAD_ARGUMENT,
                            "a condition needs either 'exists', true or false, or a 'version'");
}

static bool parse_content_type(struct http_step *step, const json_t *type,
                               struct http_problem *problem)
{
    struct sherd_bytes text = {json_string_value(type), json_string_length(type)};
    struct gateway_buffer *out = &step->attributes;

    if (!gateway_buffer_reserve(out, sizeof(SHERD_ATTRIBUTE_CONTENT_TYPE) + text.size + 3))
        return fail(problem, SHERD_NO_MEMORY);
    if (http_is_header_value(text) && sherd_attributes_add(out->data, out->capacity, &out->size,
                                                           SHERD_ATTRIBUTE_CONTENT_TYPE, text) == 0)
        return true;
    return http_problem_set(problem, SHERD_BAD_ARGUMENT,
                            "'content_type' must be one line of text, below %d bytes",
                            SHERD_ATTRIBUTES_MAX);
}

static bool parse_put(struct http_step *step, const json_t *json, struct http_problem *problem)
{
    const json_t *ttl = http_json_get(json, "ttl"), *type = http_json_get(json, "content_type");
    double seconds = json_number_value(ttl);

    if (ttl && (!json_is_number(ttl) || seconds < 0 || seconds > HTTP_TTL_MAX))
        return http_problem_set(problem, SHERD_BAD_ARGUMENT,
                                "'ttl' must be a number of seconds from 0 to %u", HTTP_TTL_MAX);
    step->ttl_ms = (uint64_t)ceil(seconds * 1000);
    if (!http_json_get_bytes(json, "value", &step->value, problem)) return false;
    if (step->value.size > SHERD_VALUE_MAX)
        return http_problem_set(problem, SHERD_TOO_BIG,
                                "the limit for a value in JSON is %u MiB; use PUT for larger ones",
                                SHERD_VALUE_MAX >> 20);
    return !type || parse_content_type(step, type, problem);
}

bool http_plan_parse_step(struct http_plan *plan, enum http_step_kind kind, json_t *json,
                          struct http_problem *problem)
{
    static const char *const members[] = {
        [HTTP_STEP_CHECK] = "key key_base64 exists version",
        [HTTP_STEP_GET] = "key key_base64",
        [HTTP_STEP_PUT] = "key key_base64 value value_base64 ttl content_type",
        [HTTP_STEP_DELETE] = "key key_base64",
    };
    struct http_step *step = http_plan_add(plan, kind);

    if (!step) return fail(problem, SHERD_NO_MEMORY);
    if (json_is_string(json))
        gateway_buffer_add(&step->key, json_string_value(json), json_string_length(json));
    else if (!http_json_has_only(json, members[kind], problem) ||
             !http_json_get_bytes(json, "key", &step->key, problem))
        return false;
    if (!http_is_key(http_view(&step->key))) return fail(problem, SHERD_BAD_ARGUMENT);
    if (kind == HTTP_STEP_CHECK) return parse_check(step, json, problem);
    return kind != HTTP_STEP_PUT || parse_put(step, json, problem);
}

bool http_plan_parse_list(struct http_plan *plan, enum http_step_kind kind, const json_t *body,
                          const char *name, struct http_problem *problem)
{
    const json_t *list = http_json_get(body, name);

    if (list && !json_is_array(list))
        return http_problem_set(problem, SHERD_BAD_ARGUMENT, "'%s' must be an array", name);
    if (plan->count + json_array_size(list) > GATEWAY_REQUEST_KEYS_MAX)
        return http_problem_set(problem, SHERD_TOO_BIG, "the limit for one request is %d keys",
                                GATEWAY_REQUEST_KEYS_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct http_problem inner;

        if (!http_plan_parse_step(plan, kind, json_array_get(list, i), &inner))
            return http_problem_set(problem, inner.outcome, "%s[%zu]: %s", name, i, inner.text);
    }
    return true;
}

void http_step_fini(struct http_step *step)
{
    gateway_buffer_fini(&step->key);
    gateway_buffer_fini(&step->value);
    gateway_buffer_fini(&step->attributes);
}

void http_plan_fini(struct http_plan *plan)
{
    for (size_t i = 0; i < plan->count; i++)
        http_step_fini(&plan->steps[i]);
    free(plan->steps);
    *plan = (struct http_plan){0};
}
