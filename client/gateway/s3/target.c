#include "client/gateway/s3/target.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "client/base/utf8.h"
#include "client/gateway/web/syntax.h"

/* Whether the host is the domain or lies under it. *label is what comes before the domain. */
static bool is_in_domain(const char *host, const char *domain, struct sherd_bytes *label)
{
    size_t size = strcspn(host, ":"), suffix = strlen(domain);

    if (size < suffix || strncasecmp(host + size - suffix, domain, suffix) != 0) return false;
    if (size > suffix && host[size - suffix - 1] != '.') return false;
    *label = (struct sherd_bytes){host, size > suffix ? size - suffix - 1 : 0};
    return true;
}

/* The buffer has room for all, so what it holds never moves. */
static bool decode(struct s3_target *t, struct sherd_bytes text, bool is_query,
                   struct sherd_bytes *out)
{
    size_t start = t->text.size;

    if (!http_percent_decode(text, is_query, &t->text)) return false;
    *out = (struct sherd_bytes){t->text.data + start, t->text.size - start};
    gateway_buffer_add(&t->text, "", 1);
    return true;
}

static enum s3_error parse_query(struct s3_target *t, struct sherd_bytes query)
{
    while (query.size != 0) {
        struct sherd_bytes value = http_split(&query, '&'), name;

        if (value.size == 0) continue;
        if (t->parameter_count == S3_PARAMETERS_MAX) return S3_INVALID_ARGUMENT;
        if (!decode(t, http_split(&value, '='), true, &name) || !decode(t, value, true, &value) ||
            strlen(name.data) != name.size)
            return S3_INVALID_URI;
        if (s3_target_parameter(t, name.data).data) return S3_INVALID_ARGUMENT;
        t->parameters[t->parameter_count++] = (struct s3_parameter){name.data, value};
    }
    return S3_OK;
}

static enum s3_error parse_path(struct s3_target *t, struct sherd_bytes path,
                                struct sherd_bytes label)
{
    if (!decode(t, path, false, &t->key)) return S3_INVALID_URI;
    if (label.size == 0 && path.size == 0) return S3_OK;

    struct sherd_bytes name = label.size != 0 ? label : http_split(&t->key, '/');
    if (name.size >= sizeof(t->bucket)) return S3_INVALID_BUCKET_NAME;
    memcpy(t->bucket, name.data, name.size);
    for (size_t i = 0; i < label.size; i++)
        t->bucket[i] = (char)(tolower)((unsigned char)t->bucket[i]);
    if (!s3_bucket_is_name((struct sherd_bytes){t->bucket, name.size}))
        return S3_INVALID_BUCKET_NAME;
    if (t->key.size > S3_KEY_MAX) return S3_KEY_TOO_LONG;
    /* A zero ends the object's key within the key of an upload. */
    return sherd_is_utf8(t->key) && !memchr(t->key.data, '\0', t->key.size) ? S3_OK
                                                                            : S3_INVALID_URI;
}

enum s3_error s3_target_parse(struct s3_target *t, const char *target, const char *host,
                              const char *domain)
{
    struct sherd_bytes label = {0};

    if (*target != '/') return S3_INVALID_URI;
    if (host && !(domain && is_in_domain(host, domain, &label)))
        is_in_domain(host, "localhost", &label);

    struct sherd_bytes query = http_text(target + 1);
    if (!gateway_buffer_reserve(&t->text, query.size + 2 * (size_t)S3_PARAMETERS_MAX + 2))
        return S3_SLOW_DOWN;

    enum s3_error error = parse_path(t, http_split(&query, '?'), label);
    return error != S3_OK ? error : parse_query(t, query);
}

void s3_target_fini(struct s3_target *t) { gateway_buffer_fini(&t->text); }

struct sherd_bytes s3_target_parameter(const struct s3_target *t, const char *name)
{
    for (size_t i = 0; i < t->parameter_count; i++)
        if (strcmp(t->parameters[i].name, name) == 0) return t->parameters[i].value;
    return (struct sherd_bytes){0};
}
