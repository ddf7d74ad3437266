#include "client/gateway/http/sessions.h"

#include <bsd/stdlib.h>
#include <pthread.h>
#include <sodium/utils.h>
#include <string.h>

#include "client/gateway/core/loop.h"

struct session {
    char token[HTTP_SESSION_TOKEN_SIZE];
    struct http_pass pass;
    uint64_t used_ms;
    TAILQ_ENTRY(session) link;
    char authorization[];
};

struct http_sessions {
    pthread_mutex_t lock;
    TAILQ_HEAD(, session) open; /* the one that was used last comes first */
    size_t count;
    uint64_t last_number;
};

struct http_sessions *http_sessions_new(void)
{
    struct http_sessions *all = calloc(1, sizeof(*all));

    if (!all) return nullptr;
    pthread_mutex_init(&all->lock, nullptr);
    TAILQ_INIT(&all->open);
    return all;
}

static void drop(struct http_sessions *all, struct session *s)
{
    TAILQ_REMOVE(&all->open, s, link);
    all->count--;
    sodium_memzero(s, sizeof(*s) + strlen(s->authorization));
    free(s);
}

void http_sessions_free(struct http_sessions *all)
{
    struct session *s, *next;

    if (!all) return;
    TAILQ_FOREACH_SAFE(s, &all->open, link, next)
    drop(all, s);
    pthread_mutex_destroy(&all->lock);
    free(all);
}

static bool has_expired(const struct session *s)
{
    return gateway_now_ms() - s->used_ms >= HTTP_SESSION_IDLE_MS;
}

/* No user's sessions make way for those of another. */
static void make_space(struct http_sessions *all, const char *user)
{
    struct session *s, *next;
    size_t own = 0;

    TAILQ_FOREACH_SAFE(s, &all->open, link, next)
    {
        bool is_own = strcmp(s->pass.login.name, user) == 0;

        if (has_expired(s) || (is_own && ++own >= HTTP_SESSIONS_OF_USER_MAX)) drop(all, s);
    }
}

bool http_sessions_open(struct http_sessions *all, const struct http_pass *pass,
                        const char *authorization, char token[HTTP_SESSION_TOKEN_SIZE])
{
    struct session *s = calloc(1, sizeof(*s) + strlen(authorization) + 1);
    uint8_t secret[(HTTP_SESSION_TOKEN_SIZE - sizeof(HTTP_SESSION_PREFIX)) / 2];

    if (!s) return false;
    arc4random_buf(secret, sizeof(secret));
    sodium_bin2hex(stpcpy(token, HTTP_SESSION_PREFIX), 2 * sizeof(secret) + 1, secret,
                   sizeof(secret));
    memcpy(s->token, token, sizeof(s->token));
    memcpy(s->authorization, authorization, strlen(authorization) + 1);
    s->pass = *pass;
    s->pass.sessions = all;
    s->used_ms = gateway_now_ms();
    pthread_mutex_lock(&all->lock);
    make_space(all, pass->login.name);
    s->pass.session = ++all->last_number;
    TAILQ_INSERT_HEAD(&all->open, s, link);

    bool fits = ++all->count <= HTTP_SESSIONS_MAX;
    if (!fits) drop(all, s);
    pthread_mutex_unlock(&all->lock);
    return fits;
}

static void note_use(struct http_sessions *all, struct session *s)
{
    s->used_ms = gateway_now_ms();
    TAILQ_REMOVE(&all->open, s, link);
    TAILQ_INSERT_HEAD(&all->open, s, link);
}

bool http_sessions_find(struct http_sessions *all, const char *token, struct http_pass *out,
                        struct gateway_buffer *authorization)
{
    struct session *s;

    if (strlen(token) != HTTP_SESSION_TOKEN_SIZE - 1) return false;
    pthread_mutex_lock(&all->lock);
    TAILQ_FOREACH(s, &all->open, link)
    if (sodium_memcmp(s->token, token, sizeof(s->token)) == 0) break;

    bool is_open = s && !has_expired(s);
    if (is_open) {
        note_use(all, s);
        *out = s->pass;
        gateway_buffer_add(authorization, s->authorization, strlen(s->authorization) + 1);
    }
    pthread_mutex_unlock(&all->lock);
    return is_open;
}

static struct session *session_of(const struct http_pass *pass)
{
    struct session *s;

    TAILQ_FOREACH(s, &pass->sessions->open, link)
    if (s->pass.session == pass->session) break;
    return s;
}

bool http_session_is_open(const struct http_pass *pass)
{
    pthread_mutex_lock(&pass->sessions->lock);

    bool is_open = session_of(pass) != nullptr;
    pthread_mutex_unlock(&pass->sessions->lock);
    return is_open;
}

void http_session_end(const struct http_pass *pass)
{
    pthread_mutex_lock(&pass->sessions->lock);

    struct session *s = session_of(pass);
    if (s) drop(pass->sessions, s);
    pthread_mutex_unlock(&pass->sessions->lock);
}
