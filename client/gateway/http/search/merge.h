/* merge.h - merges the pages of several shares by score, and keeps a position in each share.
 *
 * A cursor is the list of these positions, so any gateway with the same shares can go on from it.
 * Hits are first picked and later passed, because the caller may use fewer than it has checked. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_SEARCH_MERGE_H
#define SHERD_CLIENT_GATEWAY_HTTP_SEARCH_MERGE_H

#include "client/gateway/http/search/share.h"

struct http_merge {
    unsigned count;
    struct http_merge_source {
        char position[SEARCH_POSITION_SIZE]; /* empty: at the beginning */
        bool has_ended, is_missing;
        json_t *page;
        size_t picked, passed; /* of the page's hits */
    } sources[SEARCH_SHARES_MAX];
};

/* An empty cursor is the beginning. Returns false if it is not one for so many sources. */
bool http_merge_init(struct http_merge *m, unsigned count, struct sherd_bytes cursor);
void http_merge_fini(struct http_merge *m);

/* Whether the source is still to be asked. */
bool http_merge_is_open(const struct http_merge *m, unsigned source);
bool http_merge_has_more(const struct http_merge *m);

/* Takes over the page that follows the source's position. NULL: the source is missing. */
void http_merge_give(struct http_merge *m, unsigned source, json_t *page);

/* Returns the best hit that was not picked yet, which stays the page's. It is NULL if there is
 * none, or if a source's next page could have a better one. */
json_t *http_merge_pick(struct http_merge *m, unsigned *source);

/* Moves the source's position past the first of its hits that was not passed yet. */
void http_merge_pass(struct http_merge *m, unsigned source);

/* Returns a new string, or JSON's null at the end. */
json_t *http_merge_cursor(const struct http_merge *m);

#endif
