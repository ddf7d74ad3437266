#include "server/origin/backend/credentials.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    FILE_BYTES_MAX = 1 << 20,
    WEB = 1 << SHERD_SCHEME_HTTP | 1 << SHERD_SCHEME_HTTPS,
    S3 = 1 << SHERD_SCHEME_S3,
    REDIS = 1 << SHERD_SCHEME_REDIS,
};

#define FIELD(name, schemes) {#name, offsetof(struct sherd_origin_credentials, name), schemes}

static const struct field {
    const char *name;
    size_t offset;
    unsigned schemes;
} fields[] = {
    FIELD(user, WEB | REDIS), FIELD(password, WEB | REDIS), FIELD(token, WEB),
    FIELD(ca_path, WEB | S3), FIELD(endpoint, S3),          FIELD(region, S3),
    FIELD(access_key, S3),    FIELD(secret_key, S3),        FIELD(session_token, S3),
};

__attribute__((format(printf, 2, 3))) static bool refuse(char *reason, const char *format, ...)
{
    int used = snprintf(reason, SHERD_BACKEND_REASON_SIZE, "origin_credentials: ");
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(reason + used, SHERD_BACKEND_REASON_SIZE - (size_t)used, format, arguments);
    va_end(arguments);
    return false;
}

static json_t *read_file(const char *path, char *reason)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    json_t *all = NULL;
    json_error_t error;
    struct stat status;

    if (!file || fstat(fd, &status) != 0) {
        refuse(reason, "%s", strerror(errno));
    } else if (!S_ISREG(status.st_mode) || status.st_size > FILE_BYTES_MAX) {
        refuse(reason, "it must be a file of up to 1 MiB");
    } else if (status.st_mode & S_IROTH) {
        refuse(reason, "every user of this machine can read the file; chmod 600 it");
    } else {
        all = json_loadf(file, JSON_REJECT_DUPLICATES, &error);
        /* Jansson's own text quotes the file. */
        if (!all) refuse(reason, "line %d is no valid JSON, or repeats a name", error.line);
    }
    if (file)
        (void)fclose(file);
    else if (fd >= 0)
        close(fd);
    return all;
}

/* Returns how closely an entry for `pattern` fits `url`, or -1 if it does not cover it. */
static int fit_of(const struct sherd_origin_url *pattern, const struct sherd_origin_url *url)
{
    size_t size = strlen(pattern->prefix);
    int database = url->database < 0 ? 0 : url->database;

    if (pattern->scheme != url->scheme || pattern->port != url->port ||
        strcmp(pattern->host, url->host) != 0 || strncmp(pattern->prefix, url->prefix, size) != 0)
        return -1;
    if (pattern->database < 0) return (int)size;
    return pattern->database == database ? (int)size + 1 : -1;
}

/* *found is a reference of the caller's, or stays NULL. */
static bool find_entry(json_t *all, const struct sherd_origin_url *url, json_t **found,
                       char *reason)
{
    struct sherd_origin_url pattern;
    const char *name;
    json_t *entry;
    int best = -1, number = 0;

    if (!json_is_object(all)) return refuse(reason, "it must hold a JSON object");
    json_object_foreach(all, name, entry)
    {
        const char *fault = sherd_origin_url_parse(name, &pattern);

        number++;
        if (fault) return refuse(reason, "the URL of entry %d is wrong: %s", number, fault);
        if (!json_is_object(entry)) return refuse(reason, "entry %d must be an object", number);
        if (fit_of(&pattern, url) <= best) continue;
        best = fit_of(&pattern, url);
        json_decref(*found);
        *found = json_incref(entry);
    }
    return true;
}

static bool take_fields(struct sherd_origin_credentials *out, enum sherd_origin_scheme scheme,
                        char *reason)
{
    const struct field *end = fields + sizeof(fields) / sizeof(fields[0]);
    const char *name;
    json_t *value;

    json_object_foreach(out->entry, name, value)
    {
        const char *text = json_string_value(value);
        const struct field *field = fields;

        while (field < end && strcmp(field->name, name) != 0)
            field++;
        if (field == end || !(field->schemes & 1U << scheme))
            return refuse(reason, "this kind of origin has no \"%.20s\"", name);
        if (!text || *text == '\0' || strpbrk(text, "\r\n"))
            return refuse(reason, "\"%s\" must be one line of text", name);
        memcpy((char *)out + field->offset, &text, sizeof(text));
    }
    return true;
}

static bool check_s3(struct sherd_origin_credentials *c, char *reason)
{
    const struct sherd_origin_url *endpoint = &c->endpoint_url;

    if (!c->endpoint) return refuse(reason, "the bucket needs an entry with an \"endpoint\"");
    if (sherd_origin_url_parse(c->endpoint, &c->endpoint_url) || !(WEB & 1U << endpoint->scheme) ||
        endpoint->prefix[0] != '\0')
        return refuse(reason, "\"endpoint\" must be http(s)://HOST[:PORT], without a path");
    if (!c->access_key != !c->secret_key)
        return refuse(reason, "\"access_key\" and \"secret_key\" need each other");
    if (!c->region) c->region = "us-east-1";
    return true;
}

bool sherd_origin_credentials_load(const char *path, const struct sherd_origin_url *url,
                                   struct sherd_origin_credentials *out,
                                   char reason[SHERD_BACKEND_REASON_SIZE])
{
    sherd_origin_credentials_fini(out);
    if (*path != '\0') {
        json_t *all = read_file(path, reason);
        bool is_good = all && find_entry(all, url, &out->entry, reason);

        json_decref(all);
        if (!is_good || !take_fields(out, url->scheme, reason)) return false;
    }
    if (out->user && !out->password) return refuse(reason, "\"user\" needs a \"password\"");
    if (out->token && out->password) return refuse(reason, "give a \"token\" or a \"password\"");
    return url->scheme != SHERD_SCHEME_S3 || check_s3(out, reason);
}

void sherd_origin_credentials_fini(struct sherd_origin_credentials *credentials)
{
    json_decref(credentials->entry);
    *credentials = (struct sherd_origin_credentials){0};
}
