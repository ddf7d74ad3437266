#include "client/gateway/http/search/share.h"

#include <bsd/string.h>
#include <curl/curl.h>
#include <sherd/async.h>
#include <strings.h>

#include "client/base/log.h"
#include "client/gateway/tokens/source.h"
#include "client/gateway/web/syntax.h"

enum {
    CONNECT_MS = 1000,
    PEER_MS = SEARCH_TIMEOUT_MS + 1000,
    REPLY_BYTES_MAX = 2 << 20,
    URL_SIZE = 512,
    STATUS_OK = 200,
};

bool http_share_is_position(struct sherd_bytes text)
{
    const char *at = text.data;

    for (size_t i = 0; i < text.size; i++)
        if (at[i] == '\0' || !strchr("0123456789abcdef-", at[i])) return false;
    return text.size != 0 && text.size < SEARCH_POSITION_SIZE;
}

/* ---- this gateway's share ---- */

static bool add_part(json_t *parts, const char *text, size_t start, size_t end, bool is_match)
{
    return start == end ||
           json_array_append_new(parts, json_pack("{ss%sb}", "text", text + start, end - start,
                                                  "match", is_match)) == 0;
}

/* A list of parts spares clients the counting of offsets in their own encoding. */
static json_t *snippet_json(const struct search_hit *hit)
{
    json_t *parts = json_array();
    bool is_made = true;
    size_t at = 0;

    for (size_t i = 0; is_made && i < hit->mark_count; at = hit->marks[i++].end)
        is_made = add_part(parts, hit->snippet, at, hit->marks[i].start, false) &&
                  add_part(parts, hit->snippet, hit->marks[i].start, hit->marks[i].end, true);
    if (is_made && add_part(parts, hit->snippet, at, strlen(hit->snippet), false)) return parts;
    json_decref(parts);
    return NULL;
}

static json_t *page_json(const struct search_result *result)
{
    json_t *hits = json_array();
    bool has_more = result->has_more && result->count != 0;

    for (size_t i = 0; i < result->count; i++) {
        const struct search_hit *hit = &result->hits[i];
        json_t *json = json_pack("{snsfsoss}", "key", "score", hit->score, "snippet",
                                 snippet_json(hit), "position", hit->position);

        if (json_array_append_new(hits, json) == 0 && http_json_set_bytes(json, "key", hit->key) &&
            http_json_set_version(json, hit->version))
            continue;
        json_decref(hits);
        return NULL;
    }
    return json_pack("{soss?sbsb}", "hits", hits, "cursor",
                     has_more ? result->hits[result->count - 1].position : NULL, "building",
                     result->is_building, "windowed", result->is_windowed);
}

/* It asks a new client, because the map of an idle one may be older than the user's `ns set`. */
static bool is_known_to_be_off(const struct gateway *gateway, const char *name)
{
    struct sherd_options options = gateway->cluster;
    enum sherd_outcome outcome = SHERD_NO_CLUSTER;
    struct sherd_client *client = NULL;
    struct sherd_ns_rules rules;
    char error[SEARCH_MESSAGE_SIZE];
    uint32_t ns = 0;

    options.timeout_ms = SEARCH_TIMEOUT_MS;

    bool is_off = sherd_open(&options, &client, error, sizeof(error)) == 0 &&
                  sherd_ns_find(client, name, &ns, &outcome) == 0 && outcome == SHERD_OK &&
                  sherd_ns_rules(client, ns, &rules) && !rules.is_searchable;

    sherd_close(client);
    return is_off;
}

static void ask_index(const struct http_share_question *question, const char *after,
                      struct http_share_answer *out)
{
    struct search_query query = question->query;
    struct search_result result;

    query.after = after;
    search_run(question->gateway->search, &query, &result);
    if (result.status == SEARCH_OFF && !is_known_to_be_off(question->gateway, query.ns)) {
        result.status = SEARCH_OK;
        result.is_building = true;
    }
    if (result.status == SEARCH_OK) out->page = page_json(&result);
    if (result.status != SEARCH_OK || out->page) {
        out->status = result.status;
        strlcpy(out->message, result.status != SEARCH_OK ? result.message : "",
                sizeof(out->message));
    }
    search_result_fini(&result);
}

/* ---- the shares of other gateways ---- */

/* Copies the URL of a share without blanks and closing slashes. False: there is none that fits. */
static bool find_peer(const char *list, unsigned share, char out[URL_SIZE])
{
    for (unsigned i = 0; list && i < share; i++)
        if ((list = strchr(list, ',')) != NULL) list++;
    if (!list) return false;
    list += strspn(list, " \t");

    size_t size = strcspn(list, ",");

    while (size > 0 && strchr("/ \t\r\n", list[size - 1]))
        size--;
    snprintf(out, URL_SIZE, "%.*s", (int)size, list);
    return size < URL_SIZE;
}

static bool has_scheme(const char *url, const char *scheme)
{
    return strncasecmp(url, scheme, strlen(scheme)) == 0;
}

const char *http_share_check_peers(const struct gateway *gateway)
{
    unsigned shares = gateway->search_settings.shares;
    char url[URL_SIZE];

    if (!gateway->search_settings.peers) return NULL;
    if (find_peer(gateway->search_settings.peers, shares, url))
        return "has more URLs than there are shares";
    for (unsigned i = 0; i < shares; i++) {
        if (!find_peer(gateway->search_settings.peers, i, url))
            return "needs one URL for each share, in their order, also for this gateway's";
        if ((!has_scheme(url, "http://") && !has_scheme(url, "https://")) || strpbrk(url, "@?# "))
            return "needs URLs such as https://HOST:PORT";
        if (!gateway->is_exposed && !jwks_url_is_safe(url))
            return "needs https beyond loopback, because passwords and tokens are passed on";
    }
    return NULL;
}

static void add_parameter(struct gateway_buffer *url, const char *name, struct sherd_bytes value)
{
    gateway_buffer_printf(url, "&%s=", name);
    for (size_t i = 0; i < value.size; i++)
        gateway_buffer_printf(url, "%%%02X", ((const uint8_t *)value.data)[i]);
}

static size_t on_data(char *data, size_t unit, size_t count, void *context)
{
    struct gateway_buffer *out = context;

    if (out->size + unit * count > REPLY_BYTES_MAX) return 0;
    gateway_buffer_add(out, data, unit * count);
    return out->has_failed ? 0 : unit * count;
}

/* It follows no redirection and uses no proxy, so the caller's secret reaches only the peer. */
static CURLcode download(const struct http_share_question *question, const char *url,
                         struct gateway_buffer *body, long *status)
{
    struct gateway_buffer line = {0};
    struct curl_slist *headers = NULL;
    CURL *curl = curl_easy_init();
    CURLcode code = CURLE_OUT_OF_MEMORY;

    gateway_buffer_printf(&line, "Authorization: %s%c",
                          question->authorization ? question->authorization : "", '\0');
    if (!line.has_failed) headers = curl_slist_append(NULL, line.data);
    if (curl && headers) {
        curl_easy_setopt(curl, CURLOPT_URL, url);
        curl_easy_setopt(curl, CURLOPT_PROXY, "");
        curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
        curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
        curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)PEER_MS);
        curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
        curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
        curl_easy_setopt(curl, CURLOPT_WRITEDATA, body);
        if (question->gateway->search_settings.ca) {
            curl_easy_setopt(curl, CURLOPT_CAINFO, question->gateway->search_settings.ca);
            curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
        }
        code = curl_easy_perform(curl);
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, status);
    }
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    gateway_buffer_fini(&line);
    return code;
}

static bool is_position(const json_t *json)
{
    return http_share_is_position(
        (struct sherd_bytes){json_string_value(json), json_string_length(json)});
}

static bool is_page(json_t *page)
{
    json_t *hits = json_object_get(page, "hits"), *cursor = json_object_get(page, "cursor");

    for (size_t i = 0; i < json_array_size(hits); i++) {
        json_t *hit = json_array_get(hits, i);

        if (!json_is_string(json_object_get(hit, "version")) ||
            json_is_string(json_object_get(hit, "key")) ==
                json_is_string(json_object_get(hit, "key_base64")) ||
            !json_is_number(json_object_get(hit, "score")) ||
            !json_is_array(json_object_get(hit, "snippet")) ||
            !is_position(json_object_get(hit, "position")))
            return false;
    }
    return json_is_array(hits) && (json_is_null(cursor) || is_position(cursor));
}

static void read_reply(struct sherd_bytes body, long status, struct http_share_answer *out)
{
    json_t *json = json_loadb(body.data, body.size, JSON_ALLOW_NUL, NULL);
    const char *code = "", *message = "the reply is no page of hits";

    if (status == STATUS_OK && is_page(json)) {
        *out = (struct http_share_answer){.status = SEARCH_OK, .page = json};
        return;
    }
    json_unpack(json, "{s{ssss}}", "error", "code", &code, "message", &message);
    if (strcmp(code, "BAD_QUERY") == 0) out->status = SEARCH_BAD_QUERY;
    if (strcmp(code, "BAD_CURSOR") == 0) out->status = SEARCH_BAD_POSITION;
    if (strcmp(code, "SEARCH_OFF") == 0) out->status = SEARCH_OFF;
    strlcpy(out->message, message, sizeof(out->message));
    json_decref(json);
}

static void ask_peer(const struct http_share_question *question, unsigned share, const char *after,
                     struct http_share_answer *out)
{
    const struct search_query *query = &question->query;
    struct gateway_buffer url = {0}, body = {0};
    char peer[URL_SIZE];
    long status = 0;

    if (!find_peer(question->gateway->search_settings.peers, share, peer)) {
        strlcpy(out->message, "--search-peers is not set", sizeof(out->message));
        return;
    }
    gateway_buffer_printf(&url, "%s/v1/namespaces/%s/search?share=%u/%u&limit=%zu&cursor=%s", peer,
                          query->ns, share + 1, question->gateway->search_settings.shares,
                          query->limit, after);
    add_parameter(&url, "q", query->text);
    add_parameter(&url, "prefix", query->prefix);
    gateway_buffer_add(&url, "", 1);

    CURLcode code =
        url.has_failed ? CURLE_OUT_OF_MEMORY : download(question, url.data, &body, &status);

    if (code == CURLE_OK)
        read_reply(http_view(&body), status, out);
    else
        strlcpy(out->message, curl_easy_strerror(code), sizeof(out->message));
    gateway_buffer_fini(&url);
    gateway_buffer_fini(&body);
}

/* Logs only when a share begins or ceases to be missing. */
static void log_change(unsigned share, const struct http_share_answer *answer)
{
    static _Atomic bool was_missing[SEARCH_SHARES_MAX];
    bool is_missing = answer->status == SEARCH_FAILED;

    if (atomic_exchange(&was_missing[share], is_missing) == is_missing) return;
    if (is_missing)
        log_warn("searches lack share %u: %s", share + 1, answer->message);
    else
        log_info("searches have share %u again", share + 1);
}

void http_share_ask(const struct http_share_question *question, unsigned share, const char *after,
                    struct http_share_answer *out)
{
    *out = (struct http_share_answer){.status = SEARCH_FAILED, .message = "out of memory"};
    if (share == question->gateway->search_settings.share) {
        ask_index(question, after, out);
    } else {
        ask_peer(question, share, after, out);
        log_change(share, out);
    }
}
