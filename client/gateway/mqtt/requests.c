#include "client/gateway/mqtt/requests.h"

#include <sherd/async.h>
#include <sherd/attributes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/base/refusals.h"
#include "client/gateway/core/jobs.h"
#include "client/gateway/core/users.h"
#include "client/gateway/mqtt/receipt.h"
#include "client/gateway/tokens/tokens.h"

enum {
    PAUSE_MS = 20,
    PATIENCE_MS = 10000, /* for earlier requests of the key, and for another gateway's write */
    ATTRIBUTES_BYTES = 512,
};

struct mqtt_request {
    struct gateway_job place; /* in the lane of its key; it is first, and is never run as a job */
    struct gateway_key lane;
    char lane_name[SHERD_NS_NAME_SIZE + SHERD_KEY_MAX + 1];

    struct mqtt_requests *all;
    struct mqtt_message message;
    uint64_t began_us, deadline_ms;
    struct gateway_login login;
    uint64_t users_ticket; /* not 0: it could not sign in at once, and waits for newer users */
    uint32_t ns;           /* 0: it is not known to exist */
    struct mqtt_receipt receipt;
    struct sherd_op op;
    char attributes[ATTRIBUTES_BYTES];

    void (*resume)(struct mqtt_request *r);
    STAILQ_ENTRY(mqtt_request) link;
};

static struct sherd_refusals unheard;

static struct gateway *gateway_of(const struct mqtt_request *r)
{
    return gateway_loop_gateway(r->all->loop);
}

static void answer(struct mqtt_request *r, const struct mqtt_reply *reply)
{
    struct mqtt_requests *all = r->all;
    const struct mqtt_message *m = &r->message;
    struct gateway_labels labels = {"mqtt", mqtt_verb_names[m->verb], r->ns != 0 ? m->ns : ""};

    gateway_loop_count(all->loop, labels, reply->outcome, r->began_us);
    if (m->response_topic && all->client)
        mqtt_message_answer(m, reply, all->client);
    else if (reply->outcome != SHERD_OK && reply->outcome != SHERD_NOT_FOUND)
        sherd_refusals_add(&unheard, "an MQTT %s that gets no reply has ended with %s: %s",
                           labels.kind, sherd_outcome_name(reply->outcome),
                           reply->text ? reply->text : sherd_outcome_text(reply->outcome));
    sherd_value_fini(&r->op.result);
    mqtt_message_fini(&r->message);
    all->count--;
    free(r);
}

static void finish(struct mqtt_request *r, const struct mqtt_reply *reply)
{
    gateway_lanes_leave(&r->all->lanes, &r->place);
    answer(r, reply);
}

static void fail(struct mqtt_request *r, enum sherd_outcome outcome, const char *text)
{
    finish(r, &(struct mqtt_reply){.outcome = outcome, .text = text});
}

static void pause_until_later(struct mqtt_request *r, void (*resume)(struct mqtt_request *r))
{
    if (STAILQ_EMPTY(&r->all->paused)) r->all->resume_ms = gateway_now_ms() + PAUSE_MS;
    r->resume = resume;
    STAILQ_INSERT_TAIL(&r->all->paused, r, link);
}

/* Running */

static bool needs_receipt(const struct mqtt_message *m)
{
    return m->fields[MQTT_ID] && m->verb != MQTT_GET;
}

static void on_done(struct sherd_op *op)
{
    struct mqtt_request *r = op->context;
    struct mqtt_reply reply = {.outcome = op->outcome, .version = op->result.version};

    if (op->outcome == SHERD_TOO_BIG)
        reply.text = "the value is above 4 MiB, or above the limit of its namespace";
    if (op->outcome == SHERD_DENIED || op->outcome == SHERD_FULL)
        reply.text = gateway_write_text(gateway_loop_client(r->all->loop), op->ns, op->outcome);
    if (op->outcome == SHERD_OK && op->kind == SHERD_OP_GET) {
        reply.value = (struct sherd_bytes){op->result.data, op->result.size};
        reply.attributes = op->result.attributes;
    }
    if (needs_receipt(&r->message))
        mqtt_receipt_settle(&r->receipt, &reply);
    else
        finish(r, &reply);
}

static void submit(struct mqtt_request *r)
{
    /* Unlike DELETE, REMOVE also works in a store that is full. */
    static const enum sherd_op_kind kinds[MQTT_VERBS] = {
        [MQTT_SET] = SHERD_OP_SET, [MQTT_GET] = SHERD_OP_GET, [MQTT_DELETE] = SHERD_OP_REMOVE};
    const struct mqtt_message *m = &r->message;
    size_t size = 0;

    if (m->verb == MQTT_SET && mqtt_text(m->content_type).size != 0)
        sherd_attributes_add(r->attributes, sizeof(r->attributes), &size,
                             SHERD_ATTRIBUTE_CONTENT_TYPE, mqtt_text(m->content_type));
    r->op = (struct sherd_op){
        .kind = kinds[m->verb],
        .ns = r->ns,
        .key = mqtt_text(m->key),
        .value = {m->value,      m->value_size},
        .attributes = {r->attributes, size         },
        .ttl_ms = m->ttl_ms,
        .near_use = SHERD_NEAR_ALLOW,
        .done = on_done,
        .context = r
    };
    if (sherd_submit(gateway_loop_client(r->all->loop), &r->op) == 0) return;
    r->op.outcome = SHERD_NO_MEMORY;
    on_done(&r->op);
}

static void claim(struct mqtt_request *r) { mqtt_receipt_claim(&r->receipt); }

static void on_receipt(struct mqtt_receipt *receipt, enum mqtt_receipt_result result)
{
    struct mqtt_request *r = receipt->context;

    if (result == MQTT_RECEIPT_CLAIMED)
        submit(r);
    else if (result == MQTT_RECEIPT_BUSY && gateway_now_ms() < r->deadline_ms)
        pause_until_later(r, claim);
    else
        finish(r, &receipt->reply);
}

static void on_namespace_found(void *context, enum sherd_outcome outcome)
{
    struct mqtt_request *r = context;

    if (outcome != SHERD_OK) {
        r->ns = 0;
        fail(r, outcome, NULL);
    } else if (needs_receipt(&r->message)) {
        mqtt_receipt_init(&r->receipt, gateway_loop_client(r->all->loop), r->login.name,
                          &r->message);
        r->receipt.done = on_receipt;
        r->receipt.context = r;
        claim(r);
    } else {
        submit(r);
    }
}

/* Signing in. These return NULL, or why the request cannot sign in. */

static const char *sign_in_by_token(struct mqtt_request *r, const char *token)
{
    struct gateway *gateway = gateway_of(r);
    struct jwt_claims claims;

    if (!gateway->tokens) return "the gateway has no jwt_secret, jwks_path or oidc_issuer";

    const char *fault = gateway_tokens_verify(gateway->tokens, mqtt_text(token), &claims);

    if (fault) return fault;
    if (!gateway_users_find(gateway, claims.subject, &r->login))
        return "the token's user does not exist, or was revoked";
    return jwt_check_user(&claims, r->login.changed_ms);
}

static const char *sign_in(struct mqtt_request *r)
{
    char *const *fields = r->message.fields;

    if (!gateway_of(r)->users) return NULL;
    if (fields[MQTT_TOKEN]) return sign_in_by_token(r, fields[MQTT_TOKEN]);
    if (!fields[MQTT_USER] || !fields[MQTT_PASSWORD])
        return "the request needs the user property 'token', or 'user' and 'password'";
    if (gateway_users_try(gateway_of(r), mqtt_text(fields[MQTT_USER]),
                          mqtt_text(fields[MQTT_PASSWORD]), &r->login))
        return NULL;
    return "the name or the password is wrong";
}

static struct mqtt_reply check_access(struct mqtt_request *r)
{
    struct gateway *gateway = gateway_of(r);
    const struct mqtt_message *m = &r->message;
    enum sherd_role role = m->verb == MQTT_GET ? SHERD_ROLE_READER : SHERD_ROLE_WRITER;
    const char *fault = sign_in(r);

    if (fault == jwt_unknown_key && !gateway_tokens_are_current(gateway->tokens))
        return (struct mqtt_reply){.outcome = SHERD_NO_CLUSTER, .text = GATEWAY_KEYS_UNAVAILABLE};
    if (fault && !gateway_users_are_current(gateway->users))
        return (struct mqtt_reply){.outcome = SHERD_NO_CLUSTER, .text = GATEWAY_USERS_UNAVAILABLE};
    if (fault)
        gateway_users_note_refusal(gateway, fault);
    else if (gateway_users_check(gateway, &r->login, role, m->ns, mqtt_text(m->key)) !=
             GATEWAY_ALLOWED)
        fault = "the user lacks the role for this namespace or key";
    return (struct mqtt_reply){.outcome = fault ? SHERD_DENIED : SHERD_OK, .text = fault};
}

/* Order */

/* A client may know a new user, password or signing key before the gateway does. */
static bool is_catching_up(const struct mqtt_request *r)
{
    struct gateway *gateway = gateway_of(r);

    return r->users_ticket != 0 &&
           (!gateway_users_is_refreshed(gateway, r->users_ticket) ||
            (gateway->tokens && gateway_tokens_is_refreshing(gateway->tokens)));
}

static void start(struct mqtt_request *r)
{
    if (gateway_now_ms() >= r->deadline_ms) {
        fail(r, SHERD_TIMEOUT, NULL);
        return;
    }
    if (is_catching_up(r)) {
        pause_until_later(r, start);
        return;
    }

    struct mqtt_reply refusal = check_access(r);

    if (refusal.outcome != SHERD_OK)
        finish(r, &refusal);
    else if (sherd_ns_find_submit(gateway_loop_client(r->all->loop), r->message.ns, &r->ns,
                                  on_namespace_found, r) < 0)
        fail(r, SHERD_NO_MEMORY, NULL);
}

static bool join_lane(struct mqtt_request *r)
{
    (void)snprintf(r->lane_name, sizeof(r->lane_name), "%s/%s", r->message.ns, r->message.key);
    r->lane.key = mqtt_text(r->lane_name);
    r->place.keys = &r->lane;
    r->place.key_count = 1;
    return gateway_lanes_join(&r->all->lanes, &r->place);
}

void mqtt_requests_add(struct mqtt_requests *all, const struct mosquitto_message *raw,
                       const mosquitto_property *properties)
{
    struct mqtt_request *r = calloc(1, sizeof(*r));

    if (!r) {
        sherd_refusals_add(&unheard, "an MQTT request is dropped: there is no memory");
        return;
    }
    all->count++;
    r->all = all;
    r->began_us = gateway_loop_stamp_us(all->loop);
    r->deadline_ms = gateway_now_ms() + PATIENCE_MS;

    struct mqtt_reply reply = mqtt_message_init(&r->message, raw, properties);

    if (reply.outcome == SHERD_OK && !join_lane(r)) reply.outcome = SHERD_NO_MEMORY;
    if (reply.outcome != SHERD_OK)
        answer(r, &reply);
    else if (sign_in(r) != NULL)
        r->users_ticket = gateway_users_refresh(gateway_of(r));
}

static void resume_paused(struct mqtt_requests *all)
{
    struct mqtt_request *r = STAILQ_FIRST(&all->paused), *next;

    STAILQ_INIT(&all->paused);
    for (; r; r = next) {
        next = STAILQ_NEXT(r, link);
        r->resume(r);
    }
}

int mqtt_requests_turn(struct mqtt_requests *all)
{
    struct gateway_job *place;

    if (!STAILQ_EMPTY(&all->paused) && gateway_now_ms() >= all->resume_ms) resume_paused(all);
    while ((place = STAILQ_FIRST(&all->lanes.ready)) != NULL) {
        STAILQ_REMOVE_HEAD(&all->lanes.ready, link);
        start((struct mqtt_request *)place);
    }
    return STAILQ_EMPTY(&all->paused) ? -1 : PAUSE_MS;
}

void mqtt_requests_init(struct mqtt_requests *all, struct gateway_loop *loop)
{
    *all = (struct mqtt_requests){.loop = loop};
    gateway_lanes_init(&all->lanes);
    STAILQ_INIT(&all->paused);
}

void mqtt_requests_fini(struct mqtt_requests *all) { gateway_lanes_fini(&all->lanes); }
