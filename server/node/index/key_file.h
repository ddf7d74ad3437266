/* key_file.h - a set of keys in a file, in the order of their bytes.
 *
 * The file is an LMDB database that is made by the first change, has no name afterwards, and is
 * never synced, so it ends with the process. Functions return a negative errno if they fail. */
#ifndef SHERD_SERVER_NODE_INDEX_KEY_FILE_H
#define SHERD_SERVER_NODE_INDEX_KEY_FILE_H

#include "server/node/index/key_tree.h"

struct sherd_key_file;

/* Only this process may use `directory`. Returns NULL if there is no memory. */
struct sherd_key_file *sherd_key_file_new(const char *directory);
void sherd_key_file_free(struct sherd_key_file *f);

/* Empties the set, and gives its space back. */
void sherd_key_file_clear(struct sherd_key_file *f);

enum sherd_key_file_change { SHERD_KEY_FILE_ADD, SHERD_KEY_FILE_REMOVE };

/* Takes up to `count` keys out of `keys`, from *at on, and adds them to the file or removes them
 * from it. *at then lies behind them, or is empty if no key follows. A failure changes nothing,
 * except that the set is empty after -ENOTRECOVERABLE. */
int sherd_key_file_apply(struct sherd_key_file *f, enum sherd_key_file_change change,
                         struct sherd_key_tree *keys, struct sherd_key_position *at, size_t count);

/* Finds the first key that is not below `from`, which must not lie in *out. Returns 1, or 0 if
 * there is none. */
int sherd_key_file_seek(struct sherd_key_file *f, struct sherd_bytes from,
                        struct sherd_key_position *out);

uint64_t sherd_key_file_bytes(const struct sherd_key_file *f);

#endif
