/* ranking.h - orders a window of matches by BM25, and names a place in that order.
 *
 * A window is up to SEARCH_WINDOW matches with consecutive ids. Its statistics come from those
 * matches alone. That bounds the cost of a common word, and no score depends on a document that the
 * user may not read. A position carries the statistics along, so a document that does not change
 * keeps its place from page to page. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_RANKING_H
#define SHERD_CLIENT_GATEWAY_SEARCH_RANKING_H

#include "client/gateway/search/snippet.h"
#include "client/gateway/search/syntax.h"

struct search_match {
    int64_t id;
    uint32_t length;                  /* of the document, in words */
    uint8_t counts[SEARCH_TERMS_MAX]; /* of each term in it, up to 255 */
    struct search_spots spots;
};

struct search_rank {
    uint32_t score; /* in millionths */
    int64_t id;
    const struct search_match *match;
};

struct search_window {
    int64_t newest, oldest; /* ids */
    uint32_t mean_length;
    uint8_t weights[SEARCH_TERMS_MAX];
    size_t terms;
};

/* Makes the window of these matches, of which there is at least one, the newest first. */
void search_window_measure(struct search_window *window, const struct search_match *matches,
                           size_t count);

/* Fills `ranks`, the best first. */
void search_window_rank(const struct search_window *window, const struct search_match *matches,
                        size_t count, struct search_rank *ranks);

/* Negative if `a` comes before `b`. */
int search_rank_compare(const struct search_rank *a, const struct search_rank *b);

void search_position_format(const struct search_window *window, const struct search_rank *rank,
                            char out[SEARCH_POSITION_SIZE]);
bool search_position_parse(const char *text, struct search_window *window,
                           struct search_rank *rank);

#endif
