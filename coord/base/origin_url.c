#include "coord/base/origin_url.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What follows the scheme of a URL. NULL: no origin has this scheme. */
static const char *behind_scheme(const char *url)
{
    static const char *const schemes[] = {"file://", "http://",  "https://",
                                          "s3://",   "redis://", "memcached://"};

    for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++) {
        size_t size = 0;

        while (schemes[i][size] != '\0' && url[size] == schemes[i][size])
            size++;
        if (schemes[i][size] == '\0') return url + size;
    }
    return NULL;
}

const char *sherd_origin_url_fault(const char *url)
{
    const char *rest = behind_scheme(url);
    bool is_file = url[0] == 'f';

    if (url[0] == '\0') return NULL;
    if (!rest)
        return "it must begin with file://, http://, https://, s3://, redis:// or memcached://";
    for (const char *at = rest; *at != '\0'; at++) {
        if ((uint8_t)*at < ' ' || (uint8_t)*at > '~')
            return "it must be printable ASCII; write other bytes as %XX";
        if (*at == '@' && !is_file)
            return "it must not contain credentials or any '@', because every client can read it; "
                   "servers take credentials from a file";
    }
    if (is_file) return rest[0] == '/' ? NULL : "it needs an absolute path, as in file:///srv/data";
    return rest[0] != '\0' && rest[0] != '/' ? NULL : "it lacks a host";
}
