#include "client/gateway/core/bulk.h"

#include <pthread.h>
#include <sherd/async.h>
#include <sherd/blob.h>
#include <stdlib.h>

#include "client/base/log.h"

enum { ERROR_SIZE = 256 };

struct gateway_bulk {
    atomic_uint turn;
    unsigned count;
    struct helper {
        struct gateway_loop *loop;
        pthread_t thread;
    } helpers[];
};

static void *run(void *loop)
{
    gateway_loop_run(loop);
    return nullptr;
}

struct gateway_bulk *gateway_bulk_start(struct gateway *gateway, unsigned threads)
{
    struct gateway_bulk *bulk = calloc(1, sizeof(*bulk) + threads * sizeof(struct helper));
    char error[ERROR_SIZE] = "no memory";

    for (; bulk && bulk->count < threads; bulk->count++) {
        struct helper *h = &bulk->helpers[bulk->count];

        if (gateway_loop_new_helper(gateway, &h->loop, error, sizeof(error)) < 0) break;
        if (pthread_create(&h->thread, nullptr, run, h->loop) == 0) continue;
        gateway_loop_free(h->loop);
        *error = '\0';
        break;
    }
    if (bulk && bulk->count == threads) return bulk;
    log_error("cannot start a thread for large objects: %s", *error ? error : "too few resources");
    gateway_bulk_stop(bulk);
    return nullptr;
}

void gateway_bulk_stop(struct gateway_bulk *bulk)
{
    for (unsigned i = 0; bulk && i < bulk->count; i++) {
        gateway_loop_stop(bulk->helpers[i].loop);
        pthread_join(bulk->helpers[i].thread, nullptr);
        gateway_loop_free(bulk->helpers[i].loop);
    }
    free(bulk);
}

static void run_job(void *context, enum sherd_outcome)
{
    struct gateway_bulk_job *job = context;

    job->run(&job->errand, job->client);
}

/* This client's map may be older than the namespace. If that is not found, the job is told so. */
static void begin_job(struct gateway_errand *errand, struct sherd_client *client)
{
    struct gateway_bulk_job *job = (struct gateway_bulk_job *)errand;
    struct sherd_ns_rules rules;

    job->client = client;
    if (sherd_ns_rules(client, job->ns, &rules) ||
        sherd_ns_await_submit(client, job->ns, run_job, job) < 0)
        run_job(job, SHERD_OK);
}

void gateway_bulk_send(struct gateway_loop *home, struct gateway_bulk_job *job)
{
    struct gateway_bulk *bulk = gateway_loop_gateway(home)->bulk;

    job->errand.run = begin_job;
    gateway_errand_leave(&job->errand, home);
    gateway_loop_post(bulk->helpers[bulk->turn++ % bulk->count].loop, &job->errand);
}

/* ---- the pieces of the library's writers and readers ---- */

struct trip {
    struct gateway_bulk_job job;
    struct sherd_piece_job *piece;
};

static void run_piece(struct gateway_errand *errand, struct sherd_client *client)
{
    const struct trip *trip = errand->context;

    trip->piece->run(trip->piece, client);
}

static void leave(void *trip) { gateway_errand_return(&((struct trip *)trip)->job.errand); }

static void on_return(struct gateway_errand *errand)
{
    struct trip *trip = errand->context;
    struct sherd_piece_job *piece = trip->piece;

    free(trip);
    piece->done(piece);
}

static bool carry(void *home, struct sherd_piece_job *piece)
{
    struct trip *trip = malloc(sizeof(*trip));

    if (!trip) return false;
    *trip = (struct trip){
        .job = {.errand = {.done = on_return, .context = trip}, .run = run_piece, .ns = piece->ns},
        .piece = piece
    };
    piece->leave = leave;
    piece->trip = trip;
    gateway_bulk_send(home, &trip->job);
    return true;
}

void gateway_bulk_attach(struct gateway_loop *home)
{
    if (gateway_loop_gateway(home)->bulk)
        sherd_blob_set_carrier(gateway_loop_client(home), carry, home);
}
