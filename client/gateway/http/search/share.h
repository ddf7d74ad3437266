/* share.h - gets one page of matches from one share of an index: from this gateway's own, or from
 * the gateway that keeps it. Both give the JSON of a reply to a request with `share`. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_SEARCH_SHARE_H
#define SHERD_CLIENT_GATEWAY_HTTP_SEARCH_SHARE_H

#include "client/gateway/core/loop.h"
#include "client/gateway/http/json.h"
#include "client/gateway/search/search.h"

struct http_share_question {
    const struct gateway *gateway;
    struct search_query query; /* without `after` */
    const char *authorization; /* the caller's header, so that its rights count; it may be NULL */
};

struct http_share_answer {
    enum search_status status; /* SEARCH_FAILED for any gateway that gave no usable answer */
    char message[SEARCH_MESSAGE_SIZE];
    json_t *page; /* with SEARCH_OK, and then the caller's */
};

/* Blocks for a few seconds at most. Each hit of the page has a key, a version, a score, a snippet
 * and a position. `share` counts from 0. */
void http_share_ask(const struct http_share_question *question, unsigned share, const char *after,
                    struct http_share_answer *out);

/* Whether the text has the form of a position, which is never empty. */
bool http_share_is_position(struct sherd_bytes text);

/* Returns what is wrong with the gateway's list of peers, or NULL. */
const char *http_share_check_peers(const struct gateway *gateway);

#endif
