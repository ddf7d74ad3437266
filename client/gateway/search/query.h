/* query.h - answers one query from the file of an index, through a connection of its own. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_QUERY_H
#define SHERD_CLIENT_GATEWAY_SEARCH_QUERY_H

#include "client/gateway/search/search.h"

/* Fills *out, but for `is_building`. Without a `path`, the index counts as empty. Returns false if
 * the file turned out to be damaged. */
bool search_query_file(const char *path, const struct search_query *query,
                       struct search_result *out);

#endif
