#include "client/base/origin_url.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/base/conf_values.h"

#define BLANKS " \t\r\n"

static const struct {
    const char *start;
    uint16_t port; /* the default; 0: it has none */
} schemes[SHERD_SCHEMES] = {
    [SHERD_SCHEME_FILE] = {"file://",      0    },
      [SHERD_SCHEME_HTTP] = {"http://",      80   },
    [SHERD_SCHEME_HTTPS] = {"https://",     443  },
      [SHERD_SCHEME_S3] = {"s3://",        0    },
    [SHERD_SCHEME_REDIS] = {"redis://",     6379 },
      [SHERD_SCHEME_MEMCACHED] = {"memcached://", 11211},
};

static bool is_control(char c) { return (unsigned char)c < ' ' || c == '\x7f'; }

static bool has_dot_part(const char *part, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        size_t dots = 0;

        if (i > 0 && part[i - 1] != '\\') continue;
        while (i + dots < size && dots < 3 && part[i + dots] == '.')
            dots++;
        if (dots != 1 && dots != 2) continue;
        if (i + dots == size || part[i + dots] == '\\' || part[i + dots] == ';') return true;
    }
    return false;
}

bool sherd_origin_is_plain_path(struct sherd_bytes path)
{
    const char *text = path.data;
    size_t start = 0;

    for (size_t i = 0; i <= path.size; i++) {
        if (i < path.size && is_control(text[i])) return false;
        if (i < path.size && text[i] != '/') continue;
        if (i == start || has_dot_part(text + start, i - start)) return false;
        start = i + 1;
    }
    return true;
}

static bool is_host_name(const char *host)
{
    return isalnum((unsigned char)*host) &&
           host[strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789.-_")] == '\0';
}

static const char *take_host(const char **text, struct sherd_origin_url *url)
{
    bool is_ipv6 = **text == '[' && url->scheme != SHERD_SCHEME_S3;
    const char *host = *text + is_ipv6;
    size_t size = strcspn(host, is_ipv6 ? "]" : ":/");
    struct in6_addr address;

    for (size_t i = 0; i < size; i++)
        url->host[i] = (char)(tolower)((unsigned char)host[i]);
    *text = host + size;
    if (url->scheme == SHERD_SCHEME_FILE)
        return (size == 0 || strcmp(url->host, "localhost") == 0) && **text == '/'
                   ? NULL
                   : "it needs an absolute path, as in file:///srv/data";
    if (url->scheme == SHERD_SCHEME_S3)
        return is_host_name(url->host) && **text != ':'
                   ? NULL
                   : "s3:// is followed by a bucket; its endpoint belongs in origin_credentials";
    if (!is_ipv6) return is_host_name(url->host) ? NULL : "the host is missing or is no valid name";
    if (**text != ']' || inet_pton(AF_INET6, url->host, &address) != 1)
        return "the brackets hold no IPv6 address";
    ++*text;
    return NULL;
}

/* The number must end the text or a part of its path. */
static bool take_number(const char **text, uint64_t max, uint64_t *number)
{
    return sherd_conf_parse_digits(text, number) == 0 && *number <= max &&
           (**text == '\0' || **text == '/');
}

static const char *take_port(const char **text, struct sherd_origin_url *url)
{
    uint64_t port = 0;

    url->port = schemes[url->scheme].port;
    if (**text == '\0' || **text == '/') return NULL;
    if (*(*text)++ != ':' || !take_number(text, UINT16_MAX, &port) || port == 0)
        return "the port must be a number from 1 to 65535";
    url->port = (uint16_t)port;
    return NULL;
}

static const char *decode(const char *text, char *out)
{
    for (; *text != '\0'; text++, out++) {
        *out = *text;
        if (*text == '%') {
            if (!isxdigit((unsigned char)text[1]) || !isxdigit((unsigned char)text[2]))
                return "a '%' must be followed by two hexadecimal digits; write %25 for itself";
            *out = (char)strtol((char[]){text[1], text[2], '\0'}, NULL, 16);
            text += 2;
        }
        if (is_control(*out)) return "the path has a control character";
    }
    return NULL;
}

static const char *take_prefix(const char *text, struct sherd_origin_url *url)
{
    uint64_t database = 0;

    text += *text == '/';
    if (url->scheme == SHERD_SCHEME_REDIS && *text != '\0') {
        if (!take_number(&text, UINT16_MAX, &database))
            return "the path must begin with a database's number: redis://HOST/0/PREFIX";
        url->database = (int)database;
        text += *text == '/';
    }

    const char *fault = decode(text, url->prefix);
    size_t size = strlen(url->prefix);

    if (fault || size == 0 || url->scheme == SHERD_SCHEME_REDIS) return fault;
    if (url->scheme == SHERD_SCHEME_MEMCACHED)
        return strchr(url->prefix, ' ') ? "the keys of memcached cannot have a blank" : NULL;
    size -= url->prefix[size - 1] == '/';
    url->prefix[size] = '/';
    return sherd_origin_is_plain_path((struct sherd_bytes){url->prefix, size})
               ? NULL
               : "no part of the path may be empty, '.' or '..'";
}

static const char *parse_trimmed(const char *text, struct sherd_origin_url *url)
{
    while (url->scheme < SHERD_SCHEMES &&
           strncasecmp(text, schemes[url->scheme].start, strlen(schemes[url->scheme].start)) != 0)
        url->scheme++;
    if (url->scheme == SHERD_SCHEMES)
        return "it must begin with file://, http://, https://, s3://, redis:// or memcached://";
    text += strlen(schemes[url->scheme].start);
    if (memchr(text, '@', strcspn(text, "/")))
        return "it must not contain credentials, because every client can read it; servers take "
               "them from the file origin_credentials";
    if (strpbrk(text, "?#"))
        return "it cannot have a query or fragment; write %3F for '?' and %23 for '#'";

    const char *fault = take_host(&text, url);

    if (!fault) fault = take_port(&text, url);
    return fault ? fault : take_prefix(text, url);
}

const char *sherd_origin_url_parse(const char *text, struct sherd_origin_url *out)
{
    char trimmed[SHERD_ORIGIN_BYTES_MAX] = "";

    *out = (struct sherd_origin_url){.database = -1};
    if (strnlen(text, sizeof(trimmed)) == sizeof(trimmed)) return "it is longer than 255 bytes";
    text += strspn(text, BLANKS);

    size_t size = strlen(text);

    while (size > 0 && strchr(BLANKS, text[size - 1]))
        size--;
    for (size_t i = 0; i < size; i++)
        if ((unsigned char)text[i] < ' ' || (unsigned char)text[i] > '~')
            return "it must be printable ASCII; write other bytes as %XX";
    (void)snprintf(trimmed, sizeof(trimmed), "%.*s", (int)size, text);
    return parse_trimmed(trimmed, out);
}
