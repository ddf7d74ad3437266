/* command.h - what a Redis command is, and the helpers that commands share.
 *
 * A command is a function from its arguments, the items of its keys and the time to one reply and
 * changes of those items. It has no other effect, because it is called again after a conflict
 * (core/jobs.h). So the same function serves a command alone, inside MULTI and in a script. A
 * command that replies with an error changes nothing. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_COMMAND_H
#define SHERD_CLIENT_GATEWAY_REDIS_COMMAND_H

#include "client/gateway/core/identity.h"
#include "client/gateway/redis/parser.h"
#include "client/gateway/redis/text.h"
#include "client/gateway/redis/writer.h"

#define REDIS_ERROR_SYNTAX     "ERR syntax error"
#define REDIS_ERROR_INTEGER    "ERR value is not an integer or out of range"
#define REDIS_ERROR_FLOAT      "ERR value is not a valid float"
#define REDIS_ERROR_MEMORY     "ERR the gateway is out of memory"
#define REDIS_ERROR_REPLY_SIZE "ERR reply too large: the limit is 128 MiB; nothing changed"
#define REDIS_ERROR_PATTERN    "ERR pattern too costly: the limit is 16 million comparisons"
#define REDIS_ERROR_TYPE       "WRONGTYPE Operation against a key holding the wrong kind of value"

/* The version of Redis that the gateway behaves as. Clients choose their commands by it. */
#define REDIS_VERSION "7.0.15"

enum { REDIS_NAME_SIZE = 256 };

/* What the connections of one thread share. */
struct redis_thread {
    struct gateway_thread *gateway;
    struct gateway_sign_ins *sign_ins;
    struct redis_table *table;
    struct redis_parsed parsed;
};

/* The settings of a connection. A transaction or a script works on a copy. */
struct redis_client {
    uint64_t id, opened_ms;
    struct gateway_identity *identity; /* in the session */
    unsigned database;
    bool is_resp3;
    char name[REDIS_NAME_SIZE];
};

struct redis_call {
    const struct redis_command *command;
    const struct sherd_bytes *args; /* the first is the command's name */
    size_t count;
    struct gateway_key *keys; /* see redis_item() */
    size_t key_count;
    uint64_t now_ms;
    struct redis_writer *out;
    struct redis_client *client; /* only for commands without keys, and for scripts */
    struct redis_thread *thread;
    struct redis_request *request;         /* the job that it runs in, if any */
    struct gateway_connection *connection; /* if it runs at once, and not in a job */
    bool must_wait; /* set by a sign-in, which then has no reply yet and is called again */
};

/* The keys of one call: `key_count` arguments, `step` apart. */
struct redis_plan {
    const struct sherd_bytes *args;
    size_t count;
    size_t first, key_count, step;
    enum gateway_need need;
    unsigned database, last_database; /* the second is that of the last key */
};

enum {
    REDIS_WRITES = 1 << 0,
    REDIS_NO_SCRIPT = 1 << 1, /* a script may not call it */
    REDIS_SCRIPT = 1 << 2,    /* it may use the functions of nested.h */
    /* The next two may leave `out` empty, and take a place among the replies to fill later. */
    REDIS_CONTROL = 1 << 3, /* it acts on the connection, and MULTI does not queue it */
    REDIS_ALONE = 1 << 4,   /* nothing else of the connection runs meanwhile; not inside MULTI */
    /* Who may run a command that names no key (access.h). */
    REDIS_NO_AUTH = 1 << 5,   /* everybody, also before signing in */
    REDIS_ANY_USER = 1 << 6,  /* users of the namespace: it shows no key, or only their own */
    REDIS_ALL_KEYS = 1 << 7,  /* those of them who have no prefix */
    REDIS_MAY_SPLIT = 1 << 8, /* see `may_split` of struct gateway_job */
    REDIS_ONLY_ADDS = 1 << 9, /* see `only_adds` there */
    REDIS_COSTLY = 1 << 10,   /* it can take long, so its connection runs nothing else behind it */
};

/* A table of commands ends with an entry that has no name. */
struct redis_command {
    const char *name; /* in lower case; a subcommand's is like "script|load" */
    void (*run)(struct redis_call *call);
    int arity; /* the number of arguments with the name; -N: at least N */
    /* Positions of the keys among the arguments. 0: there are none; a last of -1: up to the end. */
    int first_key, last_key, key_step;
    enum gateway_need need;
    unsigned flags;
    /* Optional: corrects the plan that the fields above give. If the arguments are invalid it
     * leaves any plan that stays within them, and `run` replies with the error. */
    void (*plan)(struct redis_plan *plan);
    const struct redis_command *subcommands; /* chosen by the second argument, if there is one */
};

enum redis_type { REDIS_STRING, REDIS_HASH, REDIS_OTHER_TYPE };

static inline struct gateway *redis_gateway(const struct redis_call *call)
{
    return gateway_loop_gateway(call->thread->gateway->loop);
}

static inline struct gateway_item *redis_item(const struct redis_call *call, size_t index)
{
    return call->keys[index].item;
}

/* The type of an item that exists, and was read with GATEWAY_NEED_VALUE. */
enum redis_type redis_type_of(const struct gateway_item *item);

/* The name that TYPE gives to such an item, or "none" to one that does not exist. */
const char *redis_type_name(const struct gateway_item *item);

/* Each of the following replies with an error if it returns false or NULL. */

/* The item of a key that has no value, or a value of this type whose bytes are known. */
struct gateway_item *redis_typed_item(struct redis_call *call, size_t index, enum redis_type type);

/* Whether the bytes of an item are known, which those of a large value are not. */
bool redis_check_readable(struct redis_call *call, const struct gateway_item *item);

/* Whether a value of this size can be stored in the item. */
bool redis_check_size(struct redis_call *call, const struct gateway_item *item, uint64_t size);

/* Changes a value in place to a copy of `value`: it keeps its attributes and its expiry. If there
 * was none, the new value gets `new_attributes` and the namespace's time to live. */
bool redis_update(struct redis_call *call, struct gateway_item *item, struct sherd_bytes value,
                  struct sherd_bytes new_attributes);

bool redis_integer_argument(struct redis_call *call, size_t index, int64_t *out);
bool redis_database_argument(struct redis_call *call, size_t index, unsigned *out);

/* These reply with an error, if need be, as INCRBY and INCRBYFLOAT do. */
bool redis_add_integers(struct redis_call *call, int64_t a, int64_t b, int64_t *sum);
bool redis_add_floats(struct redis_call *call, long double a, long double b, long double *sum);

/* Whether the text is the number of a database. It sets *out only then, and writes no reply. */
bool redis_parse_database(struct sherd_bytes text, unsigned *out);

void redis_write_arity_error(struct redis_writer *out, const struct redis_command *command);

/* The error for an outcome other than SHERD_OK. */
void redis_write_failure(struct redis_writer *out, enum sherd_outcome outcome);

#endif
