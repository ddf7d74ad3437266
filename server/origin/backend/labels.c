#include "server/origin/backend/labels.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

static constexpr int64_t UNSAID = INT64_MIN;
static constexpr int64_t SECONDS_MAX = INT64_C(1) << 31; /* the RFC's stand-in for more */

struct directives {
    bool is_no_store, is_not_shared;
    int64_t max_age_s, shared_max_age_s;
};

/* The value is valid until the next call. Returns nullptr if there are not so many. */
static const char *header_of(CURL *curl, const char *name, size_t index)
{
    struct curl_header *header = nullptr;

    return curl_easy_header(curl, name, index, CURLH_HEADER, -1, &header) == CURLHE_OK
               ? header->value
               : nullptr;
}

/* What is no number counts as 0. */
static int64_t seconds_of(const char *text)
{
    long long seconds = strtoll(text + strspn(text, "=\""), nullptr, 10);

    return MIN(MAX(seconds, 0), SECONDS_MAX);
}

static bool is_named(const char *directive, size_t size, const char *name)
{
    return size == strlen(name) && strncasecmp(directive, name, size) == 0;
}

/* `private` and `no-cache` with an argument are only about the headers that they name. */
static void take_directives(const char *at, struct directives *d)
{
    for (at += strspn(at, ", \t"); *at != '\0'; at += strspn(at, ", \t")) {
        size_t size = strcspn(at, "=, \t");
        const char *rest = at + size;

        if (is_named(at, size, "no-store")) d->is_no_store = true;
        if (*rest != '=' && (is_named(at, size, "private") || is_named(at, size, "no-cache")))
            d->is_not_shared = true;
        if (is_named(at, size, "max-age")) d->max_age_s = seconds_of(rest);
        if (is_named(at, size, "s-maxage")) d->shared_max_age_s = seconds_of(rest);
        if (strncmp(rest, "=\"", 2) == 0) rest = strchrnul(rest + 2, '"');
        at = strchrnul(rest, ',');
    }
}

/* An Expires that is no date lies in the past. */
static int64_t lifetime_s_of(CURL *curl, const struct directives *d)
{
    if (d->is_not_shared) return 0;
    if (d->shared_max_age_s != UNSAID) return d->shared_max_age_s;
    if (d->max_age_s != UNSAID) return d->max_age_s;

    const char *text = header_of(curl, "Expires", 0);

    if (!text) return UNSAID;

    int64_t expires_s = curl_getdate(text, nullptr);

    text = header_of(curl, "Date", 0);

    int64_t date_s = text ? curl_getdate(text, nullptr) : -1;

    return MIN(expires_s - (date_s >= 0 ? date_s : time(nullptr)), SECONDS_MAX);
}

static void read_media_type(CURL *curl, char out[static SHERD_BACKEND_TYPE_SIZE])
{
    const char *type = header_of(curl, "Content-Type", 0);

    if (!type || strlen(type) >= SHERD_BACKEND_TYPE_SIZE) return;
    for (const char *c = type; *c != '\0'; c++)
        if (*c < ' ' || *c > '~') return;
    memcpy(out, type, strlen(type) + 1);
}

void sherd_origin_read_labels(CURL *curl, bool is_object, struct sherd_backend_labels *out)
{
    struct directives d = {.max_age_s = UNSAID, .shared_max_age_s = UNSAID};
    const char *text;

    for (size_t i = 0; (text = header_of(curl, "Cache-Control", i)); i++)
        take_directives(text, &d);
    *out = (struct sherd_backend_labels){.is_uncacheable = d.is_no_store};
    read_media_type(curl, out->media_type);

    curl_off_t length = -1;

    curl_easy_getinfo(curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    if (length > 0) out->size = (uint64_t)length;

    int64_t fresh_s = is_object ? UNSAID : lifetime_s_of(curl, &d);

    if (fresh_s == UNSAID) return;
    text = header_of(curl, "Age", 0);
    if (text) fresh_s -= seconds_of(text);
    if (fresh_s > 0)
        out->fresh_ms = (uint64_t)fresh_s * 1000;
    else
        out->is_uncacheable = true;
}
