/* snippet.h - cuts the passage that shows why a document matched. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_SNIPPET_H
#define SHERD_CLIENT_GATEWAY_SEARCH_SNIPPET_H

#include "client/gateway/search/search.h"
#include "client/gateway/search/words.h"

/* Where the first terms of a query occur in a document, in ascending order. */
struct search_spots {
    struct search_spot {
        uint32_t first; /* the number of a word in the document */
        uint16_t words;
        uint8_t term;
    } all[SEARCH_MARKS_MAX];
    size_t count;
};

/* Fills the snippet and the marks of a hit that is all zero. */
void search_snippet(const struct search_words *words, struct sherd_bytes text,
                    const struct search_spots *spots, struct search_hit *hit);

#endif
