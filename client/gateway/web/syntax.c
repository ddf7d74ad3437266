#include "client/gateway/web/syntax.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <sherd/sherd.h>
#include <stdckdint.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

struct sherd_bytes http_text(const char *text) { return (struct sherd_bytes){text, strlen(text)}; }

bool http_bytes_equal(struct sherd_bytes a, struct sherd_bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

bool http_text_is(struct sherd_bytes bytes, const char *text)
{
    return http_bytes_equal(bytes, http_text(text));
}

struct sherd_bytes http_split(struct sherd_bytes *rest, char separator)
{
    const char *start = rest->data;
    const char *end = rest->size != 0 ? memchr(start, separator, rest->size) : NULL;
    size_t size = end ? (size_t)(end - start) : rest->size;

    *rest = end ? (struct sherd_bytes){end + 1, rest->size - size - 1} : http_text("");
    return (struct sherd_bytes){start, size};
}

bool http_parse_number(struct sherd_bytes text, uint64_t *out)
{
    const unsigned char *digits = text.data;

    *out = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (!isdigit(digits[i])) return false;
        if (ckd_mul(out, *out, 10) || ckd_add(out, *out, digits[i] - '0')) *out = UINT64_MAX;
    }
    return text.size != 0;
}

static int hex_digit(unsigned char c)
{
    return isdigit(c) ? c - '0' : c - (isupper(c) ? 'A' : 'a') + 10;
}

bool http_percent_decode(struct sherd_bytes text, bool is_query, struct gateway_buffer *out)
{
    const unsigned char *in = text.data;

    for (size_t i = 0; i < text.size; i++) {
        unsigned char byte = is_query && in[i] == '+' ? ' ' : in[i];

        if (byte == '%') {
            if (text.size - i < 3 || !isxdigit(in[i + 1]) || !isxdigit(in[i + 2])) return false;
            byte = (unsigned char)(hex_digit(in[i + 1]) * 16 + hex_digit(in[i + 2]));
            i += 2;
        }
        gateway_buffer_add(out, &byte, 1);
    }
    return true;
}

const char *http_skip_origin(const char *target)
{
    if (strncasecmp(target, "http://", strlen("http://")) != 0 &&
        strncasecmp(target, "https://", strlen("https://")) != 0)
        return target;

    const char *host = strchr(target, '/') + strlen("//");
    return host + strcspn(host, "/?");
}

bool http_path_matches(const char *pattern, struct sherd_bytes path, struct sherd_bytes *ns,
                       struct sherd_bytes *key)
{
    struct sherd_bytes wanted = http_text(pattern);

    *ns = *key = (struct sherd_bytes){0};
    while (!http_text_is(wanted, "{key}")) {
        size_t left = wanted.size;
        struct sherd_bytes name = http_split(&wanted, '/');
        size_t size = path.size;
        struct sherd_bytes segment = http_split(&path, '/');
        bool is_last = name.size == left;

        if (is_last != (segment.size == size)) return false;
        if (http_text_is(name, "{ns}"))
            *ns = segment;
        else if (http_text_is(name, "{id}") && segment.size != 0)
            *key = segment;
        else if (!http_bytes_equal(name, segment))
            return false;
        if (is_last) return true;
    }
    *key = path;
    return true;
}

static bool find_parameter(struct sherd_bytes list, char separator, struct sherd_bytes name,
                           struct sherd_bytes *value)
{
    while (list.size != 0) {
        *value = http_split(&list, separator);
        if (http_bytes_equal(http_split(value, '='), name)) return true;
    }
    return false;
}

bool http_query_find(struct sherd_bytes query, const char *name, struct sherd_bytes *value)
{
    return find_parameter(query, '&', http_text(name), value);
}

bool http_query_has_only(struct sherd_bytes query, const char *names)
{
    while (query.size != 0) {
        struct sherd_bytes value = http_split(&query, '&');

        if (value.size == 0) continue;

        struct sherd_bytes name = http_split(&value, '=');
        if (!find_parameter(http_text(names), ' ', name, &value) ||
            find_parameter(query, '&', name, &value))
            return false;
    }
    return true;
}

enum http_range http_parse_range(const char *header, uint64_t size, uint64_t *first,
                                 uint64_t *length)
{
    static const char unit[] = "bytes=";
    uint64_t from = 0, to = UINT64_MAX;

    if (strncasecmp(header, unit, strlen(unit)) != 0 || !strchr(header, '-'))
        return HTTP_RANGE_WHOLE;

    struct sherd_bytes right = http_text(header + strlen(unit));
    struct sherd_bytes left = http_split(&right, '-');
    if (left.size == 0) {
        uint64_t suffix = 0;

        if (!http_parse_number(right, &suffix) || (size == 0 && suffix != 0))
            return HTTP_RANGE_WHOLE;
        from = size - MIN(suffix, size);
    } else if (!http_parse_number(left, &from) ||
               (right.size != 0 && !http_parse_number(right, &to)) || to < from) {
        return HTTP_RANGE_WHOLE;
    }
    if (from >= size) return HTTP_RANGE_OUTSIDE;
    *first = from;
    *length = MIN(to, size - 1) - from + 1;
    return HTTP_RANGE_PART;
}

enum http_match http_match_tags(const char *list, const char *tag, bool allows_weak)
{
    enum http_match match = HTTP_MATCH_MALFORMED;

    if (strcmp(list, "*") == 0) return tag ? HTTP_MATCH_YES : HTTP_MATCH_NO;
    while (*(list += strspn(list, ", \t")) != '\0') {
        bool is_weak = strncmp(list, "W/", 2) == 0;
        const char *open = is_weak ? list + 2 : list;
        const char *close = *open == '"' ? strchr(open + 1, '"') : NULL;

        if (!close) return HTTP_MATCH_MALFORMED;

        struct sherd_bytes found = {open + 1, (size_t)(close - open - 1)};
        if (tag && (allows_weak || !is_weak) && http_text_is(found, tag)) match = HTTP_MATCH_YES;
        if (match != HTTP_MATCH_YES) match = HTTP_MATCH_NO;
        list = close + 1 + strspn(close + 1, " \t");
        if (*list != ',' && *list != '\0') return HTTP_MATCH_MALFORMED;
    }
    return match;
}

bool http_is_key(struct sherd_bytes key)
{
    return key.size != 0 && key.size <= SHERD_KEY_MAX && *(const char *)key.data != '\0';
}

bool http_host_is_loopback(const char *host)
{
    char name[INET6_ADDRSTRLEN] = "";
    size_t size = *host == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":");
    struct in_addr address;
    uint64_t port = 0;

    if (size >= sizeof(name) || size > strlen(host)) return false;
    if (host[size] != '\0' &&
        (host[size] != ':' || !http_parse_number(http_text(host + size + 1), &port)))
        return false;
    memcpy(name, host, size);
    if (inet_pton(AF_INET, name, &address) == 1)
        return ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    return strcasecmp(name, "localhost") == 0 || strcmp(name, "[::1]") == 0;
}

bool http_is_header_name(struct sherd_bytes name)
{
    const unsigned char *c = name.data;

    for (size_t i = 0; i < name.size; i++)
        if (!isalnum(c[i]) && (c[i] == '\0' || !strchr("!#$%&'*+-.^_`|~", c[i]))) return false;
    return name.size != 0;
}

bool http_is_header_value(struct sherd_bytes value)
{
    const unsigned char *c = value.data;

    for (size_t i = 0; i < value.size; i++)
        if (iscntrl(c[i]) && c[i] != '\t') return false;
    return value.size != 0;
}
