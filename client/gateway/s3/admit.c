/* Admits a request. Nothing about it is answered, or looked up, before its signature holds. */
#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/base/clock.h"
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/server.h"

enum { FIELDS_MAX = 512 };

struct head {
    struct s3_message message;
    struct s3_signature signature;
    struct s3_field fields[FIELDS_MAX];
};

static bool add_field(void *context, const char *name, const char *value)
{
    struct head *head = context;

    head->fields[head->message.field_count++] = (struct s3_field){name, value};
    return head->message.field_count < FIELDS_MAX;
}

static bool has_newer_users(struct web_request *web)
{
    struct s3_exchange *e = (struct s3_exchange *)web;

    return gateway_users_is_refreshed(e->request.gateway, e->users_ticket);
}

static void admit_again(struct web_request *web) { s3_admit((struct s3_request *)web); }

static bool refuse(struct s3_request *r, const struct s3_refusal *refusal)
{
    gateway_users_note_refusal(r->gateway, refusal->code);
    return s3_fail_refusal(r, refusal);
}

/* A client may know a new key before the gateway does, so an unknown one waits once. */
static bool authenticate(struct s3_request *r, struct head *head)
{
    struct s3_exchange *e = s3_exchange_of(r);
    int64_t now_s = (int64_t)(sherd_clock_wall_ms_now() / 1000);
    const struct s3_refusal *refusal = s3_signature_parse(&head->message, now_s, &head->signature);
    struct gateway_login login;
    char secret[SHERD_S3_SECRET_SIZE];

    if (refusal) return refuse(r, refusal);

    bool is_known =
        gateway_users_find_access_key(r->gateway, head->signature.access_key, &login, secret);
    if (!is_known && e->users_ticket == 0) {
        e->users_ticket = gateway_users_refresh(r->gateway);
        web_request_poll(&r->web, has_newer_users, admit_again);
        return false;
    }
    if (!is_known && !gateway_users_can_refuse(r->gateway, e->users_ticket))
        return s3_fail_with(r, S3_SERVICE_UNAVAILABLE,
                            "The gateway cannot get the list of users from the cluster.");
    refusal = s3_signature_verify(&head->signature, &head->message, is_known ? secret : NULL,
                                  r->server->verifier);
    sodium_memzero(secret, sizeof(secret));
    if (refusal) return refuse(r, refusal);
    r->login = login;
    return true;
}

/* Some SDKs move the x-amz-* headers of a presigned request into its query. Their checksums there
 * are those of an empty body, and are left out. */
static bool restore_headers(struct s3_request *r, const struct s3_target *target)
{
    for (size_t i = 0; i < target->parameter_count; i++) {
        const struct s3_parameter *p = &target->parameters[i];

        if (strncmp(p->name, "x-amz-", strlen("x-amz-")) != 0 || strstr(p->name, "-checksum-") ||
            p->value.size == 0)
            continue;
        if (!http_is_header_name(http_text(p->name)) || !http_is_header_value(p->value) ||
            MHD_set_connection_value(r->web.connection, MHD_HEADER_KIND, p->name, p->value.data) !=
                MHD_YES)
            return s3_fail(r, S3_INVALID_ARGUMENT);
    }
    return true;
}

static bool read_target(struct s3_request *r)
{
    struct s3_target *target = &s3_exchange_of(r)->target;
    enum s3_error error = s3_target_parse(
        target, r->web.target, s3_request_header(r, MHD_HTTP_HEADER_HOST), r->gateway->s3_domain);

    if (error != S3_OK) return s3_fail(r, error);
    memcpy(r->bucket.name, target->bucket, sizeof(r->bucket.name));
    r->key = target->key;
    r->query = http_text(r->web.target);
    http_split(&r->query, '?');
    return restore_headers(r, target);
}

static bool open_body(struct s3_request *r, const struct head *head)
{
    struct s3_exchange *e = s3_exchange_of(r);
    bool is_completion = e->route->handler == &s3_complete_multipart_upload;
    const struct s3_refusal *refusal = s3_body_init(&e->body, &head->message, &head->signature,
                                                    is_completion ? S3_BODY_IGNORES_CHECKSUM : 0);

    if (refusal) return s3_fail_refusal(r, refusal);
    r->body = &e->body;
    r->length = e->body.size;
    return true;
}

static void give_to_handler(struct s3_request *r)
{
    r->handler = s3_exchange_of(r)->route->handler;
    r->state = calloc(1, r->handler->state_size + 1);
    if (!r->state) s3_fail_outcome(r, SHERD_NO_MEMORY);
}

static void check_rights(struct s3_request *r)
{
    enum sherd_role role = s3_exchange_of(r)->route->role;

    if (r->key.size != 0 ? s3_request_may(r, &r->bucket, role, r->key)
                         : gateway_users_check_namespace(r->gateway, &r->login, role,
                                                         r->bucket.ns_name) == GATEWAY_ALLOWED)
        give_to_handler(r);
    else
        s3_fail_with(r, S3_ACCESS_DENIED, "The user %s lacks the role %s for this bucket or key.",
                     r->login.name, sherd_role_name(role));
}

/* A form has its signature in its body. */
static bool is_form(const struct s3_request *r)
{
    static const char form[] = "multipart/form-data";
    const char *type = s3_request_header(r, MHD_HTTP_HEADER_CONTENT_TYPE);

    return strcmp(r->web.method, "POST") == 0 && !strchr(r->web.target, '?') && type &&
           strncasecmp(type, form, strlen(form)) == 0;
}

void s3_admit(struct s3_request *r)
{
    struct s3_exchange *e = s3_exchange_of(r);
    struct head head;

    head.message = (struct s3_message){r->web.method, r->web.target, head.fields, 0};
    web_request_visit_headers(&r->web, add_field, &head);
    if (head.message.field_count == FIELDS_MAX) {
        s3_fail_with(r, S3_INVALID_REQUEST, "The limit is %d headers.", FIELDS_MAX - 1);
        return;
    }
    if (is_form(r)) {
        s3_fail_with(r, S3_NOT_IMPLEMENTED, "Uploads from HTML forms are not implemented.");
        return;
    }
    if (!authenticate(r, &head) || !read_target(r)) return;
    e->route = s3_route_find(r, &e->target);
    if (!e->route || !open_body(r, &head)) return;
    if (e->route->flags & S3_ROUTE_READS_BUCKET)
        give_to_handler(r);
    else
        s3_request_find_bucket(r, http_text(e->target.bucket), &r->bucket, check_rights);
}

bool s3_is_still_admitted(struct s3_request *r)
{
    return gateway_users_has_role(r->gateway, &r->login, SHERD_ROLE_READER);
}
