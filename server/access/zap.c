#include "server/access/zap.h"

#include <czmq.h>

#include "client/base/host.h"
#include "client/base/log.h"

#define ZAP_ENDPOINT "inproc://zeromq.zap.01"

struct sherd_zap {
    struct sherd_users *users;
    pthread_t thread;
    void *handler; /* a REP socket of the server's context */

    zactor_t *zauth;
    zsock_t *to_zauth;   /* a REQ socket of czmq's context */
    uint64_t generation; /* of the users that zauth knows */
};

/* czmq aborts if a key is inserted twice. */
static void insert_key(void *store, const struct sherd_user *user)
{
    static const uint8_t no_secret[SHERD_CURVE_KEY_SIZE];
    zcert_t *cert = zcert_new_from(user->public_key, no_secret);

    if (!zcertstore_lookup(store, zcert_public_txt(cert))) zcertstore_insert(store, &cert);
    zcert_destroy(&cert);
}

static void stop_zauth(struct sherd_zap *zap)
{
    zsock_destroy(&zap->to_zauth);
    zactor_destroy(&zap->zauth);
}

static void start_zauth(struct sherd_zap *zap)
{
    zcertstore_t *store = zcertstore_new(NULL);

    zap->generation = sherd_users_generation(zap->users);
    sherd_users_each_key(zap->users, insert_key, store);
    zap->zauth = zactor_new(zauth, store); /* which takes the store over */
    zap->to_zauth = zsock_new_req(ZAP_ENDPOINT);
    if (!zap->zauth || !zap->to_zauth) log_fatal(1, "zauth cannot be started");
}

/* czmq aborts when it lacks descriptors, so the old keys stay until there are enough. A revoked
 * user gains nothing by that, because every request is checked too. */
static void follow_users(struct sherd_zap *zap)
{
    if (zap->generation == sherd_users_generation(zap->users)) return;
    if (!sherd_host_has_descriptors()) return;
    stop_zauth(zap);
    start_zauth(zap);
}

/* Returns 0 or a negative errno, which is -ETERM once the server's context has ended. */
static int pass_request(struct sherd_zap *zap)
{
    zmsg_t *message = zmsg_recv(zap->handler);
    int error;

    if (!message) return errno == EINTR ? 0 : -errno;
    follow_users(zap);
    if (zmsg_send(&message, zap->to_zauth) == 0) {
        while (!(message = zmsg_recv(zap->to_zauth)) && errno == EINTR)
            continue;
    }
    error = message && zmsg_send(&message, zap->handler) == 0 ? 0 : errno;
    zmsg_destroy(&message);
    return -error;
}

static void *run(void *context)
{
    struct sherd_zap *zap = context;
    int rc;

    zsys_handler_set(NULL);
    zsys_set_io_threads(0); /* it has only inproc sockets */
    zsys_set_logstream(NULL);
    start_zauth(zap);
    while ((rc = pass_request(zap)) == 0)
        continue;
    if (rc != -ETERM) log_fatal(1, "keys can no longer be checked: %s", zmq_strerror(-rc));
    stop_zauth(zap);
    zmq_close(zap->handler);
    return NULL;
}

int sherd_zap_start(void *zmq_context, struct sherd_users *users, struct sherd_zap **out)
{
    struct sherd_zap *zap = calloc(1, sizeof(*zap));
    const int linger_ms = 0;
    int rc = zap ? 0 : -ENOMEM;

    if (rc == 0) {
        zap->users = users;
        zap->handler = zmq_socket(zmq_context, ZMQ_REP);
        if (!zap->handler ||
            zmq_setsockopt(zap->handler, ZMQ_LINGER, &linger_ms, sizeof(linger_ms)) < 0 ||
            zmq_bind(zap->handler, ZAP_ENDPOINT) < 0)
            rc = -errno;
    }
    if (rc == 0 && !sherd_host_has_descriptors()) rc = -EMFILE;
    if (rc == 0) rc = sherd_host_start_thread(&zap->thread, run, zap);
    if (rc == 0) {
        *out = zap;
        return 0;
    }
    log_error("keys cannot be checked: %s", zmq_strerror(-rc));
    if (zap && zap->handler) zmq_close(zap->handler);
    free(zap);
    return rc;
}

void sherd_zap_join(struct sherd_zap *zap)
{
    if (!zap) return;
    pthread_join(zap->thread, NULL);
    free(zap);
}
