#include "client/gateway/s3/expirer.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/s3/api/upload_expiry.h"

enum {
    AGAIN_MS = 5000,             /* after the start, or a failure */
    EXPIRY_MS_MAX = 3600 * 1000, /* between two looks at the uploads */
    ERROR_SIZE = 256,
};

struct s3_expirer {
    struct sherd_client *client;
    uint64_t upload_idle_ms;
    pthread_t thread;
    atomic_bool must_stop;
    int stop_fd; /* it becomes readable then */

    struct sherd_ns namespaces[SHERD_NS_MAX];
};

/* Returns false if the cluster did not answer. */
static bool run_round(struct s3_expirer *e)
{
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0;
    bool is_complete =
        sherd_ns_list(e->client, e->namespaces, &count, &outcome) == 0 && outcome == SHERD_OK;

    for (size_t i = 0; i < count && !e->must_stop; i++) {
        const struct sherd_ns *ns = &e->namespaces[i];
        uint32_t number = 0;

        if (ns->engine != SHERD_NS_EC || ns->kind != SHERD_NS_STORE ||
            ns->order != SHERD_NS_BY_BYTES ||
            sherd_ns_find(e->client, ns->name, &number, &outcome) < 0 || outcome != SHERD_OK)
            continue;
        s3_uploads_expire(e->client, number | SHERD_NS_RESERVED, e->upload_idle_ms, &e->must_stop);
    }
    return is_complete;
}

static void *run(void *argument)
{
    struct s3_expirer *e = argument;
    struct pollfd stop = {.fd = e->stop_fd, .events = POLLIN};
    int usual_ms = (int)MAX(MIN(e->upload_idle_ms / 2, EXPIRY_MS_MAX), AGAIN_MS);

    for (int pause_ms = AGAIN_MS; poll(&stop, 1, pause_ms) <= 0;) {
        pause_ms = run_round(e) ? usual_ms : AGAIN_MS;
        sherd_poll(e->client, 0); /* it sends the commits of the last writes */
    }
    return NULL;
}

static void free_expirer(struct s3_expirer *e)
{
    sherd_close(e->client);
    if (e->stop_fd >= 0) close(e->stop_fd);
    free(e);
}

static bool start(struct s3_expirer *e)
{
    return e->stop_fd >= 0 && pthread_create(&e->thread, NULL, run, e) == 0;
}

struct s3_expirer *s3_expirer_start(const struct gateway *gateway)
{
    struct s3_expirer *e = calloc(1, sizeof(*e));
    char error[ERROR_SIZE] = "";

    if (e) {
        e->upload_idle_ms = gateway->s3_upload_idle_ms;
        e->stop_fd = eventfd(0, EFD_CLOEXEC);
        if (sherd_open(&gateway->cluster, &e->client, error, sizeof(error)) == 0 && start(e))
            return e;
        free_expirer(e);
    }
    log_error("cannot start the thread that aborts old uploads: %s",
              *error != '\0' ? error : "too few resources");
    return NULL;
}

void s3_expirer_stop(struct s3_expirer *expirer)
{
    if (!expirer) return;
    expirer->must_stop = true;
    eventfd_write(expirer->stop_fd, 1);
    pthread_join(expirer->thread, NULL);
    free_expirer(expirer);
}
