/* search.h - this gateway's full-text indexes, one for each namespace whose rule `search` is on.
 *
 * The indexes follow the change feed in threads of their own, so they lag behind the cluster. A hit
 * therefore names the version that matched, and the caller must compare it with the cluster's
 * before it shows the hit. Any thread may call these functions. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_SEARCH_H
#define SHERD_CLIENT_GATEWAY_SEARCH_SEARCH_H

#include <sherd/sherd.h>

#include "client/gateway/search/settings.h"

enum {
    SEARCH_QUERY_BYTES_MAX = 1024,
    SEARCH_HITS_MAX = 1000,   /* of one call */
    SEARCH_WINDOW = 10000,    /* so many matches are ranked together, the newest first */
    SEARCH_TIMEOUT_MS = 2000, /* the default */
    SEARCH_SHARES_MAX = 16,
    SEARCH_POSITION_SIZE = 128, /* with the closing zero */
    SEARCH_SNIPPET_SIZE = 320,  /* likewise */
    SEARCH_MARKS_MAX = 12,
    SEARCH_MESSAGE_SIZE = 256,
};

struct search;
struct sherd_metrics;

struct search_query {
    const char *ns;
    struct sherd_bytes text;   /* the query as the user wrote it */
    struct sherd_bytes prefix; /* only keys that begin with it are seen */
    const char *after;         /* the `position` of a hit of the same query; NULL or empty: none */
    size_t limit;              /* from 1 to SEARCH_HITS_MAX */
    uint32_t timeout_ms;       /* 0: SEARCH_TIMEOUT_MS */
};

struct search_hit {
    struct sherd_bytes key;
    struct sherd_version version;
    double score;                      /* higher is better; the scores of shares are comparable */
    char snippet[SEARCH_SNIPPET_SIZE]; /* plain UTF-8, with an ellipsis where it was cut */
    struct search_mark {
        uint16_t start, end; /* in bytes of `snippet`; they ascend and do not overlap */
    } marks[SEARCH_MARKS_MAX];
    size_t mark_count;
    char position[SEARCH_POSITION_SIZE]; /* to go on after this hit; only 0-9, a-f and '-' */
};

enum search_status {
    SEARCH_OK,
    SEARCH_OFF, /* the namespace has no index here: its rule is off, or was set a moment ago */
    SEARCH_BAD_QUERY,
    SEARCH_BAD_POSITION,
    SEARCH_TIMEOUT,
    SEARCH_FAILED, /* of memory or disk */
};

struct search_result {
    enum search_status status;
    char message[SEARCH_MESSAGE_SIZE]; /* unless SEARCH_OK: a sentence in UTF-8 for the user */
    struct search_hit *hits;           /* the best first, within each window */
    size_t count;
    bool has_more;    /* hits follow the last one */
    bool is_windowed; /* there are more matches than SEARCH_WINDOW */
    bool is_building; /* the index has not caught up with the cluster, so hits may be missing */
};

/* Starts the threads. Returns NULL, logged, if it cannot. Both arguments must outlive it. */
struct search *search_start(const struct sherd_options *cluster,
                            const struct search_settings *settings);

/* No query may be under way. NULL is allowed. */
void search_stop(struct search *search);

/* Blocks for up to the query's time limit, so an event loop must not call it. Several threads may
 * search at once. *out is always filled, and the caller's, for search_result_fini(). */
void search_run(struct search *search, const struct search_query *query, struct search_result *out);
void search_result_fini(struct search_result *result);

void search_report(struct search *search, struct sherd_metrics *out);

#endif
