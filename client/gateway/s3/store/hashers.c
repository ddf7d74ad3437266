#include "client/gateway/s3/store/hashers.h"

#include <pthread.h>
#include <sherd/blob.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/log.h"
#include "client/gateway/s3/auth/md5_lanes.h"

enum { TURN_BLOCKS = 8 }; /* of each job; then the lanes are filled anew */

struct s3_hashers {
    pthread_mutex_t lock; /* over the queue, and the flags of its jobs */
    pthread_cond_t changed;
    TAILQ_HEAD(, s3_hash_job) queue;
    bool must_stop;
    unsigned count;
    pthread_t threads[];
};

struct batch {
    struct s3_hash_job *jobs[S3_MD5_LANES];
    unsigned count;
};

static bool is_md5(const struct s3_hash_job *job) { return job->hash->algorithm == S3_MD5; }

static void gather_md5(struct s3_hashers *h, bool is_urgent, struct batch *b)
{
    struct s3_hash_job *job;

    TAILQ_FOREACH(job, &h->queue, link)
    if (!job->is_taken && is_md5(job) && job->is_urgent == is_urgent && b->count < S3_MD5_LANES)
        b->jobs[b->count++] = job;
}

/* The first job that need not wait decides between its own hash and MD5. */
static struct batch choose(struct s3_hashers *h)
{
    struct batch b = {};
    struct s3_hash_job *job;

    gather_md5(h, true, &b);

    bool is_due = b.count > 0;

    gather_md5(h, false, &b);
    is_due |= b.count == S3_MD5_LANES;
    TAILQ_FOREACH(job, &h->queue, link)
    {
        if (job->is_taken || (is_md5(job) && !is_due)) continue;
        return is_md5(job) ? b : (struct batch){{job}, 1};
    }
    return (struct batch){};
}

static void hash_next_blocks(const struct batch *b)
{
    struct s3_hash *hashes[S3_MD5_LANES];
    const uint8_t *data[S3_MD5_LANES];
    unsigned lanes = 0;

    for (unsigned i = 0; i < b->count; i++) {
        struct s3_hash_job *job = b->jobs[i];
        size_t size = MIN(job->size, SHERD_BLOCK_BYTES);

        if (is_md5(job) && size == SHERD_BLOCK_BYTES) {
            hashes[lanes] = job->hash;
            data[lanes++] = job->blocks;
        } else {
            s3_stretch_hash(&job->stretch, job->hash, job->blocks, size);
        }
        job->blocks += sherd_piece_stored_size(size);
        job->size -= size;
    }
    if (lanes > 0) s3_md5_add_lanes(hashes, data, lanes, SHERD_BLOCK_BYTES);
}

static void put_back(struct s3_hashers *h, struct s3_hash_job *job)
{
    job->is_taken = false;
    TAILQ_REMOVE(&h->queue, job, link);
    if (job->size == 0) {
        gateway_errand_return(&job->errand);
        return;
    }
    TAILQ_INSERT_TAIL(&h->queue, job, link);
}

/* It gives up the lock meanwhile. */
static void take_turn(struct s3_hashers *h, const struct batch *b)
{
    for (unsigned i = 0; i < b->count; i++)
        b->jobs[i]->is_taken = true;
    pthread_mutex_unlock(&h->lock);
    for (unsigned i = 0; i < TURN_BLOCKS; i++)
        hash_next_blocks(b);
    pthread_mutex_lock(&h->lock);
    for (unsigned i = 0; i < b->count; i++)
        put_back(h, b->jobs[i]);
}

static void *run(void *argument)
{
    struct s3_hashers *h = argument;

    pthread_mutex_lock(&h->lock);
    while (!h->must_stop) {
        struct batch b = choose(h);

        if (b.count > 0)
            take_turn(h, &b);
        else
            pthread_cond_wait(&h->changed, &h->lock);
    }
    pthread_mutex_unlock(&h->lock);
    return nullptr;
}

struct s3_hashers *s3_hashers_start(unsigned threads)
{
    struct s3_hashers *h = calloc(1, sizeof(*h) + threads * sizeof(pthread_t));

    if (h) {
        pthread_mutex_init(&h->lock, nullptr);
        pthread_cond_init(&h->changed, nullptr);
        TAILQ_INIT(&h->queue);
        while (h->count < threads && pthread_create(&h->threads[h->count], nullptr, run, h) == 0)
            h->count++;
        if (h->count == threads) return h;
    }
    log_error("cannot start a thread for hashing: too few resources");
    s3_hashers_stop(h);
    return nullptr;
}

void s3_hashers_stop(struct s3_hashers *h)
{
    if (!h) return;
    pthread_mutex_lock(&h->lock);
    h->must_stop = true;
    pthread_cond_broadcast(&h->changed);
    pthread_mutex_unlock(&h->lock);
    while (h->count > 0)
        pthread_join(h->threads[--h->count], nullptr);
    pthread_cond_destroy(&h->changed);
    pthread_mutex_destroy(&h->lock);
    free(h);
}

void s3_hashers_add(struct gateway_loop *home, struct s3_hash_job *job)
{
    struct s3_hashers *h = gateway_loop_gateway(home)->hashers;

    gateway_errand_leave(&job->errand, home);
    pthread_mutex_lock(&h->lock);
    TAILQ_INSERT_TAIL(&h->queue, job, link);
    pthread_mutex_unlock(&h->lock);
    pthread_cond_signal(&h->changed);
}

void s3_hashers_hurry(struct gateway_loop *home, struct s3_hash_job *job)
{
    struct s3_hashers *h = gateway_loop_gateway(home)->hashers;

    if (job->is_urgent) return;
    pthread_mutex_lock(&h->lock);
    job->is_urgent = true;
    pthread_mutex_unlock(&h->lock);
    pthread_cond_signal(&h->changed);
}
