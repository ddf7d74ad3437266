/* index.h - writes the index of one namespace: an SQLite file with a row for each key.
 *
 * The table `docs` has each key's version and text, and the FTS5 table `words` has the words under
 * the same row id. A write gets a new id, so ids order the documents by age. Changes are invisible
 * until search_index_commit(). The first error sticks: later calls do nothing, and the commit
 * returns it. One thread owns an index; query.h reads the file through connections of its own. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_INDEX_H
#define SHERD_CLIENT_GATEWAY_SEARCH_INDEX_H

#include <sqlite3.h>

#include "client/gateway/search/search.h"

struct search_index;

/* Opens or creates the file. Returns a result code of SQLite. A file of another format or share
 * counts as damaged. */
int search_index_open(const char *path, const struct search_settings *settings,
                      struct search_index **out);
void search_index_close(struct search_index *index); /* NULL is allowed */

/* Whether this result code means that the file must be removed and built again. */
bool search_index_is_damaged(int rc);

/* Removes the files of an index that nobody has open. */
void search_index_remove(const char *path);

/* Between these two, the caller names every key that exists to search_index_has() or
 * search_index_put(). The end deletes all others. */
void search_index_begin_resync(struct search_index *index);
void search_index_end_resync(struct search_index *index);

bool search_index_has(struct search_index *index, struct sherd_bytes key,
                      struct sherd_version version);

/* Without a version, the key is noted as unread: its value could not be fetched. */
void search_index_put(struct search_index *index, struct sherd_bytes key,
                      const struct sherd_version *version, struct sherd_bytes value);
void search_index_delete(struct search_index *index, struct sherd_bytes key);

/* Hands out up to `limit` unread keys, those that have waited longest first. */
void search_index_each_unread(struct search_index *index, int limit,
                              void (*each)(void *context, struct sherd_bytes key), void *context);

int search_index_commit(struct search_index *index);

uint64_t search_index_keys(const struct search_index *index);

#endif
