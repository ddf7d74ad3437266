/* One page of a namespace's keys. The cursor is the page's last key, so any gateway can go on from
 * it, and no key comes twice. The keys come from a lister if the namespace is ordered, and else
 * from a scanner. */
#include <errno.h>
#include <sherd/list.h>

#include "client/gateway/http/routes.h"

enum { LIMIT_DEFAULT = 100, LIMIT_MAX = 1000 };

struct listing {
    struct sherd_lister *lister;
    struct sherd_list_page items;
    struct sherd_scanner *scanner;
    struct sherd_scan_page page;
    uint64_t limit;
    json_t *keys;
    struct gateway_buffer cursor;
    bool is_incomplete;
};

static bool add_key(struct listing *l, const struct sherd_scanned *key)
{
    json_t *json = json_pack("{snsIso*}", "key", "size", (json_int_t)key->size, "lost",
                             key->is_lost ? json_true() : NULL);

    if (json_array_append_new(l->keys, json) < 0) return false;
    if (json_array_size(l->keys) == l->limit) http_base64_encode(key->key, true, &l->cursor);
    return http_json_set_bytes(json, "key", key->key) && !l->cursor.has_failed;
}

static void reply(struct http_request *r, bool has_more)
{
    struct listing *l = r->state;

    http_reply_json(r, MHD_HTTP_OK,
                    json_pack("{sOsosb}", "keys", l->keys, "cursor",
                              has_more ? json_stringn(l->cursor.data, l->cursor.size) : json_null(),
                              "incomplete", l->is_incomplete));
}

static void on_items(void *context, enum sherd_outcome outcome)
{
    struct http_request *r = context;
    struct listing *l = r->state;

    l->is_incomplete = outcome == SHERD_LOST;
    if (outcome == SHERD_LOST) outcome = SHERD_OK;
    for (size_t i = 0; outcome == SHERD_OK && i < l->items.count; i++) {
        const struct sherd_list_item *item = &l->items.items[i];
        const struct sherd_scanned key = {
            .key = item->key, .size = item->size, .is_lost = item->is_lost};

        if (!add_key(l, &key)) outcome = SHERD_NO_MEMORY;
    }
    if (outcome != SHERD_OK)
        http_fail_outcome(r, outcome);
    else
        reply(r, l->items.has_more);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct http_request *r = context;
    struct listing *l = r->state;
    size_t taken = 0;

    l->is_incomplete |= outcome == SHERD_LOST;
    if (outcome == SHERD_LOST) outcome = SHERD_OK;
    while (outcome == SHERD_OK && taken < l->page.count && json_array_size(l->keys) < l->limit)
        if (!add_key(l, &l->page.keys[taken++])) outcome = SHERD_NO_MEMORY;

    bool has_more = taken < l->page.count || l->page.position != 0;
    size_t missing = l->limit - json_array_size(l->keys);
    if (outcome != SHERD_OK)
        http_fail_outcome(r, outcome);
    else if (has_more && missing != 0)
        http_request_await(r, sherd_scan_submit(l->scanner, missing, &l->page, on_page, r));
    else
        reply(r, has_more);
}

/* Returns 0 or a negative errno. */
static int begin_after(struct http_request *r, struct sherd_bytes prefix, struct sherd_bytes after)
{
    const struct sherd_list_options list = {.ns = r->ns, .prefix = prefix, .after = after};
    const struct sherd_scan_options scan = {.ns = r->ns, .prefix = prefix, .after = after};
    struct sherd_client *client = r->server->client;
    struct listing *l = r->state;
    struct sherd_ns_rules rules;

    if (after.size > SHERD_KEY_MAX || (after.size != 0 && *(const char *)after.data == '\0'))
        return -EINVAL;
    if (sherd_ns_rules(client, r->ns, &rules) && rules.is_ordered)
        return sherd_list_begin(client, &list, &l->lister);
    return sherd_scan_begin(client, &scan, 0, &l->scanner);
}

static bool begin_scan(struct http_request *r, struct sherd_bytes prefix, struct sherd_bytes cursor)
{
    if (http_base64_decode(cursor, true, &r->key) && !r->key.has_failed &&
        begin_after(r, prefix, http_view(&r->key)) == 0)
        return true;
    return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "'cursor' must come from an earlier page, and 'prefix' may have %d bytes",
                     SHERD_KEY_MAX);
}

static void run(struct http_request *r)
{
    struct listing *l = r->state;
    struct gateway_buffer prefix = {0}, cursor = {0};

    l->limit = LIMIT_DEFAULT;
    l->keys = json_array();
    if (http_request_number(r, "limit", 1, LIMIT_MAX, &l->limit) &&
        http_request_parameter(r, "prefix", &prefix) && http_narrow_prefix(r, &prefix) &&
        http_request_parameter(r, "cursor", &cursor) &&
        begin_scan(r, http_view(&prefix), http_view(&cursor)))
        http_request_await(r, l->lister
                                  ? sherd_list_submit(l->lister, l->limit, &l->items, on_items, r)
                                  : sherd_scan_submit(l->scanner, l->limit, &l->page, on_page, r));
    gateway_buffer_fini(&prefix);
    gateway_buffer_fini(&cursor);
}

static void fini(struct http_request *r)
{
    struct listing *l = r->state;

    sherd_list_end(l->lister);
    sherd_scan_end(l->scanner);
    json_decref(l->keys);
    gateway_buffer_fini(&l->cursor);
}

const struct http_handler http_list_keys = {
    .state_size = sizeof(struct listing), .run = run, .fini = fini};
