#include "client/gateway/search/snippet.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define ELLIPSIS "\u2026"

enum { PASSAGE_BYTES = 240, LEAD_BYTES = 60 };

struct range {
    size_t start, end;
};

struct locator {
    const struct search_spots *spots;
    struct range ranges[SEARCH_MARKS_MAX]; /* of the spots, in bytes */
    uint32_t word;
};

static bool locate(void *context, size_t start, size_t end)
{
    struct locator *l = context;
    bool has_more = false;

    for (size_t i = 0; i < l->spots->count; i++) {
        const struct search_spot *spot = &l->spots->all[i];
        uint32_t last = spot->first + spot->words - 1;

        if (l->word == spot->first) l->ranges[i].start = start;
        if (l->word >= spot->first && l->word <= last) l->ranges[i].end = end;
        has_more |= l->word < last;
    }
    l->word++;
    return has_more;
}

/* Returns where the first passage with the most different terms has its first one. */
static size_t best_start(const struct locator *l)
{
    size_t best = 0;
    int most = 0;

    for (size_t i = 0; i < l->spots->count; i++) {
        size_t end = l->ranges[i].start + PASSAGE_BYTES - LEAD_BYTES;
        uint32_t terms = 0;

        for (size_t j = i; j < l->spots->count && l->ranges[j].start < end; j++)
            terms |= 1U << l->spots->all[j].term;
        if (__builtin_popcount(terms) <= most) continue;
        most = __builtin_popcount(terms);
        best = l->ranges[i].start;
    }
    return best;
}

/* It cuts at spaces where it can, and otherwise between characters. */
static struct range choose_passage(const char *text, size_t size, size_t anchor)
{
    struct range passage = {0, size};

    if (size <= PASSAGE_BYTES) return passage;
    if (anchor > LEAD_BYTES) passage.start = MIN(anchor - LEAD_BYTES, size - PASSAGE_BYTES);
    while (passage.start > 0 && passage.start < anchor && text[passage.start - 1] != ' ')
        passage.start++;
    if (size - passage.start <= PASSAGE_BYTES) return passage;
    passage.end = passage.start + PASSAGE_BYTES;
    while (passage.end > anchor && (text[passage.end] & 0xc0) == 0x80)
        passage.end--;
    for (size_t end = passage.end; end > anchor && end + LEAD_BYTES > passage.end; end--)
        if (text[end] == ' ') return (struct range){passage.start, end};
    return passage;
}

static void add_mark(struct search_hit *hit, size_t start, size_t end)
{
    struct search_mark *last = hit->mark_count > 0 ? &hit->marks[hit->mark_count - 1] : NULL;

    if (last && start <= last->end)
        last->end = (uint16_t)MAX(last->end, end);
    else
        hit->marks[hit->mark_count++] = (struct search_mark){(uint16_t)start, (uint16_t)end};
}

void search_snippet(const struct search_words *words, struct sherd_bytes text,
                    const struct search_spots *spots, struct search_hit *hit)
{
    struct locator l = {.spots = spots};

    search_words_each(words, text, locate, &l);

    struct range passage = choose_passage(text.data, text.size, best_start(&l));
    const char *before = passage.start > 0 ? ELLIPSIS : "";

    snprintf(hit->snippet, sizeof(hit->snippet), "%s%.*s%s", before,
             (int)(passage.end - passage.start), (const char *)text.data + passage.start,
             passage.end < text.size ? ELLIPSIS : "");
    for (size_t i = 0; i < spots->count; i++) {
        size_t start = MAX(l.ranges[i].start, passage.start);
        size_t end = MIN(l.ranges[i].end, passage.end);

        if (start < end)
            add_mark(hit, strlen(before) + start - passage.start,
                     strlen(before) + end - passage.start);
    }
}
