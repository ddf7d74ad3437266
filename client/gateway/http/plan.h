/* plan.h - the conditions, reads and writes of a JSON request or an open transaction.
 *
 * A plan owns its bytes, so it can outlive a request and move between threads. All zero is an empty
 * plan. operations.c runs a plan as one job. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_PLAN_H
#define SHERD_CLIENT_GATEWAY_HTTP_PLAN_H

#include "client/gateway/http/json.h"

#define HTTP_TTL_MAX UINT32_MAX /* in seconds */

/* In the order in which they are carried out. */
enum http_step_kind { HTTP_STEP_CHECK, HTTP_STEP_GET, HTTP_STEP_PUT, HTTP_STEP_DELETE };

struct http_step {
    enum http_step_kind kind;
    struct gateway_buffer key;
    struct gateway_buffer value, attributes; /* PUT */
    uint64_t ttl_ms;                         /* PUT; 0: as the namespace says */
    bool must_exist, has_version;            /* CHECK */
    struct sherd_version version;
};

struct http_plan {
    struct http_step *steps;
    size_t count, capacity;
};

/* Appends an empty step, or returns NULL if there is no memory. Earlier steps may move. */
struct http_step *http_plan_add(struct http_plan *plan, enum http_step_kind kind);

/* Appends the step that an object describes. A string stands for an object with only that key. */
bool http_plan_parse_step(struct http_plan *plan, enum http_step_kind kind, json_t *json,
                          struct http_problem *problem);

/* Appends a step for each element of the array `name` in `body`, if there is one. */
bool http_plan_parse_list(struct http_plan *plan, enum http_step_kind kind, const json_t *body,
                          const char *name, struct http_problem *problem);

void http_step_fini(struct http_step *step);
void http_plan_fini(struct http_plan *plan);

#endif
