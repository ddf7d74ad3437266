#include "client/gateway/tokens/tokens.h"

#include <curl/curl.h>
#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/base/token_secret.h"
#include "client/gateway/tokens/jwks.h"
#include "client/gateway/tokens/source.h"

enum {
    REFRESH_S = 300,
    RETRY_S = 10, /* after a failed refresh, and between those that tokens ask for */
    FIRST_WAIT_S = 3,
    CACHE_SLOTS = 4096,
};

struct verified {
    unsigned char digest[crypto_generichash_BYTES]; /* of the token */
    struct jwt_claims claims;
};

struct gateway_tokens {
    const struct sherd_conf_gateway *settings;
    struct jwt_rules rules;
    struct jwks secret;

    pthread_rwlock_t keys_lock; /* taken before `lock` */
    struct jwks public_keys;

    pthread_t thread;
    bool has_thread;
    struct gateway_buffer text; /* the thread's: what `public_keys` was made from */
    _Atomic bool must_stop;

    pthread_mutex_t lock; /* for all below */
    pthread_cond_t changed;
    bool must_refresh, is_resting, is_fresh;
    uint64_t quiet_until_us; /* until then, no token causes a refresh */
    struct verified cache[CACHE_SLOTS];
};

/* Refreshing the public keys */

static bool adopt(struct gateway_tokens *t, const struct gateway_buffer *text)
{
    struct jwks keys = {0};

    if (!jwks_parse(&keys, (struct sherd_bytes){text->data, text->size})) {
        log_error("the key set for tokens is no JSON object with an array 'keys'");
        return false;
    }
    log_info("usable keys in the key set for tokens: %zu", keys.count);
    pthread_rwlock_wrlock(&t->keys_lock);
    jwks_fini(&t->public_keys);
    t->public_keys = keys;
    pthread_mutex_lock(&t->lock);
    memset(t->cache, 0, sizeof(t->cache)); /* a key may have been withdrawn */
    pthread_mutex_unlock(&t->lock);
    pthread_rwlock_unlock(&t->keys_lock);
    return true;
}

static bool refresh(struct gateway_tokens *t)
{
    const struct sherd_conf_gateway *settings = t->settings;
    struct gateway_buffer text = {0};
    bool is_read = *settings->jwks_path != '\0'
                       ? jwks_read_file(settings->jwks_path, &text)
                       : jwks_fetch(settings->oidc_issuer, &t->must_stop, &text);
    bool is_same = is_read && text.size != 0 && text.size == t->text.size &&
                   memcmp(text.data, t->text.data, text.size) == 0;

    if (is_read && !is_same && adopt(t, &text)) {
        gateway_buffer_fini(&t->text);
        t->text = text;
        return true;
    }
    gateway_buffer_fini(&text);
    return is_same;
}

/* The caller holds `lock`. */
static void wait_for(struct gateway_tokens *t, const bool *condition, int seconds)
{
    struct timespec end;

    clock_gettime(CLOCK_MONOTONIC, &end);
    end.tv_sec += seconds;
    while (!*condition && pthread_cond_clockwait(&t->changed, &t->lock, CLOCK_MONOTONIC, &end) == 0)
        continue;
}

static void *keep_fresh(void *context)
{
    struct gateway_tokens *t = context;

    while (!t->must_stop) {
        bool is_fresh = refresh(t);

        pthread_mutex_lock(&t->lock);
        t->is_resting = true;
        t->is_fresh = is_fresh;
        pthread_cond_broadcast(&t->changed);
        wait_for(t, &t->must_refresh, is_fresh ? REFRESH_S : RETRY_S);
        t->must_refresh = t->is_resting = false;
        pthread_mutex_unlock(&t->lock);
    }
    return NULL;
}

void gateway_tokens_reload(struct gateway_tokens *tokens)
{
    if (!tokens) return;
    pthread_mutex_lock(&tokens->lock);
    tokens->must_refresh = true;
    pthread_cond_broadcast(&tokens->changed);
    pthread_mutex_unlock(&tokens->lock);
}

bool gateway_tokens_is_refreshing(struct gateway_tokens *tokens)
{
    pthread_mutex_lock(&tokens->lock);

    bool is_refreshing = tokens->has_thread && (tokens->must_refresh || !tokens->is_resting);
    pthread_mutex_unlock(&tokens->lock);
    return is_refreshing;
}

bool gateway_tokens_are_current(struct gateway_tokens *tokens)
{
    pthread_mutex_lock(&tokens->lock);

    bool is_current = !tokens->has_thread || (tokens->is_fresh && tokens->is_resting);
    pthread_mutex_unlock(&tokens->lock);
    return is_current;
}

/* Anybody can send a token with an unknown key, so this must not flood the issuer. */
static void ask_for_newer_keys(struct gateway_tokens *t)
{
    uint64_t now_us = sherd_clock_now_us();

    pthread_mutex_lock(&t->lock);

    bool is_due = now_us >= t->quiet_until_us;
    if (is_due) t->quiet_until_us = now_us + RETRY_S * UINT64_C(1000000);
    pthread_mutex_unlock(&t->lock);
    if (is_due) gateway_tokens_reload(t);
}

/* Verifying */

static struct verified *slot_of(struct gateway_tokens *t, const struct verified *entry)
{
    uint32_t number = 0;

    memcpy(&number, entry->digest, sizeof(number));
    return &t->cache[number % CACHE_SLOTS];
}

static bool recall(struct gateway_tokens *t, struct verified *entry)
{
    const struct verified *slot = slot_of(t, entry);

    pthread_mutex_lock(&t->lock);

    bool is_known = sodium_memcmp(slot->digest, entry->digest, sizeof(slot->digest)) == 0;
    if (is_known) entry->claims = slot->claims;
    pthread_mutex_unlock(&t->lock);
    return is_known;
}

/* The keys stay locked until the token is in the cache, so that no entry outlives its key. */
static const char *verify_and_remember(struct gateway_tokens *t, struct sherd_bytes token,
                                       struct verified *entry)
{
    pthread_rwlock_rdlock(&t->keys_lock);

    const char *fault = jwt_verify(&t->rules, token, &entry->claims);
    if (!fault) {
        pthread_mutex_lock(&t->lock);
        *slot_of(t, entry) = *entry;
        pthread_mutex_unlock(&t->lock);
    }
    pthread_rwlock_unlock(&t->keys_lock);
    return fault;
}

const char *gateway_tokens_verify(struct gateway_tokens *tokens, struct sherd_bytes token,
                                  struct jwt_claims *out)
{
    struct verified entry = {0};

    crypto_generichash(entry.digest, sizeof(entry.digest), token.data, token.size, NULL, 0);

    const char *fault = recall(tokens, &entry) ? NULL : verify_and_remember(tokens, token, &entry);
    if (fault == jwt_unknown_key || fault == jwt_wrong_signature) ask_for_newer_keys(tokens);
    if (fault) return fault;
    *out = entry.claims;
    return jwt_check_time(out, sherd_clock_wall_ms_now());
}

/* Starting and stopping */

static const char *fault_of(const struct sherd_conf_gateway *settings, const char *secret)
{
    if (*secret != '\0' && strlen(secret) < SHERD_TOKEN_SECRET_BYTES_MIN)
        return SHERD_TOKEN_SECRET_TOO_SHORT;
    if (*settings->oidc_issuer == '\0') return NULL;
    if (*settings->jwt_audience == '\0')
        return "oidc_issuer needs jwt_audience, or tokens for other services would be accepted";
    if (*settings->jwks_path == '\0' && !jwks_url_is_safe(settings->oidc_issuer))
        return "oidc_issuer must be a URL with https, or with http on loopback";
    return NULL;
}

/* A bad file is the operator's mistake, but an issuer may be unreachable for a while. */
static int start_refreshing(struct gateway_tokens *t)
{
    if (*t->settings->jwks_path != '\0' && (!refresh(t) || t->public_keys.count == 0)) {
        log_error("jwks_path %s gives no usable key", t->settings->jwks_path);
        return -EINVAL;
    }

    int error = pthread_create(&t->thread, NULL, keep_fresh, t);
    if (error != 0) {
        log_error("cannot start the thread for the keys of tokens: %s", strerror(error));
        return -error;
    }
    t->has_thread = true;
    pthread_mutex_lock(&t->lock);
    wait_for(t, &t->is_resting, FIRST_WAIT_S);
    pthread_mutex_unlock(&t->lock);
    return 0;
}

static struct gateway_tokens *tokens_new(const struct sherd_conf_gateway *settings,
                                         const char *secret)
{
    struct gateway_tokens *t = calloc(1, sizeof(*t));

    if (!t || sodium_init() < 0 || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(t);
        return NULL;
    }
    t->settings = settings;
    t->rules = (struct jwt_rules){&t->secret, &t->public_keys, settings->oidc_issuer,
                                  settings->jwt_audience};
    pthread_rwlock_init(&t->keys_lock, NULL);
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->changed, NULL);
    if (*secret == '\0' || jwks_from_secret(&t->secret, secret)) return t;
    gateway_tokens_stop(t);
    return NULL;
}

int gateway_tokens_start(const struct sherd_conf_gateway *settings, struct gateway_tokens **out)
{
    const char *secret = sherd_token_secret(settings), *fault = fault_of(settings, secret);
    bool has_public_keys = *settings->jwks_path != '\0' || *settings->oidc_issuer != '\0';

    *out = NULL;
    if (fault) {
        log_error("%s", fault);
        return -EINVAL;
    }
    if (*secret == '\0' && !has_public_keys) return 0;

    struct gateway_tokens *t = tokens_new(settings, secret);
    if (!t) {
        log_error("cannot set up the verification of tokens");
        return -ENOMEM;
    }

    int rc = has_public_keys ? start_refreshing(t) : 0;
    if (rc == 0)
        *out = t;
    else
        gateway_tokens_stop(t);
    return rc;
}

void gateway_tokens_stop(struct gateway_tokens *tokens)
{
    if (!tokens) return;
    tokens->must_stop = true;
    gateway_tokens_reload(tokens);
    if (tokens->has_thread) pthread_join(tokens->thread, NULL);
    jwks_fini(&tokens->secret);
    jwks_fini(&tokens->public_keys);
    gateway_buffer_fini(&tokens->text);
    pthread_cond_destroy(&tokens->changed);
    pthread_mutex_destroy(&tokens->lock);
    pthread_rwlock_destroy(&tokens->keys_lock);
    free(tokens);
    curl_global_cleanup();
}
