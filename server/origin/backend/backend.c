#include "server/origin/backend/backend.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/origin/backend/driver.h"
#include "server/origin/backend/folders.h"

static const struct sherd_driver *const drivers[SHERD_SCHEMES] = {
    [SHERD_SCHEME_FILE] = &sherd_driver_file,   [SHERD_SCHEME_HTTP] = &sherd_driver_http,
    [SHERD_SCHEME_HTTPS] = &sherd_driver_http,  [SHERD_SCHEME_S3] = &sherd_driver_s3,
    [SHERD_SCHEME_REDIS] = &sherd_driver_redis, [SHERD_SCHEME_MEMCACHED] = &sherd_driver_memcached,
};

struct sherd_backend {
    const struct sherd_driver *driver;
    void *state; /* NULL until the first call, and after a failure */
    struct sherd_driver_target target;
    char credentials_path[SHERD_CONF_PATH_BYTES_MAX];
};

static bool load_credentials(struct sherd_backend *backend, char reason[SHERD_BACKEND_REASON_SIZE])
{
    return sherd_origin_credentials_load(backend->credentials_path, &backend->target.url,
                                         &backend->target.credentials, reason);
}

static bool prepare(struct sherd_backend *backend, const char *url, const struct sherd_conf *conf,
                    char reason[SHERD_BACKEND_REASON_SIZE])
{
    struct sherd_driver_target *target = &backend->target;
    const char *fault = sherd_origin_url_parse(url, &target->url);

    if (fault) {
        (void)snprintf(reason, SHERD_BACKEND_REASON_SIZE, "the origin's URL is wrong: %s", fault);
        return false;
    }
    backend->driver = drivers[target->url.scheme];
    if (target->url.scheme == SHERD_SCHEME_FILE)
        return sherd_origin_folder_resolve(&target->url, conf, target->folder, reason);
    memcpy(backend->credentials_path, conf->origin.credentials, sizeof(backend->credentials_path));
    return load_credentials(backend, reason);
}

struct sherd_backend *sherd_backend_open(const char *url, const struct sherd_conf *conf,
                                         char reason[SHERD_BACKEND_REASON_SIZE])
{
    struct sherd_backend *backend = calloc(1, sizeof(*backend));

    if (backend && prepare(backend, url, conf, reason)) return backend;
    if (!backend) (void)snprintf(reason, SHERD_BACKEND_REASON_SIZE, "no memory left");
    sherd_backend_close(backend);
    return NULL;
}

static void disconnect(struct sherd_backend *backend)
{
    if (backend->state) backend->driver->close(backend->state);
    backend->state = NULL;
}

void sherd_backend_close(struct sherd_backend *backend)
{
    if (!backend) return;
    disconnect(backend);
    sherd_origin_credentials_fini(&backend->target.credentials);
    free(backend);
}

const char *sherd_backend_folder(const struct sherd_backend *backend)
{
    return backend->target.url.scheme == SHERD_SCHEME_FILE ? backend->target.folder : nullptr;
}

/* Gives the call its name, in `buffer`. Returns NULL, or why the key has none. */
static const char *name_call(const struct sherd_backend *backend, struct sherd_driver_call *call,
                             char buffer[SHERD_DRIVER_NAME_SIZE])
{
    size_t size = strlen(backend->target.url.prefix);

    if (call->key.size == 0 || call->key.size > SHERD_KEY_BYTES_MAX)
        return "the key is empty or too long";
    memcpy(buffer, backend->target.url.prefix, size);
    memcpy(buffer + size, call->key.data, call->key.size);
    size += call->key.size;
    buffer[size] = '\0';
    call->name = (struct sherd_bytes){buffer, size};
    return backend->driver->check_name ? backend->driver->check_name(call->name) : NULL;
}

static bool check_put(const struct sherd_backend *backend, struct sherd_driver_call *call,
                      char buffer[SHERD_DRIVER_NAME_SIZE])
{
    const char *fault = name_call(backend, call, buffer);
    uint64_t max = backend->driver->value_bytes_max;

    if (fault) return sherd_driver_end(call, SHERD_BACKEND_REFUSED, "%s", fault);
    return call->source.size <= max ||
           sherd_driver_end(call, SHERD_BACKEND_REFUSED,
                            "the origin takes values of up to %" PRIu64 " bytes", max);
}

/* The credentials are read for each new state, so a changed secret counts as soon as the origin
 * has refused the old one. */
static bool make_ready(struct sherd_backend *backend, struct sherd_driver_call *call)
{
    char reason[SHERD_BACKEND_REASON_SIZE];

    if (backend->state) return true;
    if (!load_credentials(backend, reason))
        return sherd_driver_end(call, SHERD_BACKEND_FAILED, "%s", reason);
    backend->state = backend->driver->open(&backend->target);
    return backend->state || sherd_driver_end(call, SHERD_BACKEND_FAILED, "no memory left");
}

static struct sherd_backend_result run(struct sherd_backend *backend,
                                       struct sherd_driver_call *call,
                                       void (*operation)(void *, struct sherd_driver_call *))
{
    if (!sherd_driver_has_time(call) || !make_ready(backend, call)) return call->result;
    operation(backend->state, call);
    if (call->result.status == SHERD_BACKEND_OK || call->result.status == SHERD_BACKEND_ABSENT)
        call->result.is_uncertain = false;
    else
        disconnect(backend);
    return call->result;
}

struct sherd_backend_result sherd_backend_check(const struct sherd_backend *backend,
                                                struct sherd_bytes key, uint64_t size)
{
    struct sherd_driver_call call = {.key = key, .source.size = size};
    char name[SHERD_DRIVER_NAME_SIZE];

    (void)check_put(backend, &call, name);
    return call.result; // NOLINT(clang-analyzer-core.StackAddressEscape): only `call` points there
}

struct sherd_backend_result sherd_backend_get(struct sherd_backend *backend, struct sherd_bytes key,
                                              struct sherd_backend_sink sink, uint64_t deadline_us)
{
    struct sherd_driver_call call = {.key = key, .sink = sink, .deadline_us = deadline_us};
    char name[SHERD_DRIVER_NAME_SIZE];

    if (name_call(backend, &call, name))
        return (struct sherd_backend_result){.status = SHERD_BACKEND_ABSENT};
    return run(backend, &call, backend->driver->get);
}

struct sherd_backend_result sherd_backend_put(struct sherd_backend *backend, struct sherd_bytes key,
                                              struct sherd_backend_source source,
                                              uint64_t deadline_us)
{
    struct sherd_driver_call call = {.key = key, .source = source, .deadline_us = deadline_us};
    char name[SHERD_DRIVER_NAME_SIZE];

    if (!check_put(backend, &call, name)) return call.result;
    return run(backend, &call, backend->driver->put);
}

struct sherd_backend_result sherd_backend_delete(struct sherd_backend *backend,
                                                 struct sherd_bytes key, uint64_t deadline_us)
{
    struct sherd_driver_call call = {.key = key, .deadline_us = deadline_us};
    char name[SHERD_DRIVER_NAME_SIZE];

    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): only `call` points to `name`. */
    if (name_call(backend, &call, name)) return call.result;
    return run(backend, &call, backend->driver->remove);
}
