/* feed.h - a thread that keeps the index of one namespace in step with the change feed.
 *
 * A watch first reports every key that exists. The feed compares those versions with the index, so
 * a first build, a restart and a return after any failure are all the same procedure. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_FEED_H
#define SHERD_CLIENT_GATEWAY_SEARCH_FEED_H

#include "client/gateway/search/search.h"

struct search_feed;

/* Copies `ns` and `path`. Returns NULL if there is no memory or thread. */
struct search_feed *search_feed_start(const struct sherd_options *cluster,
                                      const struct search_settings *settings, const char *ns,
                                      const char *path);

/* Tells the thread to end, and does not wait. */
void search_feed_interrupt(struct search_feed *feed);

/* Waits for the thread, and leaves the file. No query may be under way. */
void search_feed_stop(struct search_feed *feed);

/* Any thread may call these. */
const char *search_feed_name(const struct search_feed *feed);
void search_feed_query(struct search_feed *feed, const struct search_query *query,
                       struct search_result *out);
void search_feed_report(struct search_feed *feed, struct sherd_metrics *out);

#endif
