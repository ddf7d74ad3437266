#include "client/cli/search/web.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "client/base/loopback.h"

enum { REPLY_BYTES_MAX = 4 << 20 };

struct transfer {
    CURL *(*init)(void);
    CURLcode (*set)(CURL *curl, CURLoption option, ...);
    CURLcode (*perform)(CURL *curl);
    CURLcode (*get)(CURL *curl, CURLINFO info, ...);
    void (*cleanup)(CURL *curl);

    char *body;
    size_t size;
    bool has_refused_address, has_no_memory;
    long sent_bytes; /* of the request */
    char error[CURL_ERROR_SIZE];
};

static bool load_curl(struct transfer *t)
{
    void *library = dlopen("libcurl.so.4", RTLD_LAZY);

    if (!library) return false;
    *(void **)&t->init = dlsym(library, "curl_easy_init");
    *(void **)&t->set = dlsym(library, "curl_easy_setopt");
    *(void **)&t->perform = dlsym(library, "curl_easy_perform");
    *(void **)&t->get = dlsym(library, "curl_easy_getinfo");
    *(void **)&t->cleanup = dlsym(library, "curl_easy_cleanup");
    return t->init && t->set && t->perform && t->get && t->cleanup;
}

static size_t on_data(char *data, size_t unit, size_t count, void *context)
{
    struct transfer *t = context;
    size_t size = unit * count;

    if (size == 0 || t->size + size > REPLY_BYTES_MAX) return 0;

    char *body = realloc(t->body, t->size + size);

    t->has_no_memory = !body;
    if (!body) return 0;
    memcpy(body + t->size, data, size);
    t->body = body;
    t->size += size;
    return size;
}

/* The address counts and not the name, which DNS could point anywhere. */
static curl_socket_t open_only_loopback(void *context, curlsocktype purpose,
                                        struct curl_sockaddr *to)
{
    struct transfer *t = context;

    (void)purpose;
    if (sherd_is_loopback(&to->addr)) return socket(to->family, to->socktype, to->protocol);
    t->has_refused_address = true;
    return CURL_SOCKET_BAD;
}

static void set_access(struct transfer *t, CURL *curl, const struct cli_web_request *request)
{
    bool has_tls = strncasecmp(request->gateway, "https://", strlen("https://")) == 0;

    if (!has_tls) t->set(curl, CURLOPT_PROXY, "");
    if (request->ca) {
        t->set(curl, CURLOPT_CAINFO, request->ca);
        t->set(curl, CURLOPT_CAPATH, NULL);
    }
    if (request->login.password[0] == '\0') return;
    t->set(curl, CURLOPT_USERNAME, request->login.user);
    t->set(curl, CURLOPT_PASSWORD, request->login.password);
    if (has_tls) return;
    t->set(curl, CURLOPT_OPENSOCKETFUNCTION, open_only_loopback);
    t->set(curl, CURLOPT_OPENSOCKETDATA, t);
}

static CURLcode perform(struct transfer *t, const struct cli_web_request *request, long *status)
{
    CURLcode code = CURLE_OUT_OF_MEMORY;
    size_t size = strlen(request->gateway) + strlen(request->target) + 1;
    char *url = malloc(size);
    CURL *curl = url ? t->init() : NULL;

    if (curl) {
        snprintf(url, size, "%s%s", request->gateway, request->target);
        t->set(curl, CURLOPT_URL, url);
        t->set(curl, CURLOPT_TIMEOUT_MS, (long)request->timeout_ms);
        t->set(curl, CURLOPT_ERRORBUFFER, t->error);
        t->set(curl, CURLOPT_WRITEFUNCTION, on_data);
        t->set(curl, CURLOPT_WRITEDATA, t);
        set_access(t, curl, request);
        code = t->perform(curl);
        t->get(curl, CURLINFO_RESPONSE_CODE, status);
        t->get(curl, CURLINFO_REQUEST_SIZE, &t->sent_bytes);
        t->cleanup(curl);
    }
    free(url);
    return code;
}

int cli_web_get(const struct cli *cli, const struct cli_web_request *request, long *status,
                json_t **json)
{
    struct transfer t = {.error = "the request failed"};

    if (!load_curl(&t))
        return cli_fail(cli, CLI_ENVIRONMENT, "cannot load libcurl.so.4; install libcurl4");

    CURLcode code = perform(&t, request, status);

    *json = code == CURLE_OK ? json_loadb(t.body, t.size, JSON_ALLOW_NUL, NULL) : NULL;
    free(t.body);
    if (code == CURLE_OK) return 0;
    if (code == CURLE_OUT_OF_MEMORY || t.has_no_memory) return cli_fail_errno(cli, -ENOMEM);
    if (t.has_refused_address)
        return cli_fail(cli, CLI_USAGE,
                        "%s would get the password in clear text; beyond loopback, use https://",
                        request->gateway);
    if (code == CURLE_OPERATION_TIMEDOUT && t.sent_bytes > 0)
        return cli_report(cli, SHERD_TIMEOUT, NULL,
                          "no answer in time; the gateway may still be waiting for the cluster. "
                          "See 'sherd status', or raise --timeout");
    return cli_fail(cli, CLI_ENVIRONMENT, "the gateway %s: %s", request->gateway, t.error);
}
