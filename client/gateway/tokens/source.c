#include "client/gateway/tokens/source.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "client/base/log.h"
#include "client/gateway/tokens/jwks.h"
#include "client/gateway/tokens/members.h"

enum { FETCH_TIMEOUT_MS = 10000, STATUS_OK = 200 };

enum transport { TRANSPORT_UNSAFE, TRANSPORT_LOOPBACK, TRANSPORT_HTTPS };

static bool is_loopback(const char *host)
{
    struct in_addr address;

    if (inet_pton(AF_INET, host, &address) == 1)
        return ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0;
}

static enum transport transport_of(const char *url)
{
    enum transport transport = TRANSPORT_UNSAFE;
    CURLU *parsed = curl_url();
    char *scheme = NULL, *host = NULL;

    if (parsed && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
        curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
        curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
        if (strcmp(scheme, "https") == 0) transport = TRANSPORT_HTTPS;
        if (strcmp(scheme, "http") == 0 && is_loopback(host)) transport = TRANSPORT_LOOPBACK;
    }
    curl_free(scheme);
    curl_free(host);
    curl_url_cleanup(parsed);
    return transport;
}

bool jwks_url_is_safe(const char *url) { return transport_of(url) != TRANSPORT_UNSAFE; }

bool jwks_read_file(const char *path, struct gateway_buffer *out)
{
    char *space = gateway_buffer_reserve(out, JWKS_BYTES_MAX + 1);
    FILE *file = space ? fopen(path, "re") : NULL;
    int error = file ? 0 : errno;

    if (file) {
        out->size = fread(space, 1, JWKS_BYTES_MAX + 1, file);
        if (ferror(file)) error = errno;
        if (out->size > JWKS_BYTES_MAX) error = EFBIG;
        (void)fclose(file);
    }
    if (error != 0) log_error("cannot read jwks_path %s: %s", path, strerror(error));
    return error == 0;
}

static size_t on_data(char *data, size_t unit, size_t count, void *context)
{
    struct gateway_buffer *out = context;

    if (out->size + unit * count > JWKS_BYTES_MAX) return 0;
    gateway_buffer_add(out, data, unit * count);
    return out->has_failed ? 0 : unit * count;
}

static int on_progress(void *must_stop, curl_off_t to_get, curl_off_t got, curl_off_t to_send,
                       curl_off_t sent)
{
    (void)to_get, (void)got, (void)to_send, (void)sent;
    return **(_Atomic bool **)must_stop;
}

/* Redirections are not followed, because they could lead to a URL that is not safe. */
static bool download(const char *url, _Atomic bool *must_stop, struct gateway_buffer *out)
{
    CURL *curl = curl_easy_init();
    CURLcode code = CURLE_OUT_OF_MEMORY;
    long status = 0;

    if (curl) {
        curl_easy_setopt(curl, CURLOPT_URL, url);
        if (transport_of(url) == TRANSPORT_LOOPBACK) curl_easy_setopt(curl, CURLOPT_PROXY, "");
        curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
        curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)FETCH_TIMEOUT_MS);
        curl_easy_setopt(curl, CURLOPT_USERAGENT, "sherd-gateway");
        curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
        curl_easy_setopt(curl, CURLOPT_WRITEDATA, out);
        curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
        curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, on_progress);
        curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &must_stop);
        code = curl_easy_perform(curl);
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
        curl_easy_cleanup(curl);
    }
    if (code == CURLE_WRITE_ERROR)
        log_warn("cannot fetch %s: the limit is %d KiB", url, JWKS_BYTES_MAX >> 10);
    else if (code != CURLE_OK)
        log_warn("cannot fetch %s: %s", url, curl_easy_strerror(code));
    else if (status != STATUS_OK)
        log_warn("cannot fetch %s: the status is %ld", url, status);
    return code == CURLE_OK && status == STATUS_OK;
}

/* Returns the issuer's description of itself, or NULL. */
static json_t *discover(const char *issuer, _Atomic bool *must_stop)
{
    struct gateway_buffer url = {0}, text = {0};
    json_t *description = NULL;

    gateway_buffer_printf(&url, "%s%s.well-known/openid-configuration%c", issuer,
                          issuer[strlen(issuer) - 1] == '/' ? "" : "/", '\0');
    if (!url.has_failed && download(url.data, must_stop, &text)) {
        description = jose_load((struct sherd_bytes){text.data, text.size});
        if (!description) log_warn("%s is not JSON", url.data);
    }
    gateway_buffer_fini(&url);
    gateway_buffer_fini(&text);
    return description;
}

bool jwks_fetch(const char *issuer, _Atomic bool *must_stop, struct gateway_buffer *out)
{
    json_t *description = discover(issuer, must_stop);
    const char *url = json_string_value(json_object_get(description, "jwks_uri"));
    bool is_fetched = false;

    if (!description) return false;
    if (!jose_is(json_object_get(description, "issuer"), issuer))
        log_warn("the issuer does not call itself %s; oidc_issuer must match exactly", issuer);
    else if (!url || transport_of(url) < transport_of(issuer))
        log_warn("the issuer %s names no jwks_uri with https", issuer);
    else
        is_fetched = download(url, must_stop, out);
    json_decref(description);
    return is_fetched;
}
