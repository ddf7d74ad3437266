/* request.h - a request of any of memcached's three protocols, and its result.
 *
 * The parsers (parser.h) make requests, storage.h turns them into results, and each protocol writes
 * a result in its own form. A request names at most one key, and borrows only its value. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_REQUEST_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_REQUEST_H

#include <sherd/sherd.h>

#include "client/gateway/core/buffer.h"

/* Clients choose their features by the number, so it is that of the memcached that is followed. */
#define MEMCACHED_VERSION_TEXT "1.6.18-sherd"

#define MEMCACHED_SASL_MECHANISM "PLAIN"

enum {
    MEMCACHED_KEY_MAX = 250,
    MEMCACHED_OPAQUE_MAX = 31,
    MEMCACHED_META_FLAGS_MAX = 32,
    MEMCACHED_LINE_MAX = 4 << 20,
};

enum memcached_dialect { MEMCACHED_TEXT, MEMCACHED_META, MEMCACHED_BINARY };

enum memcached_command {
    MEMCACHED_IGNORE, /* bytes that get no reply */
    MEMCACHED_REFUSE, /* see `refusal` */
    MEMCACHED_NOOP,
    MEMCACHED_VERSION,
    MEMCACHED_STATS, /* `key` names the group */
    MEMCACHED_FLUSH,
    MEMCACHED_MECHANISMS, /* of SASL */
    MEMCACHED_SIGN_IN,    /* with SASL, `key` names the mechanism */

    /* These act on the key. */
    MEMCACHED_GET, /* with `has_exptime`, it also touches */
    MEMCACHED_SET,
    MEMCACHED_ADD,
    MEMCACHED_REPLACE,
    MEMCACHED_APPEND,
    MEMCACHED_PREPEND,
    MEMCACHED_INCREMENT,
    MEMCACHED_DECREMENT,
    MEMCACHED_DELETE,
};

enum memcached_status {
    MEMCACHED_OK,
    MEMCACHED_NOT_FOUND,
    MEMCACHED_NOT_STORED,
    MEMCACHED_EXISTS,

    /* These are errors. */
    MEMCACHED_NOT_A_NUMBER,
    MEMCACHED_TOO_LARGE,
    MEMCACHED_UNKNOWN_COMMAND,
    MEMCACHED_DENIED, /* this and the next two come with a reason */
    MEMCACHED_CLIENT_ERROR,
    MEMCACHED_SERVER_ERROR,
};

struct memcached_key {
    size_t size;
    char data[MEMCACHED_KEY_MAX];
};

struct memcached_request {
    enum memcached_dialect dialect;
    enum memcached_command command;
    const char *reason;            /* of the refusal; a constant */
    enum memcached_status refusal; /* a plain set may have one too, and then deletes the key */
    bool closes;                   /* the connection, after the reply */
    bool is_silent;                /* noreply: not even an error is sent */
    bool is_quiet;                 /* the expected reply is left out */

    struct memcached_key key;
    struct sherd_bytes value;
    uint32_t flags;
    bool has_value; /* for the parser: value.size bytes follow the line or the key */
    bool has_exptime, has_cas;
    int64_t exptime; /* as the protocol gives it: 0, seconds from now, a Unix time, or negative */
    uint64_t cas, delta, initial;
    bool wants_value, wants_cas;

    bool creates; /* a key that is missing */
    int64_t create_exptime;
    bool may_win; /* the right to fetch a stale value anew, or one that expires before this: */
    int64_t recache_exptime;
    bool is_read_only; /* its user may not write, and so never wins */
    bool invalidates;  /* marks the value as stale, where it would be deleted or the token is old */

    /* What only the reply needs. */
    struct {
        bool is_retrieval; /* get, gets, gat or gats, which make one request for each key */
        bool is_first, is_last;
    } text;
    struct {
        bool is_debug, is_base64;
        char flags[MEMCACHED_META_FLAGS_MAX], opaque[MEMCACHED_OPAQUE_MAX + 1];
        struct memcached_key given_key;
    } meta;
    struct {
        uint8_t opcode;
        bool wants_key;
        uint32_t opaque;
    } binary;
};

struct memcached_result {
    enum memcached_status status;
    const char *reason;
    struct gateway_buffer value; /* if it was wanted. For stats: names and values, as words */
    uint64_t size, cas, number;
    uint32_t flags;
    int64_t ttl_s; /* -1: it never expires */
    bool is_created, is_stale, has_won, has_other_winner;
};

static inline void memcached_refuse(struct memcached_request *r, enum memcached_status status,
                                    const char *reason)
{
    if (r->command == MEMCACHED_REFUSE) return; /* the first fault is the one to report */
    r->command = MEMCACHED_REFUSE;
    r->refusal = status;
    r->reason = reason;
}

static inline bool memcached_is_store(enum memcached_command command)
{
    return command >= MEMCACHED_SET && command <= MEMCACHED_PREPEND;
}

/* A client takes such a set for the end of the old value, so that goes even if the set fails. */
static inline bool memcached_is_plain_set(const struct memcached_request *r)
{
    return r->command == MEMCACHED_SET && !r->has_cas;
}

static inline bool memcached_takes_value(enum memcached_command command)
{
    return memcached_is_store(command) || command == MEMCACHED_SIGN_IN;
}

static inline bool memcached_is_arithmetic(enum memcached_command command)
{
    return command == MEMCACHED_INCREMENT || command == MEMCACHED_DECREMENT;
}

#endif
