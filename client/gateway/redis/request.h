/* request.h - runs a statement as a job, and turns the job's outcome into the reply. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_REQUEST_H
#define SHERD_CLIENT_GATEWAY_REDIS_REQUEST_H

#include "client/gateway/core/connection.h"
#include "client/gateway/redis/statement.h"

/* The name of a key that a script has asked for. */
struct redis_name {
    SLIST_ENTRY(redis_name) link;
    char bytes[];
};

struct redis_request {
    struct gateway_job job; /* it begins with the statement's keys */
    struct gateway_reply *reply;
    struct redis_statement *statement;
    struct redis_client *client;
    bool is_resp3; /* as the client was when it sent this */

    /* Optional: replaces the statement's command, and is told before the reply ends. */
    void (*run)(struct redis_call *call);
    void (*finish)(struct redis_request *request, enum sherd_outcome outcome);

    /* What the present run has asked for (nested.h). */
    const char *abandoned;
    struct gateway_buffer wanted; /* of struct gateway_key */

    uint64_t script_us; /* the processor time that scripts have used in the present run */

    /* For request.c and nested.c. */
    struct gateway_buffer keys; /* of the job, once it has more than the statement's */
    SLIST_HEAD(, redis_name) names;
    size_t found; /* where the next search among the keys begins */
    unsigned restarts;
};

/* As gateway_reply_new() and gateway_reply_end(), and they count the request. `command` is NULL if
 * it is unknown. With the outcome SHERD_OK, an error reply counts as DENIED or BAD_ARGUMENT. */
struct gateway_reply *redis_reply_new(struct gateway_connection *connection,
                                      const struct redis_command *command, size_t request_size);
void redis_reply_end(struct gateway_reply *reply, enum sherd_outcome outcome);

/* Takes the connection's next place among the replies. NULL: there is no memory, and the connection
 * will be closed. */
struct redis_request *redis_request_new(struct gateway_connection *connection,
                                        struct redis_client *client,
                                        const struct redis_command *command,
                                        const struct redis_plan *plan);

/* Gives more keys to the job, before it is submitted. Their names are borrowed until it ends. */
void redis_request_add_keys(struct redis_request *request, const struct gateway_key *keys,
                            size_t count);

/* The request frees itself. */
void redis_request_submit(struct redis_request *request);

static inline bool redis_request_is_abandoned(const struct redis_request *request)
{
    return request->abandoned || request->wanted.size != 0;
}

#endif
