/* etcd.c - the back end of lease.h for servers on several machines.
 *
 * The holder is whoever has created the key "keeper/lease", which hangs on a lease of etcd's and
 * vanishes with it. The term is the id of that lease. It is random, because etcd's revisions begin
 * again when its data is lost, and a holder from before must not pass for the present one.
 *
 * Every request here may be executed twice or late without harm. */
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/base/log.h"
#include "server/etcd/kv.h"
#include "server/lease/backend.h"
#include "server/lease/etcd_record.h"

enum { TERM_BITS = 52 }; /* every reader of JSON takes such a number exactly */

struct etcd_lease {
    struct sherd_lease base;
    struct sherd_etcd *etcd;
    char lease_key[SHERD_ETCD_KEY_SIZE], challenge_key[SHERD_ETCD_KEY_SIZE];
    uint64_t term; /* 0: this handle does not hold the lease */
    uint16_t node;
    struct sherd_etcd_record records[SHERD_RECORD_COUNT];
};

static struct etcd_lease *self_of(struct sherd_lease *lease) { return (struct etcd_lease *)lease; }

/* Words a failure, and passes the status on. */
static int explain(struct etcd_lease *self, int status)
{
    const char *text = sherd_etcd_error(self->etcd);

    switch (status) {
    case 0: return 0;
    case -EBUSY: text = "another server holds the lease"; break;
    case -ESTALE: text = "the lease is lost, or the record was changed by somebody else"; break;
    case -ENOENT: text = "etcd has no such record"; break;
    case -EBADMSG: text = "the record in etcd is damaged"; break;
    case -EPROTONOSUPPORT: text = "the record in etcd was written by a later release"; break;
    case -EAGAIN: text = "earlier writes to etcd are still arriving"; break;
    case -ENOMEM: text = "out of memory"; break;
    default: break;
    }
    snprintf(self->base.error, sizeof(self->base.error), "%s", text);
    return status;
}

static int call(struct etcd_lease *self, const char *method, json_t *body, json_t **reply)
{
    return sherd_etcd_call(self->etcd, (struct sherd_etcd_request){method, body, true, 0}, reply);
}

static json_t *lease_body(uint64_t term)
{
    return sherd_etcd_with(json_object(), "ID", sherd_etcd_number((int64_t)term));
}

static json_t *put_step(const char *key, const char *value, uint64_t term)
{
    return sherd_etcd_step(
        "request_put", sherd_etcd_put(sherd_etcd_text(key), sherd_etcd_text(value), (int64_t)term));
}

/* The value of the lease's key is "NODE ENDPOINT". */
static json_t *holder_step(const struct etcd_lease *self, uint64_t term, uint16_t node,
                           const char *endpoint)
{
    char value[SHERD_ENDPOINT_BYTES_MAX + 8];

    snprintf(value, sizeof(value), "%u %s", node, endpoint);
    return put_step(self->lease_key, value, term);
}

static uint64_t term_of(const json_t *pair)
{
    return (uint64_t)sherd_etcd_number_of(pair, "lease");
}

static void set_term(struct etcd_lease *self, uint64_t term)
{
    self->term = term;
    for (size_t i = 0; i < SHERD_RECORD_COUNT; i++)
        sherd_etcd_record_set_term(&self->records[i], term);
}

/* Executes one step if `term` holds the lease, and returns -ESTALE if it does not. */
static int if_held(struct etcd_lease *self, uint64_t term, json_t *step)
{
    json_t *condition = sherd_etcd_if_leased_to(sherd_etcd_text(self->lease_key), (int64_t)term);
    json_t *txn = sherd_etcd_txn(json_pack("[o]", condition), json_pack("[o]", step), json_array());
    json_t *reply;
    int status = call(self, "kv/txn", txn, &reply);

    if (status == -ENOENT || (status == 0 && !sherd_etcd_succeeded(reply))) status = -ESTALE;
    json_decref(reply);
    return status;
}

static int decode_holder(const json_t *pair, struct sherd_lease_view *view)
{
    uint8_t *value;
    size_t size;
    char *rest;
    int status = sherd_etcd_bytes_of(pair, "value", &value, &size);

    if (status != 0) return status;
    view->term = term_of(pair);
    view->node = (uint16_t)strtoul((const char *)value, &rest, 10);
    snprintf(view->endpoint, sizeof(view->endpoint), "%s", *rest == ' ' ? rest + 1 : "");
    free(value);
    return 0;
}

static int look(struct sherd_lease *lease, struct sherd_lease_view *out)
{
    struct etcd_lease *self = self_of(lease);
    struct sherd_etcd_name map = sherd_etcd_record_key(&self->records[SHERD_RECORD_MAP], "");
    json_t *steps =
        json_pack("[ooo]", sherd_etcd_get_step(self->lease_key),
                  sherd_etcd_get_step(self->challenge_key), sherd_etcd_get_step(map.text));
    json_t *reply;
    int status = call(self, "kv/txn", sherd_etcd_txn(json_array(), steps, json_array()), &reply);

    if (status != 0) return explain(self, status);
    *out = (struct sherd_lease_view){.has_map = sherd_etcd_found(reply, 2) != NULL};
    status = decode_holder(sherd_etcd_found(reply, 0), out);
    out->is_challenged = out->term != 0 && term_of(sherd_etcd_found(reply, 1)) == out->term;
    json_decref(reply);
    return explain(self, status);
}

static int grant(struct etcd_lease *self, uint64_t term)
{
    json_t *ttl = sherd_etcd_number(SHERD_LEASE_TTL_MS / 1000);
    int status = call(self, "lease/grant", sherd_etcd_with(lease_body(term), "TTL", ttl), NULL);

    return status == -EEXIST ? 0 : status;
}

/* A key that hangs on no lease was not put there by a server, and would never vanish. So it counts
 * as free, just as a missing key does, whose lease etcd compares as 0. */
static int claim(struct etcd_lease *self, uint64_t term, uint16_t node)
{
    json_t *is_free = sherd_etcd_if_leased_to(sherd_etcd_text(self->lease_key), 0);
    json_t *txn = sherd_etcd_txn(json_pack("[o]", is_free),
                                 json_pack("[o]", holder_step(self, term, node, "")),
                                 json_pack("[o]", sherd_etcd_get_step(self->lease_key)));
    json_t *reply;
    int status = call(self, "kv/txn", txn, &reply);

    if (status == 0 && !sherd_etcd_succeeded(reply) && term_of(sherd_etcd_found(reply, 0)) != term)
        status = -EBUSY;
    json_decref(reply);
    return status == -ENOENT ? -ETIMEDOUT : status;
}

static int acquire(struct sherd_lease *lease, uint16_t node, uint64_t *term)
{
    struct etcd_lease *self = self_of(lease);
    uint64_t id;

    randombytes_buf(&id, sizeof(id));
    id = (id >> (64 - TERM_BITS)) + 1;

    int status = explain(self, grant(self, id));

    if (status != 0) return status;
    status = explain(self, claim(self, id, node));
    if (status != 0) {
        /* A claim that arrives late would block the others until it runs out. */
        if (status != -EBUSY) call(self, "lease/revoke", lease_body(id), NULL);
        return status;
    }
    set_term(self, id);
    self->node = node;
    *term = id;
    return 0;
}

static int challenge(struct sherd_lease *lease, uint64_t term)
{
    struct etcd_lease *self = self_of(lease);
    int status = term == 0 ? 0 : if_held(self, term, put_step(self->challenge_key, "", term));

    return explain(self, status == -ESTALE ? 0 : status);
}

static int announce(struct sherd_lease *lease, const char *endpoint)
{
    struct etcd_lease *self = self_of(lease);

    if (self->term == 0) return explain(self, -ESTALE);
    return explain(self,
                   if_held(self, self->term, holder_step(self, self->term, self->node, endpoint)));
}

/* A keep-alive passes through no quorum, so a deposed leader of etcd may still grant it. The
 * linearizable read after it makes sure that the lease is really held. */
static int renew(struct sherd_lease *lease)
{
    struct etcd_lease *self = self_of(lease);
    json_t *reply;

    if (self->term == 0) return explain(self, -ESTALE);

    int status = call(self, "lease/keepalive", lease_body(self->term), &reply);

    if (status == 0 && sherd_etcd_number_of(reply, "TTL") <= 0) status = -ESTALE;
    json_decref(reply);
    return explain(self, status == 0
                             ? if_held(self, self->term, sherd_etcd_get_step(self->lease_key))
                             : status);
}

static int read_record(struct sherd_lease *lease, enum sherd_lease_record record, uint8_t **bytes,
                       size_t *size, uint64_t *live)
{
    struct etcd_lease *self = self_of(lease);

    return explain(self, sherd_etcd_record_read(&self->records[record], bytes, size, live));
}

static int swap(struct sherd_lease *lease, enum sherd_lease_record record,
                struct sherd_lease_value value)
{
    struct etcd_lease *self = self_of(lease);

    return explain(self, sherd_etcd_record_swap(&self->records[record], value));
}

/* If etcd cannot be reached, the lease runs out by itself. */
static void release(struct sherd_lease *lease)
{
    struct etcd_lease *self = self_of(lease);

    if (self->term != 0) call(self, "lease/revoke", lease_body(self->term), NULL);
    set_term(self, 0);
}

static void free_lease(struct sherd_lease *lease)
{
    sherd_etcd_close(self_of(lease)->etcd);
    free(lease);
}

static const struct sherd_lease_backend backend = {
    .look = look,
    .acquire = acquire,
    .challenge = challenge,
    .read = read_record,
    .announce = announce,
    .renew = renew,
    .swap = swap,
    .release = release,
    .free = free_lease,
};

int sherd_etcd_lease_open(const struct sherd_conf *conf, struct sherd_lease **out)
{
    struct etcd_lease *self = calloc(1, sizeof(*self));
    int status = self ? sherd_etcd_open(conf, &self->etcd) : -ENOMEM;

    if (!self) log_error("cannot open the lease: out of memory");
    if (status != 0) {
        free(self);
        return status;
    }

    const char *prefix = sherd_etcd_prefix(self->etcd);

    self->base.backend = &backend;
    self->base.kind = SHERD_LEASE_ETCD;
    snprintf(self->base.place, sizeof(self->base.place), "%s at %s", prefix, conf->etcd.urls);
    snprintf(self->lease_key, sizeof(self->lease_key), "%skeeper/lease", prefix);
    snprintf(self->challenge_key, sizeof(self->challenge_key), "%skeeper/challenge", prefix);
    for (size_t i = 0; i < SHERD_RECORD_COUNT; i++)
        sherd_etcd_record_init(&self->records[i], self->etcd,
                               sherd_lease_record_name(&self->base, (enum sherd_lease_record)i),
                               self->lease_key);
    *out = &self->base;
    return 0;
}
