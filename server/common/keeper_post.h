/* keeper_post.h - what this server knows of the keeper from the lease, for its other threads.
 *
 * The candidate's thread posts, and any thread reads. All zero is a valid start. */
#ifndef SHERD_SERVER_COMMON_KEEPER_POST_H
#define SHERD_SERVER_COMMON_KEEPER_POST_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>

#include "client/base/conf.h"
#include "coord/base/limits.h"

enum { SHERD_KEEPER_PROBLEM_SIZE = 512 };

enum sherd_keeper_backend { SHERD_BACKEND_NONE, SHERD_BACKEND_FOLDER, SHERD_BACKEND_ETCD };

struct sherd_keeper_news {
    uint64_t term; /* of the lease; 0: nobody holds it, or its back end is unreachable */
    enum sherd_keeper_backend backend;       /* NONE: this server is no candidate */
    uint16_t node;                           /* that holds the lease */
    char endpoint[SHERD_ENDPOINT_BYTES_MAX]; /* of its keeper; "": not known */
    char problem[SHERD_KEEPER_PROBLEM_SIZE]; /* why this server cannot be the keeper now, or "" */
};

struct sherd_keeper_post {
    pthread_mutex_t lock;
    struct sherd_keeper_news news;
    struct sherd_conf_etcd etcd;
    _Atomic uint64_t etcd_changes; /* how often `etcd` has changed; 0: it was never posted */
};

static inline void sherd_keeper_post_set(struct sherd_keeper_post *post,
                                         const struct sherd_keeper_news *news)
{
    pthread_mutex_lock(&post->lock);
    post->news = *news;
    pthread_mutex_unlock(&post->lock);
}

static inline void sherd_keeper_post_get(struct sherd_keeper_post *post,
                                         struct sherd_keeper_news *out)
{
    pthread_mutex_lock(&post->lock);
    *out = post->news;
    pthread_mutex_unlock(&post->lock);
}

/* Posts the settings by which the candidate has found this cluster's map in etcd. Raft namespaces
 * use no others, so a server that is pointed at the wrong etcd serves no wrong values. */
static inline void sherd_keeper_post_set_etcd(struct sherd_keeper_post *post,
                                              const struct sherd_conf_etcd *etcd)
{
    pthread_mutex_lock(&post->lock);
    if (memcmp(&post->etcd, etcd, sizeof(*etcd)) != 0) {
        post->etcd = *etcd;
        post->etcd_changes++;
    }
    pthread_mutex_unlock(&post->lock);
}

/* Returns the `etcd_changes` that go with the settings. */
static inline uint64_t sherd_keeper_post_get_etcd(struct sherd_keeper_post *post,
                                                  struct sherd_conf_etcd *out)
{
    pthread_mutex_lock(&post->lock);
    uint64_t changes = post->etcd_changes;
    *out = post->etcd;
    pthread_mutex_unlock(&post->lock);
    return changes;
}

#endif
