#include "client/gateway/http/search/merge.h"

#include <bsd/string.h>

#include "client/gateway/web/syntax.h"

/* In a cursor, dots separate the positions. These two stand for the ends of a source. */
static const char at_start[] = "s", at_end[] = "x";

bool http_merge_init(struct http_merge *m, unsigned count, struct sherd_bytes cursor)
{
    *m = (struct http_merge){.count = count};
    if (cursor.size == 0) return true;
    for (unsigned i = 0; i < count; i++) {
        struct sherd_bytes part = http_split(&cursor, '.');

        if (http_share_is_position(part))
            memcpy(m->sources[i].position, part.data, part.size);
        else if (http_text_is(part, at_end))
            m->sources[i].has_ended = true;
        else if (!http_text_is(part, at_start))
            return false;
    }
    return cursor.size == 0 && http_merge_has_more(m);
}

void http_merge_fini(struct http_merge *m)
{
    for (unsigned i = 0; i < m->count; i++)
        json_decref(m->sources[i].page);
}

bool http_merge_is_open(const struct http_merge *m, unsigned source)
{
    return !m->sources[source].has_ended && !m->sources[source].is_missing;
}

bool http_merge_has_more(const struct http_merge *m)
{
    for (unsigned i = 0; i < m->count; i++)
        if (http_merge_is_open(m, i)) return true;
    return false;
}

static json_t *hit_at(const struct http_merge_source *s, size_t index)
{
    return json_array_get(json_object_get(s->page, "hits"), index);
}

static const char *next_page(const struct http_merge_source *s)
{
    return json_string_value(json_object_get(s->page, "cursor"));
}

/* The page's own cursor may lie beyond its last hit, past matches that were outdated. */
static void leave_page_if_passed(struct http_merge_source *s)
{
    if (hit_at(s, s->passed)) return;
    s->has_ended = !next_page(s);
    if (!s->has_ended) strlcpy(s->position, next_page(s), sizeof(s->position));
}

void http_merge_give(struct http_merge *m, unsigned source, json_t *page)
{
    struct http_merge_source *s = &m->sources[source];

    json_decref(s->page);
    s->page = page;
    s->picked = s->passed = 0;
    s->is_missing = !page;
    if (page) leave_page_if_passed(s);
}

static double score_of(const json_t *hit)
{
    return json_number_value(json_object_get(hit, "score"));
}

json_t *http_merge_pick(struct http_merge *m, unsigned *source)
{
    json_t *best = NULL;

    for (unsigned i = 0; i < m->count; i++) {
        json_t *hit = hit_at(&m->sources[i], m->sources[i].picked);

        if (!hit && next_page(&m->sources[i])) return NULL;
        if (!hit || (best && score_of(hit) <= score_of(best))) continue;
        best = hit;
        *source = i;
    }
    if (best) m->sources[*source].picked++;
    return best;
}

void http_merge_pass(struct http_merge *m, unsigned source)
{
    struct http_merge_source *s = &m->sources[source];
    const json_t *position = json_object_get(hit_at(s, s->passed++), "position");

    strlcpy(s->position, json_string_value(position), sizeof(s->position));
    leave_page_if_passed(s);
}

json_t *http_merge_cursor(const struct http_merge *m)
{
    char text[SEARCH_SHARES_MAX * SEARCH_POSITION_SIZE] = "";

    if (!http_merge_has_more(m)) return json_null();
    for (unsigned i = 0; i < m->count; i++) {
        const struct http_merge_source *s = &m->sources[i];
        const char *position = s->position[0] != '\0' ? s->position : at_start;

        if (i > 0) strlcat(text, ".", sizeof(text));
        strlcat(text, s->has_ended ? at_end : position, sizeof(text));
    }
    return json_string(text);
}
