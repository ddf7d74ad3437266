/* driver.h - what each kind of origin implements. Only backend.c calls a driver. */
#ifndef SHERD_SERVER_ORIGIN_BACKEND_DRIVER_H
#define SHERD_SERVER_ORIGIN_BACKEND_DRIVER_H

#include "client/base/origin_url.h"
#include "server/origin/backend/backend.h"
#include "server/origin/backend/credentials.h"

enum { SHERD_DRIVER_NAME_SIZE = SHERD_ORIGIN_BYTES_MAX + SHERD_KEY_BYTES_MAX };

/* It outlives the driver's state, and does not change meanwhile. */
struct sherd_driver_target {
    struct sherd_origin_url url;
    struct sherd_origin_credentials credentials;
    char folder[SHERD_CONF_PATH_BYTES_MAX]; /* of file://, without symbolic links */
};

struct sherd_driver_call {
    struct sherd_bytes key;
    struct sherd_bytes name; /* the URL's prefix and the key; a zero follows it */
    struct sherd_backend_sink sink;
    struct sherd_backend_source source;
    uint64_t deadline_us;
    struct sherd_backend_result result; /* OK at first */
};

/* A state is closed after any call that leaves its connection in doubt, and opened anew. */
struct sherd_driver {
    uint64_t value_bytes_max;
    /* Returns NULL, or why the origin has no place for this name. */
    const char *(*check_name)(struct sherd_bytes name);
    /* It does not connect. Returns NULL if memory has run out. */
    void *(*open)(const struct sherd_driver_target *target);
    void (*close)(void *state);
    void (*get)(void *state, struct sherd_driver_call *call);
    void (*put)(void *state, struct sherd_driver_call *call);
    void (*remove)(void *state, struct sherd_driver_call *call);
};

extern const struct sherd_driver sherd_driver_file, sherd_driver_http, sherd_driver_s3,
    sherd_driver_redis, sherd_driver_memcached;

/* Sets the status and the reason. Like the three that follow, it returns false if the call has
 * ended, which here is always. */
__attribute__((format(printf, 3, 4))) bool sherd_driver_end(struct sherd_driver_call *call,
                                                            enum sherd_backend_status status,
                                                            const char *format, ...);
bool sherd_driver_has_time(struct sherd_driver_call *call);
bool sherd_driver_deliver(struct sherd_driver_call *call, const void *data, size_t size);
bool sherd_driver_take(struct sherd_driver_call *call, void *buffer, size_t size);

/* A check_name for origins whose names are paths. */
const char *sherd_driver_check_path(struct sherd_bytes name);

#endif
