/* upload.h - a value of any size: has the writer store its chunks, and makes them the value at
 * once.
 *
 * A call (upload.c) sets the upload's stage, and the steps take it as far as it can go without
 * waiting. upload_chunks.c has those that store the chunks, and upload_commit.c those that publish
 * or delete them. Only these three files include this one. */
#ifndef SHERD_CLIENT_API_LARGE_UPLOAD_H
#define SHERD_CLIENT_API_LARGE_UPLOAD_H

#include <sys/param.h>

#include "client/api/large/chunk_pass.h"
#include "client/api/large/transfer.h"
#include "client/base/clock.h"

enum { CLAIM_MS = SHERD_WITHIN_MS_MAX };

enum stage : uint8_t {
    IDLE,       /* no call is under way */
    TAKING,     /* the caller's bytes are copied into chunks */
    FLUSHING,   /* the last chunks are sent */
    RENAMING,   /* the chunks are copied, for a commit after one that was UNCERTAIN */
    CHECKING,   /* whether the chunks are still there */
    COMMITTING, /* the write under the caller's key */
    DELETING,   /* the chunks of an upload that has failed or was given up */
};

/* The chunks of an earlier commit, while they are copied. */
struct renaming {
    struct sherd_download *download;
    struct sherd_value part;
    enum sherd_outcome outcome;
    bool is_reading;
};

struct sherd_upload {
    struct sherd_client *client;
    struct sherd_engine *engine;
    struct sherd_op write; /* as the caller described it */
    uint64_t size;
    uint64_t expected_size;     /* 0 if it is not known */
    uint64_t end_us;            /* UINT64_MAX: there is no limit */
    enum sherd_outcome outcome; /* other than OK: the upload has failed */

    /* The first bytes, until the value turns out to need chunks. */
    uint8_t *first;
    size_t first_size, first_capacity;

    uint32_t ns;             /* 0 until it is needed for chunks */
    bool is_cached;          /* that namespace is a cache */
    struct sherd_chunk name; /* once it has a stamp, the engine is pinned */
    struct sherd_blob_writer *writer;
    uint64_t named_until_ms;
    uint32_t fitting; /* chunks for which the probe has found space */
    uint32_t begun;   /* chunks under `name` */

    bool is_closed;    /* a commit was tried: nothing is added any more */
    bool is_uncertain; /* a commit ended UNCERTAIN: the value may stand */
    bool is_committed;
    /* A name is committed at most once, because nodes free its chunks when the value is replaced.
     */
    uint64_t spent_stamp; /* of the last commit that ended UNCERTAIN, or 0 */
    bool is_counted;
    uint64_t begun_us;

    struct sherd_wait wait; /* for the map, or for the pin */
    bool is_waiting;
    bool has_new_map; /* it was waited for since the last bytes were passed on */

    /* The call under way. */
    enum stage stage;
    struct sherd_bytes more;
    struct sherd_chunk_op probe;
    bool is_probing;
    struct renaming renaming;
    struct sherd_chunk_pass pass;
    uint64_t deleting_until_us; /* 0: deleting has not begun */
    struct sherd_op commit;
    struct sherd_space_wait commit_space;
    struct sherd_op *result; /* null unless it is a commit */
    sherd_done_fn *done;     /* null if the caller waits */
    void *context;
    struct sherd_alarm alarm;

    struct sherd_client_cleanup cleanup; /* of an abandoned one */
    uint8_t copies[];                    /* of the key and the attributes */
};

static inline void wake(void *context)
{
    struct sherd_upload *u = context;

    if (u->done) sherd_engine_set_alarm(u->engine, &u->alarm, 0);
}

static inline void on_op(struct sherd_op *op) { wake(op->context); }

static inline bool has_failed(const struct sherd_upload *u) { return u->outcome != SHERD_OK; }

static inline bool has_chunks(const struct sherd_upload *u) { return u->begun > 0; }

static inline bool is_over(const struct sherd_upload *u)
{
    return sherd_clock_now_us() >= u->end_us;
}

static inline uint32_t left_ms_of(const struct sherd_upload *u)
{
    return u->end_us == UINT64_MAX ? UINT32_MAX : MAX(sherd_clock_ms_until(u->end_us), 1);
}

static inline uint32_t timeout_ms_of(const struct sherd_upload *u)
{
    return MIN(left_ms_of(u), sherd_client_timeout_ms(u->client));
}

static inline bool is_name_spent(const struct sherd_upload *u)
{
    return u->spent_stamp != 0 && u->spent_stamp == u->name.stamp;
}

/* The steps, one for each stage. Each returns false if it has to wait. */
bool sherd_upload_take(struct sherd_upload *u);
bool sherd_upload_flush(struct sherd_upload *u);
bool sherd_upload_rename(struct sherd_upload *u);
bool sherd_upload_check(struct sherd_upload *u);
bool sherd_upload_await_commit(struct sherd_upload *u);
bool sherd_upload_delete(struct sherd_upload *u);

/* Returns false if it has to wait. Otherwise *outcome is that of the writer. */
bool sherd_upload_reach(struct sherd_upload *u, enum sherd_blob_goal goal,
                        enum sherd_outcome *outcome);
void sherd_upload_close_writer(struct sherd_upload *u);

/* A copy that is not complete is of no use, and the next commit begins another. */
void sherd_upload_end_renaming(struct sherd_upload *u, bool is_complete);

/* Takes note of the outcome in `commit`. */
void sherd_upload_end_commit(struct sherd_upload *u);

/* Tells the nodes that the upload with this stamp has ended. It has taken effect as `version`, or
 * never will if that is zero. They free its chunks if it is not the value. */
void sherd_upload_announce_end(const struct sherd_upload *u, uint64_t stamp,
                               struct sherd_version version);

#endif
