/* The list of users is published as snapshots that never change. Each thread keeps a reference to
 * the last one that it has seen, so a check reads one shared pointer and writes nothing shared. */
#include "client/gateway/core/users.h"

#include <errno.h>
#include <pthread.h>
#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/base/log.h"
#include "client/base/refusals.h"
#include "client/gateway/core/loop.h"

enum {
    POLL_MS = 250,
    POLL_GAP_MS = 25, /* between polls, however often clients ask for one */
    POLL_TIMEOUT_MS = 1000,
    ERROR_SIZE = 256,
};

struct access_key {
    char text[SHERD_S3_ACCESS_KEY_SIZE]; /* first, so that entries compare as strings */
    const struct sherd_user *user;
};

struct snapshot {
    _Atomic unsigned references;
    size_t count, key_count;
    struct access_key *keys; /* sorted; they follow the users in the same allocation */
    struct sherd_user users[];
};

enum standing { FINE, UNREACHABLE, DENIED, LACKS_ROLE };

struct gateway_users {
    struct snapshot *_Atomic newest; /* NULL: nobody can sign in */
    pthread_key_t seen;              /* the snapshot of each thread */
    _Atomic uint64_t polls_begun, polls_ended;
    _Atomic enum standing standing; /* after the last poll */

    pthread_mutex_t lock; /* for changes of `newest`, references to it, and the flags */
    pthread_cond_t wake;
    bool is_wanted, must_stop;

    /* For the polling thread. */
    pthread_t thread;
    struct sherd_client *client;
    struct sherd_user_list list;
    uint64_t published_digest;
    bool has_credential;
};

static struct sherd_refusals refusals;

static struct gateway_users *roster_of(const struct gateway *gateway)
{
    return gateway->users ? gateway->users : gateway->roster;
}

/* Snapshots */

static void release(void *argument)
{
    struct snapshot *snapshot = argument;

    if (snapshot && atomic_fetch_sub(&snapshot->references, 1) == 1) free(snapshot);
}

/* Valid until this thread's next call. */
static const struct snapshot *current(struct gateway_users *users)
{
    if (!users) return NULL;

    struct snapshot *seen = pthread_getspecific(users->seen);
    if (seen == atomic_load_explicit(&users->newest, memory_order_acquire)) return seen;
    pthread_mutex_lock(&users->lock);

    struct snapshot *newest = users->newest;
    if (newest) atomic_fetch_add(&newest->references, 1);
    pthread_mutex_unlock(&users->lock);

    bool is_kept = pthread_setspecific(users->seen, newest) == 0;
    release(is_kept ? seen : newest);
    return is_kept ? newest : NULL;
}

static int compare_text(const void *a, const void *b) { return strcmp(a, b); }

static struct snapshot *new_snapshot(const struct sherd_user_list *list)
{
    struct snapshot *snapshot = malloc(
        sizeof(*snapshot) + list->count * (sizeof(struct sherd_user) + sizeof(struct access_key)));

    if (!snapshot) return NULL;
    atomic_init(&snapshot->references, 1);
    snapshot->count = list->count;
    snapshot->key_count = 0;
    snapshot->keys = (void *)(snapshot->users + list->count);
    for (size_t i = 0; i < list->count; i++) {
        struct access_key *key = &snapshot->keys[snapshot->key_count];

        snapshot->users[i] = list->users[i];
        key->user = &snapshot->users[i];
        snapshot->key_count += sherd_user_access_key(key->user, key->text);
    }
    qsort(snapshot->keys, snapshot->key_count, sizeof(*snapshot->keys), compare_text);
    return snapshot;
}

/* Without a list, or without memory for it, nobody is let in: an old list may lack a revocation. */
static void publish(struct gateway_users *users, const struct sherd_user_list *list)
{
    struct snapshot *snapshot = list ? new_snapshot(list) : NULL;

    users->published_digest = snapshot ? list->digest : 0;
    pthread_mutex_lock(&users->lock);

    struct snapshot *old = atomic_exchange(&users->newest, snapshot);
    pthread_mutex_unlock(&users->lock);
    release(old);
}

/* Polling */

static enum standing update(struct gateway_users *users, struct sherd_user_list *list)
{
    enum sherd_outcome outcome = SHERD_OK;

    if (sherd_user_list_update(users->client, list, &outcome) < 0) return UNREACHABLE;
    if (outcome == SHERD_DENIED) return DENIED;
    return outcome == SHERD_OK ? FINE : UNREACHABLE;
}

/* A lower role is shown only its own record. The gateway's list cannot tell, because it keeps the
 * records from before a change of the role, so this asks for a new one. */
static enum standing check_role(struct gateway_users *users)
{
    struct sherd_user_list list = {0};
    enum standing standing = update(users, &list);

    if (standing == FINE && list.count == 1 && list.users[0].role < SHERD_ROLE_GATEWAY)
        standing = LACKS_ROLE;
    free(list.users);
    return standing;
}

static void report(enum standing standing)
{
    switch (standing) {
    case FINE: log_info("the list of users is up to date again"); break;
    case UNREACHABLE:
        log_warn("cannot get the list of users from the cluster; the gateway keeps trying");
        break;
    case DENIED:
        log_error("nobody can sign in: the cluster refuses the gateway's own credential, which is "
                  "revoked or unknown; make one with 'sherd user add NAME --role gateway'");
        break;
    case LACKS_ROLE:
        log_error("nobody can sign in: the gateway's own credential lacks the role gateway; make "
                  "one with 'sherd user add NAME --role gateway'");
        break;
    }
}

static void poll_once(struct gateway_users *users)
{
    users->polls_begun++;

    enum standing standing = update(users, &users->list);
    if (standing == FINE && users->list.digest != users->published_digest) {
        if (users->has_credential) standing = check_role(users);
        /* If the check got no answer, those who are in still have to see the revocations. */
        if (standing == FINE || (standing == UNREACHABLE && users->newest))
            publish(users, &users->list);
        if (standing != FINE) users->published_digest = 0;
    }
    if (standing == DENIED || standing == LACKS_ROLE) publish(users, NULL);
    if (standing != users->standing) report(standing);
    users->standing = standing;
    users->polls_ended++;
}

static struct timespec time_after(long ms)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    time.tv_nsec += ms * 1000000;
    time.tv_sec += time.tv_nsec / 1000000000;
    time.tv_nsec %= 1000000000;
    return time;
}

/* Returns false if the thread is to end. */
static bool await_next_poll(struct gateway_users *users)
{
    struct timespec earliest = time_after(POLL_GAP_MS), latest = time_after(POLL_MS);

    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &earliest, NULL);
    pthread_mutex_lock(&users->lock);
    for (int rc = 0; rc == 0 && !users->is_wanted && !users->must_stop;)
        rc = pthread_cond_clockwait(&users->wake, &users->lock, CLOCK_MONOTONIC, &latest);
    users->is_wanted = false;

    bool goes_on = !users->must_stop;
    pthread_mutex_unlock(&users->lock);
    return goes_on;
}

static void *run(void *argument)
{
    while (await_next_poll(argument))
        poll_once(argument);
    return NULL;
}

uint64_t gateway_users_refresh(struct gateway *gateway)
{
    struct gateway_users *users = roster_of(gateway);
    uint64_t ticket = users->polls_begun + 1;

    pthread_mutex_lock(&users->lock);
    users->is_wanted = true;
    pthread_cond_signal(&users->wake);
    pthread_mutex_unlock(&users->lock);
    return ticket;
}

bool gateway_users_is_refreshed(struct gateway *gateway, uint64_t ticket)
{
    return roster_of(gateway)->polls_ended >= ticket;
}

bool gateway_users_are_current(const struct gateway_users *users)
{
    return users->standing == FINE && users->newest != NULL;
}

bool gateway_users_can_refuse(struct gateway *gateway, uint64_t ticket)
{
    return gateway_users_is_refreshed(gateway, ticket) &&
           gateway_users_are_current(roster_of(gateway));
}

/* Life cycle */

/* Without one, the cluster has no keys and shows all users to everybody. */
static bool has_credential(const struct sherd_options *options)
{
    char error[ERROR_SIZE];
    struct sherd_conf conf;

    if (options->credential || !options->conf) return options->credential != NULL;
    if (sherd_conf_load(options->conf, &conf, error, sizeof(error)) < 0) return true;

    bool names_one = conf.credential[0] != '\0';
    sherd_conf_fini(&conf);
    return names_one;
}

static void free_users(struct gateway_users *users)
{
    release(pthread_getspecific(users->seen));
    pthread_key_delete(users->seen);
    release(users->newest);
    sherd_close(users->client);
    free(users->list.users);
    pthread_cond_destroy(&users->wake);
    pthread_mutex_destroy(&users->lock);
    free(users);
}

int gateway_users_start(struct gateway *gateway, struct gateway_users **out)
{
    struct gateway_users *users = calloc(1, sizeof(*users));
    struct sherd_options options = gateway->cluster;
    char error[ERROR_SIZE] = "no thread can be started";

    *out = NULL;
    if (!users || pthread_key_create(&users->seen, release) != 0) {
        log_error("there is no memory for the list of users");
        free(users);
        return -ENOMEM;
    }
    pthread_mutex_init(&users->lock, NULL);
    pthread_cond_init(&users->wake, NULL);
    users->has_credential = has_credential(&options);
    options.ns = NULL; /* the gateway's namespace need not exist */
    options.timeout_ms = POLL_TIMEOUT_MS;

    int rc = sherd_open(&options, &users->client, error, sizeof(error));
    if (rc == 0) {
        poll_once(users);
        rc = -pthread_create(&users->thread, NULL, run, users);
    }
    if (rc < 0) {
        log_error("cannot follow the list of users: %s", error);
        free_users(users);
        return rc;
    }
    *out = users;
    return 0;
}

void gateway_users_stop(struct gateway_users *users)
{
    if (!users) return;
    pthread_mutex_lock(&users->lock);
    users->must_stop = true;
    pthread_cond_signal(&users->wake);
    pthread_mutex_unlock(&users->lock);
    pthread_join(users->thread, NULL);
    free_users(users);
}

/* Signing in */

static int compare_name(const void *name, const void *user)
{
    return strcmp(name, ((const struct sherd_user *)user)->name);
}

/* NULL if there is no such user, or it is revoked. */
static const struct sherd_user *find(struct gateway *gateway, const char *name)
{
    const struct snapshot *snapshot = current(roster_of(gateway));
    const struct sherd_user *user =
        snapshot ? bsearch(name, snapshot->users, snapshot->count, sizeof(*user), compare_name)
                 : NULL;

    return user && user->role != SHERD_ROLE_NONE ? user : NULL;
}

static bool make_login(const struct sherd_user *user, struct gateway_login *out)
{
    if (!user) return false;
    memcpy(out->name, user->name, sizeof(out->name));
    out->changed_ms = user->changed_ms;
    return true;
}

bool gateway_users_try(struct gateway *gateway, struct sherd_bytes name,
                       struct sherd_bytes password, struct gateway_login *out)
{
    static const uint8_t none[SHERD_PASSWORD_HASH_SIZE];
    uint8_t hash[SHERD_PASSWORD_HASH_SIZE];
    char text[SHERD_USER_NAME_SIZE] = "";

    if (name.size == 0 || name.size >= sizeof(text) || memchr(name.data, '\0', name.size))
        return false;
    memcpy(text, name.data, name.size);
    sherd_password_hash(password, hash);

    /* An unknown name takes as long as a wrong password. No password has a hash of zeros. */
    const struct sherd_user *user = find(gateway, text);
    return sodium_memcmp(hash, user ? user->password_hash : none, sizeof(hash)) == 0 &&
           make_login(user, out);
}

bool gateway_users_find(struct gateway *gateway, const char *name, struct gateway_login *out)
{
    return make_login(find(gateway, name), out);
}

bool gateway_users_find_access_key(struct gateway *gateway, const char *access_key,
                                   struct gateway_login *out, char secret[SHERD_S3_SECRET_SIZE])
{
    const struct snapshot *snapshot = current(roster_of(gateway));
    const struct access_key *key =
        snapshot
            ? bsearch(access_key, snapshot->keys, snapshot->key_count, sizeof(*key), compare_text)
            : NULL;

    if (key) memcpy(secret, key->user->s3_secret, SHERD_S3_SECRET_SIZE);
    return key && make_login(key->user, out);
}

/* Rights */

/* An S3 client always signs in, so its rights hold even where other clients need not. */
static bool is_unrestricted(const struct gateway *gateway, const struct gateway_login *login)
{
    return !gateway->users && (!gateway->roster || login->name[0] == '\0');
}

static const struct sherd_user *user_of(struct gateway *gateway, const struct gateway_login *login)
{
    const struct sherd_user *user = find(gateway, login->name);

    return user && user->changed_ms == login->changed_ms ? user : NULL;
}

static bool is_own_key(const struct sherd_user *user, struct sherd_bytes key)
{
    size_t size = strlen(user->prefix);

    return size == 0 || (key.size >= size && memcmp(key.data, user->prefix, size) == 0);
}

static enum gateway_verdict judge(struct gateway *gateway, const struct gateway_login *login,
                                  enum sherd_role role, const char *ns,
                                  const struct sherd_bytes *key)
{
    if (is_unrestricted(gateway, login)) return GATEWAY_ALLOWED;

    const struct sherd_user *user = user_of(gateway, login);
    const char *fault = NULL;

    if (!user) {
        gateway_users_note_refusal(gateway, login->name[0] == '\0'
                                                ? "it has not signed in"
                                                : "its user was revoked or rotated");
        return GATEWAY_SIGN_IN;
    }
    if (user->role < role)
        fault = "lacks the role for the request";
    else if (ns && !sherd_user_may(user, role, ns))
        fault = "may not use the namespace";
    else if (ns && key && !is_own_key(user, *key))
        fault = "may use only the keys with its prefix";
    if (!fault) return GATEWAY_ALLOWED;
    sherd_refusals_add(&refusals, "a client is refused: the user %s %s", user->name, fault);
    return GATEWAY_FORBIDDEN;
}

enum gateway_verdict gateway_users_check(struct gateway *gateway, const struct gateway_login *login,
                                         enum sherd_role role, const char *ns,
                                         struct sherd_bytes key)
{
    return judge(gateway, login, role, ns, &key);
}

enum gateway_verdict gateway_users_check_namespace(struct gateway *gateway,
                                                   const struct gateway_login *login,
                                                   enum sherd_role role, const char *ns)
{
    return judge(gateway, login, role, ns, NULL);
}

bool gateway_users_has_role(struct gateway *gateway, const struct gateway_login *login,
                            enum sherd_role role)
{
    if (is_unrestricted(gateway, login)) return true;

    const struct sherd_user *user = user_of(gateway, login);
    return user && user->role >= role;
}

bool gateway_users_has_lapsed(struct gateway *gateway, const struct gateway_login *login)
{
    return login->name[0] != '\0' && !user_of(gateway, login);
}

bool gateway_users_describe(struct gateway *gateway, const struct gateway_login *login,
                            struct sherd_user *out)
{
    static const struct sherd_user anybody = {.name = "default", .role = SHERD_ROLE_ADMIN};
    const struct sherd_user *user =
        is_unrestricted(gateway, login) ? &anybody : user_of(gateway, login);

    if (user) *out = *user;
    return user != NULL;
}

void gateway_users_note_refusal(struct gateway *gateway, const char *why)
{
    (void)gateway;
    sherd_refusals_add(&refusals, "a client is refused: %s", why);
}

uint64_t gateway_users_count_refusals(void) { return refusals.count; }
