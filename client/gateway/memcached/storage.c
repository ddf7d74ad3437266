#include "client/gateway/memcached/storage.h"

#include <ctype.h>
#include <inttypes.h>
#include <sherd/attributes.h>
#include <stdio.h>
#include <string.h>

#include "client/gateway/core/jobs.h"
#include "client/gateway/memcached/eraser.h"
#include "client/gateway/memcached/words.h"

#define ATTRIBUTE_STALE "memcached-stale"
#define ATTRIBUTE_WON   "memcached-won"

enum { RELATIVE_SECONDS_MAX = 30 * 24 * 60 * 60, NUMBER_SIZE = 21, MS_PER_S = 1000 };
enum { STALE = 1, WON = 2 };

static enum memcached_status fail(struct memcached_operation *o, const char *reason)
{
    o->result.reason = reason;
    return MEMCACHED_SERVER_ERROR;
}

static uint64_t time_ms_of(int64_t exptime, uint64_t now_ms)
{
    if (exptime < 0) return now_ms;
    return (uint64_t)exptime * MS_PER_S + (exptime <= RELATIVE_SECONDS_MAX ? now_ms : 0);
}

static uint64_t expiry_of(const struct memcached_operation *o, int64_t exptime)
{
    return exptime == 0 ? o->key.item->default_expires_ms : time_ms_of(exptime, o->job.now_ms);
}

/* The expiry of a value that the command changes, or creates because it is missing. */
static uint64_t next_expiry(const struct memcached_operation *o)
{
    if (o->request.has_exptime) return expiry_of(o, o->request.exptime);
    return o->key.item->exists ? o->key.item->expires_ms : expiry_of(o, o->request.create_exptime);
}

static int64_t ttl_of(uint64_t expires_ms, uint64_t now_ms)
{
    if (expires_ms == 0) return -1;
    return expires_ms > now_ms ? (int64_t)((expires_ms - now_ms + MS_PER_S - 1) / MS_PER_S) : 0;
}

static bool has_attribute(const struct gateway_item *item, const char *name)
{
    struct sherd_bytes value;

    return sherd_attributes_find(item->attributes, name, &value);
}

static unsigned state_of(const struct gateway_item *item)
{
    return (has_attribute(item, ATTRIBUTE_STALE) ? STALE : 0U) |
           (has_attribute(item, ATTRIBUTE_WON) ? WON : 0U);
}

static uint32_t flags_of(const struct gateway_item *item)
{
    struct sherd_bytes text;
    uint64_t flags = 0;

    if (sherd_attributes_find(item->attributes, SHERD_ATTRIBUTE_MEMCACHED_FLAGS, &text))
        memcached_word_number(text, UINT32_MAX, &flags);
    return (uint32_t)flags;
}

static bool add_state(char *attributes, size_t capacity, size_t *size, unsigned state)
{
    struct sherd_bytes none = {"", 0};

    if ((state & STALE) && sherd_attributes_add(attributes, capacity, size, ATTRIBUTE_STALE, none))
        return false;
    return !(state & WON) ||
           sherd_attributes_add(attributes, capacity, size, ATTRIBUTE_WON, none) == 0;
}

/* Stores a value with the attributes that the item has, but with this state. */
static enum memcached_status rewrite(struct memcached_operation *o, struct sherd_bytes value,
                                     unsigned state, uint64_t expires_ms)
{
    struct gateway_item *item = o->key.item;
    struct sherd_bytes rest = item->attributes, name, ignored;
    char attributes[SHERD_ATTRIBUTES_MAX];
    size_t size = 0;

    for (struct sherd_bytes at = rest; sherd_attributes_next(&rest, &name, &ignored); at = rest) {
        if (memcached_word_is(name, ATTRIBUTE_STALE) || memcached_word_is(name, ATTRIBUTE_WON))
            continue;
        memcpy(attributes + size, at.data, at.size - rest.size);
        size += at.size - rest.size;
    }
    if (value.size > item->value_max || !add_state(attributes, sizeof(attributes), &size, state))
        return MEMCACHED_TOO_LARGE;
    if (!gateway_item_set_copy(item, value, (struct sherd_bytes){attributes, size}, expires_ms,
                               o->job.now_ms))
        return fail(o, gateway_outcome_text(SHERD_NO_MEMORY));
    return MEMCACHED_OK;
}

/* Returns why the bytes of the item cannot be used, or NULL. */
static const char *obstacle_of(const struct gateway_item *item)
{
    if (item->is_large) return "the value has more than 4 MiB: read it by HTTP or with sherd get";
    if (has_attribute(item, SHERD_ATTRIBUTE_REDIS_TYPE)) return "the key holds a Redis hash";
    return NULL;
}

static bool is_token_old(const struct memcached_operation *o)
{
    return o->request.has_cas && o->request.cas != gateway_version_token(o->key.item->version);
}

/* Commands */

static bool is_due(const struct memcached_operation *o, uint64_t expires_ms)
{
    int64_t exptime = o->request.recache_exptime;

    return exptime != 0 && expires_ms != 0 && expires_ms < time_ms_of(exptime, o->job.now_ms);
}

static enum memcached_status run_get(struct memcached_operation *o, struct gateway_item *item)
{
    const struct memcached_request *r = &o->request;
    struct memcached_result *result = &o->result;

    if (!item->exists && !r->creates) return MEMCACHED_NOT_FOUND;
    if (r->wants_value && obstacle_of(item)) return fail(o, obstacle_of(item));

    uint64_t expires_ms = next_expiry(o);
    result->flags = flags_of(item);
    result->size = item->size;
    result->ttl_s = ttl_of(expires_ms, o->job.now_ms);
    if (r->wants_value) gateway_buffer_add(&result->value, item->value.data, item->value.size);
    if (r->may_win && !obstacle_of(item)) {
        unsigned state = state_of(item);

        result->is_stale = state & STALE;
        result->has_other_winner = state & WON;
        result->has_won = !r->is_read_only && !(state & WON) &&
                          (!item->exists || result->is_stale || is_due(o, expires_ms));
        if (result->has_won) return rewrite(o, item->value, state | WON, expires_ms);
    }
    if (expires_ms != item->expires_ms) gateway_item_expire(item, expires_ms, o->job.now_ms);
    return MEMCACHED_OK;
}

static void set_value(struct memcached_operation *o, unsigned state, uint64_t expires_ms)
{
    size_t size = 0;

    if (o->request.flags != 0) {
        char text[NUMBER_SIZE];
        int length = snprintf(text, sizeof(text), "%" PRIu32, o->request.flags);

        sherd_attributes_add(o->attributes, sizeof(o->attributes), &size,
                             SHERD_ATTRIBUTE_MEMCACHED_FLAGS,
                             (struct sherd_bytes){text, (size_t)length});
    }
    add_state(o->attributes, sizeof(o->attributes), &size, state);
    gateway_item_set(o->key.item, o->request.value, (struct sherd_bytes){o->attributes, size},
                     expires_ms, o->job.now_ms);
}

static enum memcached_status run_store(struct memcached_operation *o, struct gateway_item *item)
{
    const struct memcached_request *r = &o->request;

    if (item->is_lost && (r->has_cas || r->command == MEMCACHED_ADD))
        return fail(o, gateway_outcome_text(SHERD_LOST));
    if (r->has_cas && !item->exists) return MEMCACHED_NOT_FOUND;
    if (is_token_old(o)) {
        if (!r->invalidates) return MEMCACHED_EXISTS;
        set_value(o, state_of(item) | STALE, item->expires_ms);
        return MEMCACHED_OK;
    }
    if (r->command != MEMCACHED_SET && item->exists == (r->command == MEMCACHED_ADD))
        return MEMCACHED_NOT_STORED;
    set_value(o, 0, expiry_of(o, r->exptime));
    return MEMCACHED_OK;
}

static enum memcached_status run_join(struct memcached_operation *o, struct gateway_item *item)
{
    struct sherd_bytes parts[] = {item->value, o->request.value};
    bool prepends = o->request.command == MEMCACHED_PREPEND;
    struct gateway_buffer joined = {0};

    if (!item->exists) return MEMCACHED_NOT_STORED;
    if (is_token_old(o)) return MEMCACHED_EXISTS;
    if (obstacle_of(item)) return fail(o, obstacle_of(item));
    gateway_buffer_add(&joined, parts[prepends].data, parts[prepends].size);
    gateway_buffer_add(&joined, parts[!prepends].data, parts[!prepends].size);

    enum memcached_status status =
        joined.has_failed
            ? fail(o, gateway_outcome_text(SHERD_NO_MEMORY))
            : rewrite(o, (struct sherd_bytes){joined.data, joined.size}, 0, item->expires_ms);
    gateway_buffer_fini(&joined);
    return status;
}

/* As in memcached, white space may come before the number, and anything behind white space. */
static bool number_of(struct sherd_bytes value, uint64_t *out)
{
    const unsigned char *text = value.data;
    size_t start = 0;

    while (start < value.size && isspace(text[start]))
        start++;
    if (start == value.size) return false;

    size_t end = start;
    while (end < value.size && !isspace(text[end]))
        end++;
    return memcached_word_number((struct sherd_bytes){text + start, end - start}, UINT64_MAX, out);
}

static enum memcached_status run_arithmetic(struct memcached_operation *o,
                                            struct gateway_item *item)
{
    const struct memcached_request *r = &o->request;
    uint64_t number = r->initial, expires_ms = next_expiry(o);
    char text[NUMBER_SIZE];

    if (item->exists) {
        if (obstacle_of(item)) return fail(o, obstacle_of(item));
        if (item->size != 0 && is_token_old(o)) return MEMCACHED_EXISTS;
        if (!number_of(item->value, &number)) return MEMCACHED_NOT_A_NUMBER;
        if (r->command == MEMCACHED_INCREMENT)
            number += r->delta;
        else
            number -= r->delta < number ? r->delta : number;
    } else if (!r->creates) {
        return MEMCACHED_NOT_FOUND;
    }

    size_t size = (size_t)snprintf(text, sizeof(text), "%" PRIu64, number);
    o->result.is_created = !item->exists;
    o->result.number = number;
    o->result.ttl_s = ttl_of(expires_ms, o->job.now_ms);
    if (r->wants_value) gateway_buffer_add(&o->result.value, text, size);
    return rewrite(o, (struct sherd_bytes){text, size}, state_of(item), expires_ms);
}

static enum memcached_status run_delete(struct memcached_operation *o, struct gateway_item *item)
{
    if (!item->exists) return MEMCACHED_NOT_FOUND;
    if (is_token_old(o)) return MEMCACHED_EXISTS;
    if (!o->request.invalidates) {
        gateway_item_delete(item);
        return MEMCACHED_OK;
    }
    if (obstacle_of(item)) return fail(o, obstacle_of(item));
    return rewrite(o, item->value, STALE, next_expiry(o));
}

static bool run(struct gateway_job *job)
{
    struct memcached_operation *o = (struct memcached_operation *)job;
    struct memcached_result *result = &o->result;
    struct gateway_item *item = o->key.item;

    gateway_buffer_fini(&result->value);
    *result = (struct memcached_result){0};
    if (o->request.refusal != MEMCACHED_OK) return memcached_eraser_run(job);
    if (o->request.wants_cas) result->cas = gateway_version_token(item->version);
    switch (o->request.command) {
    case MEMCACHED_GET: result->status = run_get(o, item); break;
    case MEMCACHED_APPEND:
    case MEMCACHED_PREPEND: result->status = run_join(o, item); break;
    case MEMCACHED_INCREMENT:
    case MEMCACHED_DECREMENT: result->status = run_arithmetic(o, item); break;
    case MEMCACHED_DELETE: result->status = run_delete(o, item); break;
    default: result->status = run_store(o, item);
    }
    return true;
}

static enum gateway_need need_of(const struct memcached_request *r)
{
    switch (r->command) {
    case MEMCACHED_SET:
    case MEMCACHED_ADD:
    case MEMCACHED_REPLACE:
    case MEMCACHED_DELETE:
        if (memcached_is_plain_set(r) && r->refusal == MEMCACHED_OK) return GATEWAY_NEED_NOTHING;
        return r->invalidates ? GATEWAY_NEED_VALUE : GATEWAY_NEED_META;
    default: return GATEWAY_NEED_VALUE;
    }
}

static void refuse_for(struct memcached_request *r, enum sherd_outcome outcome)
{
    r->refusal = outcome == SHERD_TOO_BIG ? MEMCACHED_TOO_LARGE : MEMCACHED_SERVER_ERROR;
    r->reason = outcome == SHERD_TOO_BIG ? NULL : gateway_outcome_text(outcome);
}

/* A set that the cluster has refused becomes a delete. With a look first, that is conditional, and
 * so works on full nodes too. */
static bool recover(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct memcached_operation *o = (struct memcached_operation *)job;

    if (o->request.refusal != MEMCACHED_OK ||
        (outcome != SHERD_TOO_BIG && outcome != SHERD_FULL && outcome != SHERD_NO_CREDIT))
        return false;
    refuse_for(&o->request, outcome);
    o->failure = outcome;
    o->key.need = GATEWAY_NEED_META;
    return true;
}

void memcached_storage_prepare(struct memcached_operation *o)
{
    const struct memcached_request *r = &o->request;

    o->key.key = (struct sherd_bytes){r->key.data, r->key.size};
    o->key.need = need_of(r);
    o->job.keys = &o->key;
    o->job.key_count = 1;
    o->job.needs_version = r->has_cas || r->wants_cas;
    o->job.may_be_stale = r->command == MEMCACHED_GET && !r->has_exptime;
    o->job.only_adds = memcached_is_arithmetic(r->command) || r->command == MEMCACHED_APPEND ||
                       r->command == MEMCACHED_PREPEND;
    o->job.run = run;
    if (memcached_is_plain_set(r)) o->job.recover = recover;
}

void memcached_storage_finish(struct memcached_operation *o, enum sherd_outcome outcome)
{
    if (outcome != SHERD_OK && o->request.refusal == MEMCACHED_OK) {
        refuse_for(&o->request, outcome);
        o->failure = outcome;
    }
    if (o->request.refusal != MEMCACHED_OK) {
        o->result.status = o->request.refusal;
        o->result.reason = o->request.reason;
    } else if (o->request.wants_cas && o->job.has_changed) {
        o->result.cas = gateway_version_token(o->key.item->version);
    }
}
