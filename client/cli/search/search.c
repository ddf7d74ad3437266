/* sherd search: asks an HTTP gateway, because the gateways keep the indexes. */
#include <bsd/string.h>
#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/cli/commands.h"
#include "client/cli/local/gateway.h"
#include "client/cli/search/web.h"
#include "client/cli/session.h"

enum {
    LIMIT_DEFAULT = 20,
    PAGE_MAX = 100,
    PAUSE_MS = 100, /* between looks at an index that is being built */
    /* The gateway waits for the index and then for the cluster. The default limit for a request
     * outlasts both, so that the gateway can say which of them has failed. */
    REQUEST_MS = 3 * CLI_TIMEOUT_MS,
    URL_SIZE = 512,
    TARGET_SIZE = 16384,
    STATUS_OK = 200,
};

struct search {
    const struct cli *cli;
    char url[URL_SIZE];
    struct cli_web_request request;
    uint64_t limit;
    json_t *result; /* the last page, with the hits and the gaps of all pages */
};

/* ---- the gateway, and the user ---- */

static int take_url(struct search *s, const char *url)
{
    size_t size = strlcpy(s->url, url, sizeof(s->url));

    while (size > 0 && size < sizeof(s->url) && strchr("/ \t\r\n", s->url[size - 1]))
        s->url[--size] = '\0';
    if (size < sizeof(s->url) && !strpbrk(s->url, "@?# ") &&
        (strncasecmp(s->url, "http://", strlen("http://")) == 0 ||
         strncasecmp(s->url, "https://", strlen("https://")) == 0))
        return 0;
    return cli_fail(s->cli, CLI_USAGE, "the gateway's URL must be such as https://HOST:PORT");
}

/* DIR/cluster.conf may be the configuration of a local cluster in DIR. */
static void guess_dir(struct cli_place *place)
{
    const char *slash = strrchr(place->conf, '/'), *name = slash ? slash + 1 : place->conf;

    if (place->dir[0] == '\0' && place->has_conf && strcmp(name, "cluster.conf") == 0)
        snprintf(place->dir, sizeof(place->dir), "%.*s.", (int)(name - place->conf), place->conf);
}

static int find_local_gateway(struct search *s, const struct cli_place *place)
{
    struct cli_place local = *place;
    char again[CLI_AGAIN_SIZE];

    guess_dir(&local);

    json_t *gateway = local.dir[0] != '\0' ? cli_gateway_describe(s->cli, &local) : NULL;
    const char *address = json_string_value(json_object_get(gateway, "http"));
    bool is_running = address && json_is_integer(json_object_get(gateway, "pid"));

    if (is_running) snprintf(s->url, sizeof(s->url), "http://%s", address);
    json_decref(gateway);
    if (is_running) return 0;
    if (place->dir[0] == '\0')
        return cli_fail(s->cli, CLI_USAGE,
                        "name a gateway that serves HTTP with --url or SHERD_GATEWAY_URL, or a "
                        "local cluster with --dir or --name");
    return cli_fail(s->cli, CLI_ENVIRONMENT,
                    "no gateway is running; start one with 'sherd cluster start --gateway%s', or "
                    "name one with --url",
                    cli_place_again(s->cli, again));
}

static int load_login(struct search *s, const char *path)
{
    char error[1024];

    if (!path || *path == '\0' ||
        sherd_credential_load_login(path, &s->request.login, error, sizeof(error)) == 0)
        return 0;
    return cli_fail(s->cli, CLI_ENVIRONMENT, "%s", error);
}

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value && *value != '\0' ? value : NULL;
}

static int find_gateway(struct search *s)
{
    const struct cli_options *o = &s->cli->options;
    bool names_local = o->dir || o->name;
    const char *url = o->url || names_local ? o->url : variable("SHERD_GATEWAY_URL");
    struct sherd_conf conf = {0};
    struct cli_place place;

    /* The password of the default local cluster is not for any other gateway. */
    if (url && !names_local && !o->conf && !variable("SHERD_CONF")) {
        int code = take_url(s, url);

        if (code != 0) return code;
        return load_login(s, o->credential ? o->credential : variable("SHERD_CREDENTIAL"));
    }

    int code = cli_place_find(s->cli, &place);

    if (code == 0 && place.has_conf) code = cli_place_load(s->cli, &place, &conf);
    if (code != 0) return code;
    code = url ? take_url(s, url) : find_local_gateway(s, &place);
    if (code == 0) code = load_login(s, place.credential ? place.credential : conf.credential);
    sherd_conf_fini(&conf);
    return code;
}

/* ---- pages ---- */

/* Appends `before` as it is, and `text` percent-encoded. Returns false if they do not fit. */
static bool append(char target[TARGET_SIZE], const char *before, const char *text)
{
    size_t size = strlcat(target, before, TARGET_SIZE);

    for (; text && *text != '\0' && size < TARGET_SIZE; text++) {
        unsigned char byte = (unsigned char)*text;

        size += (size_t)snprintf(target + size, TARGET_SIZE - size,
                                 isalnum(byte) || strchr("-._", byte) ? "%c" : "%%%02X", byte);
    }
    return size < TARGET_SIZE;
}

static int fail(const struct search *s, long status, json_t *reply)
{
    static const struct {
        const char *code;
        enum sherd_outcome outcome;
    } known[] = {
        {"BAD_QUERY",    SHERD_BAD_ARGUMENT},
        {"BAD_CURSOR",   SHERD_BAD_ARGUMENT},
        {"BAD_ARGUMENT", SHERD_BAD_ARGUMENT},
        {"SEARCH_OFF",   SHERD_UNSUPPORTED },
        {"NO_NAMESPACE", SHERD_NO_NAMESPACE},
        {"UNAUTHORIZED", SHERD_DENIED      },
        {"DENIED",       SHERD_DENIED      },
        {"TIMEOUT",      SHERD_TIMEOUT     },
        {"NO_QUORUM",    SHERD_NO_QUORUM   },
    };
    const char *code = NULL, *message = NULL;

    if (json_unpack(reply, "{s{ssss}}", "error", "code", &code, "message", &message) != 0)
        return cli_fail(s->cli, CLI_ENVIRONMENT,
                        "%s answers with status %ld, but not as a gateway does", s->url, status);
    if (strcmp(code, "UNAUTHORIZED") == 0 && s->request.login.password[0] == '\0')
        message = "the gateway asks for a user; give a file with a password by --credential";
    for (size_t i = 0; i < LEN(known); i++)
        if (strcmp(code, known[i].code) == 0)
            return cli_report(s->cli, known[i].outcome, NULL, message);
    return cli_fail(s->cli, CLI_ENVIRONMENT, "the gateway %s: %s", s->url, message);
}

static json_t *member(const struct search *s, const char *name)
{
    return json_object_get(s->result, name);
}

static int get_page(const struct search *s, const char *cursor, json_t **page)
{
    const struct cli_options *o = &s->cli->options;
    struct cli_web_request request = s->request;
    char target[TARGET_SIZE] = "", limit[24];
    long status = 0;

    snprintf(limit, sizeof(limit), "%u",
             (unsigned)MIN(s->limit - json_array_size(member(s, "hits")), PAGE_MAX));
    if (!append(target, "/v1/namespaces/", o->ns ? o->ns : "default") ||
        !append(target, "/search?q=", s->cli->words[0]) || !append(target, "&limit=", limit) ||
        !append(target, "&prefix=", o->prefix) || !append(target, "&cursor=", cursor))
        return cli_fail(s->cli, CLI_USAGE, "the query, --prefix or --cursor is far too long");
    request.target = target;

    int code = cli_web_get(s->cli, &request, &status, page);

    sodium_memzero(&request.login, sizeof(request.login));
    if (code != 0 || (status == STATUS_OK && json_is_array(json_object_get(*page, "hits"))))
        return code;
    code = fail(s, status, *page);
    json_decref(*page);
    return code;
}

/* An index that is being built gets until the timeout to catch up. */
static int get_first_page(struct search *s)
{
    uint64_t given_ms = s->cli->options.timeout_ms;
    uint64_t end_ms = cli_now_ms() + (given_ms != 0 ? given_ms : CLI_TIMEOUT_MS);

    for (;;) {
        json_t *page = NULL;
        int code = get_page(s, s->cli->options.cursor, &page);

        if (code != 0) return code;
        if (!json_is_true(json_object_get(page, "building")) || cli_now_ms() >= end_ms) {
            s->result = page;
            return 0;
        }
        json_decref(page);
        cli_sleep_ms(PAUSE_MS);
    }
}

/* Takes over the page. What any page lacked, the result lacks. */
static int add_page(struct search *s, json_t *page)
{
    json_t *missing = json_object_get(page, "missing_shares");
    int rc = json_array_extend(member(s, "hits"), json_object_get(page, "hits")) |
             json_object_set(s->result, "cursor", json_object_get(page, "cursor"));

    if (json_is_true(json_object_get(page, "building")))
        rc |= json_object_set(s->result, "building", json_true());
    if (json_array_size(missing) != 0) rc |= json_object_set(s->result, "missing_shares", missing);
    json_decref(page);
    return rc == 0 ? 0 : cli_fail_errno(s->cli, -ENOMEM);
}

static int get_pages(struct search *s)
{
    int code = get_first_page(s);

    while (code == 0 && json_is_string(member(s, "cursor")) &&
           json_array_size(member(s, "hits")) < s->limit) {
        json_t *page = NULL;

        code = get_page(s, json_string_value(member(s, "cursor")), &page);
        if (code == 0) code = add_page(s, page);
    }
    return code;
}

/* ---- output ---- */

static struct sherd_bytes bytes_of(const json_t *object, const char *name)
{
    const json_t *text = json_object_get(object, name);

    return (struct sherd_bytes){json_is_string(text) ? json_string_value(text) : "",
                                json_string_length(text)};
}

static void print_key(const json_t *hit)
{
    struct sherd_bytes key = bytes_of(hit, "key"), encoded = bytes_of(hit, "key_base64");
    unsigned char decoded[SHERD_KEY_MAX];
    char shown[CLI_SHOWN_SIZE];

    if (encoded.size != 0 &&
        sodium_base642bin(decoded, sizeof(decoded), encoded.data, encoded.size, NULL, &key.size,
                          NULL, sodium_base64_VARIANT_ORIGINAL) == 0)
        key.data = decoded;
    fputs(cli_show(shown, key, SHERD_KEY_MAX), stdout);
}

static void print_hit(const json_t *hit, bool has_bold)
{
    const json_t *parts = json_object_get(hit, "snippet");
    char shown[CLI_SHOWN_SIZE];

    print_key(hit);
    putchar('\t');
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *part = json_array_get(parts, i);

        printf(has_bold && json_is_true(json_object_get(part, "match")) ? "\033[1m%s\033[0m" : "%s",
               cli_show(shown, bytes_of(part, "text"), SHERD_KEY_MAX));
    }
    putchar('\n');
}

/* Returns why hits may be missing, or NULL. */
static const char *find_gap(const struct search *s, char text[CLI_LINE_SIZE])
{
    const json_t *share = json_array_get(member(s, "missing_shares"), 0);

    if (json_is_true(member(s, "building")))
        return "hits may be missing: the index is still being built";
    if (!share) return NULL;
    snprintf(text, CLI_LINE_SIZE,
             "hits may be missing: share %lld of the index does not answer; see the log of %s",
             json_integer_value(share), s->url);
    return text;
}

static int print_result(const struct search *s)
{
    const json_t *hits = member(s, "hits");
    bool is_terminal = isatty(STDOUT_FILENO) == 1;
    char text[CLI_LINE_SIZE], line[CLI_LINE_SIZE];
    const char *gap = find_gap(s, text);

    if (s->cli->options.json && !gap) return cli_print_json(json_incref(s->result));
    for (size_t i = 0; !s->cli->options.json && i < json_array_size(hits); i++)
        print_hit(json_array_get(hits, i), is_terminal && !variable("NO_COLOR"));
    cli_flush(s->cli);
    if (gap) return cli_report(s->cli, SHERD_NO_QUORUM, json_incref(s->result), gap);
    if (is_terminal && json_array_size(hits) == 0) cli_complain(s->cli, "nothing matches", line);
    if (is_terminal && json_is_string(member(s, "cursor")))
        cli_complain(s->cli, "more may match; raise --limit", line);
    return CLI_OK;
}

static int run(struct cli *cli)
{
    const struct cli_options *o = &cli->options;
    struct search s = {
        .cli = cli,
        .request = {.ca = o->ca,
                    .timeout_ms = o->timeout_ms != 0 ? (uint32_t)o->timeout_ms : REQUEST_MS},
        .limit = o->limit != 0 ? o->limit : LIMIT_DEFAULT,
    };
    int code = find_gateway(&s);

    s.request.gateway = s.url;
    if (code == 0) code = get_pages(&s);
    if (code == 0) code = print_result(&s);
    sodium_memzero(&s.request.login, sizeof(s.request.login));
    json_decref(s.result);
    return code;
}

const struct cli_command cli_search = {
    .name = "search",
    .arguments = "QUERY",
    .summary = "finds keys by the words in their values",
    .help =
        "Prints a key, a tab and a snippet for each hit, the best first. The namespace needs\n"
        "'ns set NAME --search on', and a gateway that serves HTTP, which keeps the index.\n"
        "A query has words, \"phrases\" and prefixes*, joined by AND, OR and NOT. Letter case and\n"
        "accents do not count. If hits may be missing, it says why, and the exit code is 5.\n\n"
        "  sherd search 'red AND apple*'\n"
        "  sherd -n notes search '\"green tea\" NOT ice' --limit 100\n"
        "  sherd search apple --url https://gateway.example.com:8080 --credential alice.key\n",
    .options =
        CLI_TAKES(LIMIT) | CLI_TAKES(PREFIX) | CLI_TAKES(CURSOR) | CLI_TAKES(URL) | CLI_TAKES(CA),
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run,
};
