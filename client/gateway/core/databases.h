/* databases.h - how Redis's numbered databases share one namespace.
 *
 * Database 0 is the namespace's plain keys. The keys of database N begin with a mark, and N as one
 * hexadecimal digit. The mark is no valid UTF-8, so no text begins with it. It is stored data, and
 * must never change. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_DATABASES_H
#define SHERD_CLIENT_GATEWAY_CORE_DATABASES_H

#include <sherd/base.h>
#include <string.h>

#define GATEWAY_DATABASE_MARK "\377redisdb"

enum { GATEWAY_DATABASES = 16, GATEWAY_DATABASE_PREFIX_SIZE = sizeof(GATEWAY_DATABASE_MARK) };

/* Writes the prefix of a database's keys, and returns its size, which is 0 for database 0. */
static inline size_t gateway_database_prefix(unsigned database,
                                             char out[GATEWAY_DATABASE_PREFIX_SIZE])
{
    memcpy(out, GATEWAY_DATABASE_MARK, GATEWAY_DATABASE_PREFIX_SIZE);
    out[GATEWAY_DATABASE_PREFIX_SIZE - 1] = "0123456789abcdef"[database];
    return database == 0 ? 0 : GATEWAY_DATABASE_PREFIX_SIZE;
}

/* Whether a key of the namespace belongs to a database other than 0. */
static inline bool gateway_database_is_marked(struct sherd_bytes key)
{
    return key.size >= GATEWAY_DATABASE_PREFIX_SIZE &&
           memcmp(key.data, GATEWAY_DATABASE_MARK, GATEWAY_DATABASE_PREFIX_SIZE - 1) == 0;
}

#endif
