#include "client/api/list/source.h"

#include <errno.h>
#include <stdlib.h>

void sherd_source_give_up(struct sherd_source *s)
{
    if (s->state == SHERD_SOURCE_WAITING) sherd_engine_cancel(s->engine, s);
    s->state = SHERD_SOURCE_FAILED;
}

void sherd_source_fini(struct sherd_source *s)
{
    sherd_source_give_up(s);
    free(s->body);
}

static bool keep_page(struct sherd_source *s, struct sherd_bytes body)
{
    if (body.size > s->capacity) {
        free(s->body);
        s->body = malloc(body.size);
        s->capacity = s->body ? body.size : 0;
    }
    if (!s->body || body.size == 0) return false;
    memcpy(s->body, body.data, body.size);
    s->at = 0;
    return sherd_ordered_page_decode((struct sherd_bytes){s->body, body.size}, &s->page) == 0;
}

/* Otherwise the same page would be asked for again for ever. */
static bool moves_on(const struct sherd_source *s)
{
    struct sherd_bytes next = s->page.next;

    return s->page.state == SHERD_ORDERED_END ||
           (sherd_position_is_before(&s->asked, next) &&
            sherd_position_compare_keys(sherd_position_key(&s->asked), next) < 0);
}

static void on_page(void *context, const struct sherd_answer *a)
{
    struct sherd_source *s = context;

    s->state = SHERD_SOURCE_FAILED;
    if (!a) return;
    s->is_denied = sherd_answer_is_denied(a);
    s->has_other_map = a->kind == SHERD_STALE;
    if (a->kind != SHERD_RESULT || !keep_page(s, a->body)) return;
    s->is_building = s->page.state == SHERD_ORDERED_NOT_READY;
    s->has_other_map = s->page.state == SHERD_ORDERED_OFF;
    if (s->is_building || s->has_other_map || !moves_on(s)) return;
    s->state = SHERD_SOURCE_ARRIVED;
    s->has_new_page = true;
}

static void ask(struct sherd_source *s, enum sherd_ordered_start start, struct sherd_bytes from)
{
    uint8_t buffer[SHERD_ORDERED_ROOM_BYTES];
    struct sherd_ordered_query query = s->query;

    query.start = (uint8_t)start;
    query.from = from;
    sherd_position_set(&s->asked, start, from);

    struct sherd_request request = sherd_ordered_request(&query, buffer);
    /* A node that is known to be late is not asked, since all others would wait with it. */
    bool is_sent = sherd_engine_is_reachable(s->engine, s->node) &&
                   sherd_engine_call(s->engine, s->node, &request, s->timeout_ms, on_page, s) == 0;

    s->state = is_sent ? SHERD_SOURCE_WAITING : SHERD_SOURCE_FAILED;
}

static void ask_from(struct sherd_source *s, const struct sherd_position *position)
{
    ask(s, position->start, sherd_position_key(position));
}

static void turn_page(struct sherd_source *s, const struct sherd_position *position)
{
    if (s->page.state == SHERD_ORDERED_END)
        s->state = SHERD_SOURCE_END;
    else if (sherd_position_is_before(position, s->page.next))
        ask(s, SHERD_ORDERED_AT, s->page.next);
    else
        ask_from(s, position);
}

/* Whether the node has skipped keys that are still needed, because the value that it holds under
 * their common prefix has turned out not to count. */
static bool has_gap(const struct sherd_source *s, const struct sherd_position *position)
{
    if (!s->item.skips || position->start == SHERD_ORDERED_PAST) return false;

    struct sherd_bytes common = {s->item.key.data,
                                 sherd_ordered_common_prefix(&s->query, s->item.key)};

    return sherd_bytes_has_prefix(sherd_position_key(position), common);
}

static void take_item(struct sherd_source *s, const struct sherd_position *position)
{
    bool has_previous = s->state == SHERD_SOURCE_HEAD;
    struct sherd_bytes previous = s->item.key;
    int rc = sherd_ordered_page_next(&s->page, &s->at, &s->item);

    if (rc == -ENODATA)
        turn_page(s, position);
    else if (rc < 0 || !sherd_bytes_has_prefix(s->item.key, s->query.prefix) ||
             !sherd_position_is_before(&s->asked, s->item.key) ||
             (has_previous && sherd_position_compare_keys(previous, s->item.key) >= 0))
        s->state = SHERD_SOURCE_FAILED;
    else
        s->state = SHERD_SOURCE_HEAD;
}

void sherd_source_follow(struct sherd_source *s, const struct sherd_position *position)
{
    if (s->state == SHERD_SOURCE_NEW) ask_from(s, position);
    if (s->state == SHERD_SOURCE_ARRIVED) take_item(s, position);
    while (s->state == SHERD_SOURCE_HEAD && !sherd_position_is_before(position, s->item.key)) {
        if (has_gap(s, position))
            ask_from(s, position);
        else
            take_item(s, position);
    }
}
