/* origin_url.h - the syntax of an origin's URL, for those who set one and those who use one.
 *
 *   file:///FOLDER                http://HOST[:PORT][/PATH]    https://HOST[:PORT][/PATH]
 *   s3://BUCKET[/PATH]            redis://HOST[:PORT][/DATABASE[/PREFIX]]
 *   memcached://HOST[:PORT][/PREFIX] */
#ifndef SHERD_CLIENT_BASE_ORIGIN_URL_H
#define SHERD_CLIENT_BASE_ORIGIN_URL_H

#include <sherd/base.h>

#include "coord/base/limits.h"

enum sherd_origin_scheme {
    SHERD_SCHEME_FILE,
    SHERD_SCHEME_HTTP,
    SHERD_SCHEME_HTTPS,
    SHERD_SCHEME_S3,
    SHERD_SCHEME_REDIS,
    SHERD_SCHEME_MEMCACHED,
    SHERD_SCHEMES,
};

struct sherd_origin_url {
    enum sherd_origin_scheme scheme;
    char host[SHERD_ORIGIN_BYTES_MAX]; /* or bucket; in lower case, without brackets */
    uint16_t port;                     /* 0 for file and s3 */
    int database;                      /* of Redis; -1 if none is named */
    /* What stands before each key, decoded, without a leading '/'. For all but Redis and memcached
     * it is empty or ends in '/'. */
    char prefix[SHERD_ORIGIN_BYTES_MAX];
};

/* Returns NULL, or a static sentence that says what is wrong. It never repeats the text, which may
 * hold a password. */
const char *sherd_origin_url_parse(const char *text, struct sherd_origin_url *out);

/* Whether `path` stays below the folder to which it is appended, and is the only spelling of its
 * place: it has no control character, and no part that is empty, "." or "..". Some servers take a
 * backslash for a slash and ignore what follows a semicolon, so "..\" and "..;" count as "..". */
bool sherd_origin_is_plain_path(struct sherd_bytes path);

#endif
