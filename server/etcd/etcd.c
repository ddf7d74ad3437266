/* etcd.c - see etcd.h.
 *
 * A call tries the members in turn, beginning with the one that answered last. A repeatable call
 * does not abandon a slow member but hedges: it asks the next one too, and the first answer counts.
 */
#include "server/etcd/etcd.h"

#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/conf_values.h"
#include "client/base/log.h"
#include "client/base/loopback.h"
#include "server/etcd/http.h"
#include "server/etcd/verdict.h"

enum {
    MEMBERS_MAX = SHERD_ETCD_MEMBERS_MAX,
    HEDGES_PER_TIMEOUT = 4,
    HEDGE_MS_MAX = 500,
    LOGIN_TIMEOUT_MS = 5000,
    LOGIN_PAUSE_MS = 2000, /* after a wrong password, each of which costs etcd a bcrypt */
    LOGINS_PER_CALL = 2,
    ERROR_SIZE = SHERD_ETCD_REASON_SIZE + 2 * SHERD_ENDPOINT_BYTES_MAX,
};

struct urls {
    struct sherd_etcd_url members[MEMBERS_MAX];
    size_t count;
};

struct call {
    TAILQ_ENTRY(call) link;
    const char *method;
    char *body;
    bool is_repeatable, is_login;
    sherd_etcd_done *done;
    void *context;
    uint32_t timeout_ms;
    uint64_t deadline_us, hedge_at_us;

    struct sherd_etcd_exchange *exchanges[MEMBERS_MAX]; /* by member */
    size_t only; /* the member that it is for, or SHERD_ETCD_ANY_MEMBER */
    size_t first, tried, under_way;
    uint64_t token_number; /* of the token that it has sent */
    unsigned logins;
    bool is_in_doubt; /* an attempt may have had an effect */

    bool has_ended;
    int status;
    json_t *reply;
    char error[ERROR_SIZE];
};

struct sherd_etcd {
    struct sherd_conf_etcd settings;
    struct urls urls;
    struct sherd_etcd_http *http;
    size_t preferred;
    TAILQ_HEAD(, call) calls;

    char *token; /* NULL: a login is needed; "": none is */
    uint64_t token_number, login_after_us;
    bool is_logging_in;
    char login_error[ERROR_SIZE];

    char prefix[SHERD_ETCD_PREFIX_SIZE], error[ERROR_SIZE];
};

/* ---- The attempts of one call ---- */

static void drop_exchanges(struct call *call)
{
    for (size_t member = 0; member < MEMBERS_MAX; member++) {
        struct sherd_etcd_exchange *exchange = call->exchanges[member];

        if (!exchange) continue;
        call->is_in_doubt |= sherd_etcd_exchange_response(exchange).was_sent;
        sherd_etcd_exchange_free(exchange);
        call->exchanges[member] = NULL;
    }
    call->under_way = 0;
}

static void end(struct call *call, int status)
{
    drop_exchanges(call);
    call->has_ended = true;
    call->status = status == -ENOTCONN && call->is_in_doubt ? -ETIMEDOUT : status;
}

static void end_because(struct call *call, int status, const char *error)
{
    snprintf(call->error, sizeof(call->error), "%s", error);
    end(call, status);
}

static void blame(struct sherd_etcd *etcd, struct call *call, size_t member, const char *reason)
{
    snprintf(call->error, sizeof(call->error), "etcd at %s: %s", etcd->urls.members[member].address,
             reason);
}

static void avoid(struct sherd_etcd *etcd, size_t member)
{
    if (etcd->preferred == member) etcd->preferred = (member + 1) % etcd->urls.count;
}

static bool has_tried_all(const struct sherd_etcd *etcd, const struct call *call)
{
    return call->tried == (call->only == SHERD_ETCD_ANY_MEMBER ? etcd->urls.count : 1);
}

static void try_next_member(struct sherd_etcd *etcd, struct call *call, uint64_t now_us)
{
    if (call->tried == 0)
        call->first = call->only == SHERD_ETCD_ANY_MEMBER ? etcd->preferred : call->only;

    size_t member = (call->first + call->tried++) % etcd->urls.count;
    uint32_t hedge_ms = call->timeout_ms / HEDGES_PER_TIMEOUT;
    bool must_move_on = !call->is_repeatable && !has_tried_all(etcd, call);
    struct sherd_etcd_post post = {
        .member = &etcd->urls.members[member],
        .method = call->method,
        .body = call->body,
        .token = call->is_login ? "" : etcd->token,
        .is_repeatable = call->is_repeatable,
        .connect_ms = must_move_on ? call->timeout_ms / 2 + 1 : call->timeout_ms,
    };

    call->token_number = etcd->token_number;
    call->hedge_at_us = now_us + 1000ULL * (hedge_ms < HEDGE_MS_MAX ? hedge_ms : HEDGE_MS_MAX);
    call->exchanges[member] = sherd_etcd_exchange_new(etcd->http, &post);
    if (call->exchanges[member])
        call->under_way++;
    else
        end_because(call, call->is_in_doubt || call->under_way > 0 ? -ETIMEDOUT : -ENOMEM,
                    "out of memory");
}

/* When it is to try another member; UINT64_MAX if it waits for something else. */
static uint64_t next_try_us(const struct sherd_etcd *etcd, const struct call *call)
{
    if (call->has_ended || has_tried_all(etcd, call)) return UINT64_MAX;
    if (!call->is_login && !etcd->token && etcd->is_logging_in) return UINT64_MAX;
    if (call->under_way == 0) return 0;
    return call->is_repeatable ? call->hedge_at_us : UINT64_MAX;
}

static void begin_again_with_login(struct sherd_etcd *etcd, struct call *call)
{
    if (call->token_number == etcd->token_number) {
        free(etcd->token);
        etcd->token = NULL;
    }
    drop_exchanges(call);
    call->tried = 0;
    call->logins++;
}

static void judge(struct sherd_etcd *etcd, struct call *call, size_t member,
                  const struct sherd_etcd_verdict *verdict)
{
    bool has_user = *etcd->settings.user != '\0';

    if (verdict->status != 0) blame(etcd, call, member, verdict->reason);
    if (verdict->status == -ETIMEDOUT || verdict->status == -ENOTCONN) {
        avoid(etcd, member);
        call->is_in_doubt |= verdict->status == -ETIMEDOUT;
        if ((call->is_in_doubt && !call->is_repeatable) ||
            (call->under_way == 0 && has_tried_all(etcd, call)))
            end(call, -ENOTCONN);
    } else if (call->is_login && verdict->has_no_users) {
        end(call, 0);
    } else if (verdict->needs_login && !has_user) {
        blame(etcd, call, member, "it asks for a user; set etcd_user and etcd_password");
        end(call, verdict->status);
    } else if (verdict->needs_login && !call->is_login && call->logins < LOGINS_PER_CALL) {
        begin_again_with_login(etcd, call);
    } else {
        /* What answers in another protocol is no member, and the next URL may be right. */
        if (call->only == SHERD_ETCD_ANY_MEMBER) etcd->preferred = member;
        if (verdict->status == -EPROTO) avoid(etcd, member);
        call->reply = verdict->reply;
        end(call, verdict->status);
    }
}

static void collect_responses(struct sherd_etcd *etcd, struct call *call)
{
    for (size_t member = 0; member < etcd->urls.count; member++) {
        if (!call->exchanges[member]) continue;

        struct sherd_etcd_response response = sherd_etcd_exchange_response(call->exchanges[member]);

        if (!response.has_ended) continue;

        struct sherd_etcd_verdict verdict = strcmp(call->method, SHERD_ETCD_METRICS) == 0
                                                ? sherd_etcd_verdict_of_metrics(&response)
                                                : sherd_etcd_verdict_of(&response);

        sherd_etcd_exchange_free(call->exchanges[member]);
        call->exchanges[member] = NULL;
        call->under_way--;
        judge(etcd, call, member, &verdict);
    }
}

/* The error names no member, so that a log of changes has one line for a whole outage. */
static void time_out(struct sherd_etcd *etcd, struct call *call)
{
    if (call->exchanges[etcd->preferred]) avoid(etcd, etcd->preferred);
    end_because(call, -ENOTCONN, "etcd does not answer in time");
}

static struct call *add_call(struct sherd_etcd *etcd, struct sherd_etcd_request request,
                             sherd_etcd_done *done, void *context)
{
    char *body = request.body ? json_dumps(request.body, JSON_COMPACT) : NULL;
    struct call *call = body ? calloc(1, sizeof(*call)) : NULL;

    json_decref(request.body);
    if (!call) {
        free(body);
        snprintf(etcd->error, sizeof(etcd->error), "out of memory");
        return NULL;
    }
    call->method = request.method;
    call->body = body;
    call->only = SHERD_ETCD_ANY_MEMBER;
    call->is_repeatable = request.is_repeatable;
    call->done = done;
    call->context = context;
    call->timeout_ms = request.timeout_ms > 0 ? request.timeout_ms : SHERD_ETCD_TIMEOUT_MS;
    call->deadline_us = sherd_clock_now_us() + 1000ULL * call->timeout_ms;
    TAILQ_INSERT_TAIL(&etcd->calls, call, link);
    return call;
}

/* ---- Logging in ---- */

static void on_login(void *context, int status, json_t *reply)
{
    struct sherd_etcd *etcd = context;
    const char *token = json_string_value(json_object_get(reply, "token"));

    etcd->is_logging_in = false;
    if (status == 0) {
        etcd->token = strdup(token && !strpbrk(token, "\r\n") ? token : "");
        etcd->token_number++;
        return;
    }
    if (status == -EACCES) {
        etcd->login_after_us = sherd_clock_now_us() + 1000ULL * LOGIN_PAUSE_MS;
        memcpy(etcd->login_error, etcd->error, sizeof(etcd->error));
    }
    for (struct call *call = TAILQ_FIRST(&etcd->calls); call; call = TAILQ_NEXT(call, link))
        if (!call->has_ended && call->under_way == 0)
            end_because(call, status == -ETIMEDOUT ? -ENOTCONN : status, etcd->error);
}

static void log_in_for(struct sherd_etcd *etcd, struct call *waiting, uint64_t now_us)
{
    if (now_us < etcd->login_after_us) {
        end_because(waiting, -EACCES, etcd->login_error);
        return;
    }

    struct sherd_etcd_request request = {
        .method = "auth/authenticate",
        .body =
            json_pack("{ssss}", "name", etcd->settings.user, "password", etcd->settings.password),
        .is_repeatable = true,
        .timeout_ms = LOGIN_TIMEOUT_MS,
    };
    struct call *login = add_call(etcd, request, on_login, etcd);

    if (login)
        login->is_login = etcd->is_logging_in = true;
    else
        end_because(waiting, -ENOMEM, "out of memory");
}

/* ---- All calls ---- */

/* NOLINTBEGIN(clang-analyzer-unix.Malloc): it misses that TAILQ_REMOVE moves the head */

/* Returns whether any call had ended. */
static bool report_ended(struct sherd_etcd *etcd)
{
    bool has_reported = false;

    for (struct call *call = TAILQ_FIRST(&etcd->calls), *next; call; call = next) {
        next = TAILQ_NEXT(call, link);
        if (!call->has_ended) continue;
        TAILQ_REMOVE(&etcd->calls, call, link);
        if (call->status != 0) memcpy(etcd->error, call->error, sizeof(etcd->error));
        call->done(call->context, call->status, call->reply);
        json_decref(call->reply);
        free(call->body);
        free(call);
        has_reported = true;
    }
    return has_reported;
}

static bool advance(struct sherd_etcd *etcd)
{
    uint64_t now_us = sherd_clock_now_us();

    for (struct call *call = TAILQ_FIRST(&etcd->calls); call; call = TAILQ_NEXT(call, link)) {
        if (next_try_us(etcd, call) > now_us || now_us >= call->deadline_us) continue;
        if (etcd->token || call->is_login)
            try_next_member(etcd, call, now_us);
        else
            log_in_for(etcd, call, now_us);
    }
    sherd_etcd_http_advance(etcd->http);
    for (struct call *call = TAILQ_FIRST(&etcd->calls); call; call = TAILQ_NEXT(call, link)) {
        collect_responses(etcd, call);
        if (!call->has_ended && now_us >= call->deadline_us) time_out(etcd, call);
    }
    return report_ended(etcd);
}

void sherd_etcd_run(struct sherd_etcd *etcd, uint32_t wait_ms)
{
    if (advance(etcd)) return;

    uint64_t now_us = sherd_clock_now_us(), until_us = now_us + 1000ULL * wait_ms;

    for (struct call *call = TAILQ_FIRST(&etcd->calls); call; call = TAILQ_NEXT(call, link)) {
        uint64_t try_us = next_try_us(etcd, call);

        if (try_us < until_us) until_us = try_us;
        if (call->deadline_us < until_us) until_us = call->deadline_us;
    }
    sherd_etcd_http_wait(etcd->http, until_us > now_us ? sherd_clock_ms_until(until_us) : 0);
    advance(etcd);
}

void sherd_etcd_wake(struct sherd_etcd *etcd) { sherd_etcd_http_wake(etcd->http); }

int sherd_etcd_start_at(struct sherd_etcd *etcd, size_t member, struct sherd_etcd_request request,
                        sherd_etcd_done *done, void *context)
{
    struct call *call = add_call(etcd, request, done, context);

    if (call) call->only = member;
    return call ? 0 : -ENOMEM;
}

int sherd_etcd_start(struct sherd_etcd *etcd, struct sherd_etcd_request request,
                     sherd_etcd_done *done, void *context)
{
    return sherd_etcd_start_at(etcd, SHERD_ETCD_ANY_MEMBER, request, done, context);
}

struct awaited {
    bool has_ended;
    int status;
    json_t *reply;
};

static void on_awaited(void *context, int status, json_t *reply)
{
    *(struct awaited *)context = (struct awaited){true, status, json_incref(reply)};
}

int sherd_etcd_call(struct sherd_etcd *etcd, struct sherd_etcd_request request, json_t **reply)
{
    struct awaited awaited = {0};

    awaited.status = sherd_etcd_start(etcd, request, on_awaited, &awaited);
    while (awaited.status == 0 && !awaited.has_ended)
        sherd_etcd_run(etcd, SHERD_ETCD_TIMEOUT_MS);
    if (reply)
        *reply = awaited.reply;
    else
        json_decref(awaited.reply);
    return awaited.status;
}

/* ---- Opening and closing ---- */

static bool is_on_this_machine(const struct sherd_etcd_url *url)
{
    char host[SHERD_ENDPOINT_BYTES_MAX], address[SHERD_CONF_ADDRESS_BYTES_MAX];
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } to = {.v6 = {0}};

    snprintf(host, sizeof(host), "%.*s", (int)(strrchr(url->address, ':') - url->address),
             url->address);
    if (sherd_conf_parse_address(host, address) != 0) return false;
    if (inet_pton(AF_INET, address, &to.v4.sin_addr) == 1) to.any.sa_family = AF_INET;
    if (inet_pton(AF_INET6, address, &to.v6.sin6_addr) == 1) to.any.sa_family = AF_INET6;
    return sherd_is_loopback(&to.any);
}

static bool is_readable(const char *setting, const char *path)
{
    if (*path == '\0' || access(path, R_OK) == 0) return true;
    log_error("cannot read %s, %s: %s", setting, path, strerror(errno));
    return false;
}

/* The configuration has checked their form, and joined them with commas. */
static bool split_urls(const char *text, struct urls *urls)
{
    for (urls->count = 0; *text != '\0'; text += strspn(text, ",")) {
        const char *separator = strstr(text, "://");

        if (!separator || urls->count == MEMBERS_MAX) return false;

        struct sherd_etcd_url *url = &urls->members[urls->count++];
        const char *address = separator + strlen("://");
        size_t size = strcspn(address, ",");

        url->is_https = strncmp(text, "https://", strlen("https://")) == 0;
        snprintf(url->address, sizeof(url->address), "%.*s", (int)size, address);
        if (!strchr(url->address, ':')) return false;
        text = address + size;
    }
    return urls->count > 0;
}

static const char *fault_in(const struct sherd_conf_etcd *settings, struct urls *urls)
{
    json_t *login = json_pack("[ss]", settings->user, settings->password);
    bool is_text = login != NULL;

    json_decref(login);
    if (!split_urls(settings->urls, urls)) return "etcd must list 1 to 16 URLs";
    return is_text ? NULL : "etcd_user and etcd_password must be UTF-8";
}

static bool are_settings_good(const struct sherd_conf *conf, struct urls *urls)
{
    const char *fault = fault_in(&conf->etcd, urls);

    if (fault) {
        log_error("%s", fault);
        return false;
    }
    for (size_t i = 0; i < urls->count; i++) {
        const struct sherd_etcd_url *url = &urls->members[i];

        if (url->is_https || conf->is_security_none || is_on_this_machine(url)) continue;
        log_error("etcd at http://%s would get the cluster's state and users in clear text; use "
                  "https://, or set security = \"none\" on a network that you trust",
                  url->address);
        return false;
    }
    return is_readable("etcd_ca_path", conf->etcd.ca_path) &&
           is_readable("etcd_cert_path", conf->etcd.cert_path) &&
           is_readable("etcd_key_path", conf->etcd.key_path);
}

int sherd_etcd_open(const struct sherd_conf *conf, struct sherd_etcd **out)
{
    struct urls urls;

    if (!are_settings_good(conf, &urls)) return -EINVAL;

    struct sherd_etcd *etcd = calloc(1, sizeof(*etcd));
    bool has_user = *conf->etcd.user != '\0';

    if (etcd) {
        TAILQ_INIT(&etcd->calls);
        etcd->settings = conf->etcd;
        etcd->urls = urls;
        etcd->token = has_user ? NULL : strdup("");
        etcd->http = sherd_etcd_http_new(&etcd->settings);
        snprintf(etcd->prefix, sizeof(etcd->prefix), "/sherd/%s/", conf->cluster);
    }
    if (!etcd || !etcd->http || (!has_user && !etcd->token) || sodium_init() < 0) {
        log_error("cannot make a client of etcd: out of memory");
        sherd_etcd_close(etcd);
        return -ENOMEM;
    }
    *out = etcd;
    return 0;
}

void sherd_etcd_close(struct sherd_etcd *etcd)
{
    if (!etcd) return;
    do {
        for (struct call *call = TAILQ_FIRST(&etcd->calls); call; call = TAILQ_NEXT(call, link))
            if (!call->has_ended) end_because(call, -ENOTCONN, "the client of etcd is closing");
    } while (report_ended(etcd));
    sherd_etcd_http_free(etcd->http);
    free(etcd->token);
    sodium_memzero(etcd, sizeof(*etcd));
    free(etcd);
}
/* NOLINTEND(clang-analyzer-unix.Malloc) */

size_t sherd_etcd_member_count(const struct sherd_etcd *etcd) { return etcd->urls.count; }

void sherd_etcd_member_url(const struct sherd_etcd *etcd, size_t member,
                           char out[static SHERD_ETCD_URL_SIZE])
{
    const struct sherd_etcd_url *url = &etcd->urls.members[member];

    snprintf(out, SHERD_ETCD_URL_SIZE, "%s://%s", url->is_https ? "https" : "http", url->address);
}

const char *sherd_etcd_prefix(const struct sherd_etcd *etcd) { return etcd->prefix; }

const char *sherd_etcd_error(const struct sherd_etcd *etcd) { return etcd->error; }
