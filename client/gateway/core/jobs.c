#include "client/gateway/core/jobs.h"

#include <bsd/stdlib.h>
#include <sherd/shortage.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/gateway/core/batch.h"
#include "client/gateway/core/lanes.h"

enum {
    RETRY_FOR_MS = 5000,
    PAUSE_ROUNDS = 8, /* for each conflict so far */
    PAUSE_MAX_US = 100000,
};

struct gateway_jobs {
    struct gateway_task task;
    struct gateway_loop *loop;
    struct gateway_lanes lanes;
    struct gateway_job_list refused;
    LIST_HEAD(, gateway_batch) waiting; /* to be started again */
    LIST_HEAD(, gateway_batch) running;
    size_t count;
    bool has_ended_some;
};

static void end_job(struct gateway_jobs *jobs, struct gateway_job *job, enum sherd_outcome outcome)
{
    struct gateway_counters *counters = &gateway_loop_gateway(jobs->loop)->counters;

    gateway_count(&counters->requests, 1);
    if (outcome != SHERD_OK) {
        gateway_count(&counters->failures, outcome != SHERD_DENIED);
    } else if (job->has_changed) {
        gateway_count(&counters->writes, 1);
    } else {
        if (job->hits != 0) gateway_count(&counters->hits, (int64_t)job->hits);
        if (job->hits != job->key_count)
            gateway_count(&counters->misses, (int64_t)(job->key_count - job->hits));
    }
    jobs->count--;
    jobs->has_ended_some = true;
    job->done(job, outcome);
}

/* On a hot key the winner begins its next batch at once, and an early retry would spoil one of the
 * two again. So the loser pauses for some rounds, each as long as its own has taken. */
static uint32_t pause_ms(const struct gateway_batch *batch)
{
    uint64_t round_us = sherd_clock_now_us() - batch->begun_us;
    uint64_t most_us = MIN(round_us * PAUSE_ROUNDS * batch->attempts, PAUSE_MAX_US);

    return arc4random_uniform((uint32_t)most_us) / 1000;
}

static bool try_again(struct gateway_jobs *jobs, struct gateway_batch *batch)
{
    uint64_t now_ms = gateway_now_ms();

    if (batch->attempts++ == 0) batch->deadline_ms = now_ms + RETRY_FOR_MS;
    if (now_ms >= batch->deadline_ms) return false;
    batch->due_ms = now_ms + pause_ms(batch);
    LIST_INSERT_HEAD(&jobs->waiting, batch, link);
    return true;
}

/* Whether a job of a batch that failed is to run again, since the failure may not be its own. */
static bool stays(const struct gateway_batch *batch, struct gateway_job *job,
                  enum sherd_outcome outcome)
{
    /* After an uncertain write, a job that ran again could see the change of a job behind it. */
    if (outcome == SHERD_OK || outcome == SHERD_UNCERTAIN || batch->job_count == 1) return false;
    if (outcome == SHERD_TOO_BIG || outcome == SHERD_FULL || outcome == SHERD_NO_CREDIT ||
        outcome == SHERD_LOST)
        job->is_solo = true;
    return job->is_solo || (batch->has_run && !job->has_changed);
}

static bool recovers(struct gateway_job *job, enum sherd_outcome outcome)
{
    return outcome != SHERD_OK && job->recover && job->recover(job, outcome);
}

static void note_writes(const struct gateway_job *job)
{
    for (size_t i = 0; job->sender && job->has_changed && i < job->key_count; i++)
        gateway_sender_note_write(job->sender, job->keys[i].lane->hash);
}

static void on_batch_done(struct gateway_batch *batch, enum sherd_outcome outcome)
{
    struct gateway_jobs *jobs = batch->owner;

    LIST_REMOVE(batch, link);
    if (batch->jobs[0]->is_overtaken) {
        batch->job_count = 1; /* the others have not run, and stay in their lane */
    } else if (outcome == SHERD_CONFLICT) {
        /* Late jobs have not waited for as long as the others, so they stay in their lane. */
        batch->job_count -= batch->late_count;
        batch->late_count = 0;
        if (try_again(jobs, batch)) return;
    }
    for (size_t j = batch->job_count; j-- > 0;) {
        if (outcome == SHERD_OK) note_writes(batch->jobs[j]);
        if (!stays(batch, batch->jobs[j], outcome) && !recovers(batch->jobs[j], outcome)) {
            gateway_lanes_leave(&jobs->lanes, batch->jobs[j]);
            continue;
        }
        if (j == 0) STAILQ_INSERT_TAIL(&jobs->lanes.ready, batch->jobs[j], link);
        batch->jobs[j] = NULL;
    }
    for (size_t j = 0; j < batch->job_count; j++) {
        struct gateway_job *job = batch->jobs[j];

        if (!job) continue;
        /* A job that has changed nothing has no write to be uncertain about. */
        end_job(jobs, job,
                outcome == SHERD_UNCERTAIN && !job->has_changed ? SHERD_TIMEOUT : outcome);
    }
    gateway_batch_free(batch);
}

static bool may_share(const struct gateway_job *job)
{
    return job && job->key_count == 1 && !job->is_solo && !job->may_abandon;
}

static struct gateway_job *next_job(const struct gateway_job *last)
{
    return may_share(last) && may_share(gateway_lanes_behind(last)) ? gateway_lanes_behind(last)
                                                                    : NULL;
}

static void run_batch(struct gateway_jobs *jobs, struct gateway_batch *batch)
{
    LIST_INSERT_HEAD(&jobs->running, batch, link);
    gateway_batch_start(batch);
}

static void start(struct gateway_jobs *jobs, struct gateway_job *job)
{
    struct gateway_job *list[GATEWAY_BATCH_JOBS_MAX];
    size_t count = 0;

    for (struct gateway_job *at = job; at && count < GATEWAY_BATCH_JOBS_MAX; at = next_job(at))
        list[count++] = at;

    struct gateway_batch *batch = gateway_batch_new(gateway_loop_client(jobs->loop), list, count);
    if (!batch) {
        gateway_lanes_leave(&jobs->lanes, job);
        end_job(jobs, job, SHERD_NO_MEMORY);
        return;
    }
    batch->owner = jobs;
    batch->next_job = next_job;
    batch->done = on_batch_done;
    run_batch(jobs, batch);
}

static struct gateway_job *take_first(struct gateway_job_list *list)
{
    struct gateway_job *job = STAILQ_FIRST(list);

    if (job) STAILQ_REMOVE_HEAD(list, link);
    return job;
}

/* Jobs start only here, so that all which came in one turn can share a batch. */
static int turn(struct gateway_task *task)
{
    struct gateway_jobs *jobs = (struct gateway_jobs *)task;
    struct gateway_batch *batch, *next;
    struct gateway_job *job;

    jobs->has_ended_some = false;
    LIST_FOREACH_SAFE(batch, &jobs->waiting, link, next)
    {
        if (batch->due_ms > gateway_now_ms()) continue;
        LIST_REMOVE(batch, link);
        run_batch(jobs, batch);
    }
    while ((job = take_first(&jobs->refused)) != NULL)
        end_job(jobs, job, job->outcome);
    while ((job = take_first(&jobs->lanes.ready)) != NULL)
        start(jobs, job);
    if (jobs->has_ended_some) return 0; /* their replies are yet to be sent */
    return LIST_EMPTY(&jobs->waiting) ? -1 : 1;
}

static bool drain(struct gateway_task *task) { return ((struct gateway_jobs *)task)->count == 0; }

struct gateway_jobs *gateway_jobs_new(struct gateway_loop *loop)
{
    struct gateway_jobs *jobs = calloc(1, sizeof(*jobs));

    if (!jobs) return NULL;
    jobs->task = (struct gateway_task){.turn = turn, .drain = drain, .is_last = true};
    jobs->loop = loop;
    gateway_lanes_init(&jobs->lanes);
    STAILQ_INIT(&jobs->refused);
    gateway_loop_add_task(loop, &jobs->task);
    return jobs;
}

void gateway_jobs_free(struct gateway_jobs *jobs)
{
    if (jobs) gateway_lanes_fini(&jobs->lanes);
    free(jobs);
}

static enum sherd_outcome check(const struct gateway_job *job)
{
    if (job->key_count > GATEWAY_REQUEST_KEYS_MAX) return SHERD_TOO_BIG;
    for (size_t i = 0; i < job->key_count; i++) {
        struct sherd_bytes key = job->keys[i].key;

        if (key.size == 0 || key.size > SHERD_KEY_MAX || *(const char *)key.data == '\0')
            return SHERD_BAD_ARGUMENT;
    }
    return SHERD_OK;
}

void gateway_jobs_submit(struct gateway_jobs *jobs, struct gateway_job *job)
{
    jobs->count++;
    job->is_solo = job->has_changed = job->is_overtaken = false;
    job->outcome = check(job);
    if (job->outcome == SHERD_OK && !gateway_lanes_join(&jobs->lanes, job))
        job->outcome = SHERD_NO_MEMORY;
    if (job->outcome != SHERD_OK) {
        STAILQ_INSERT_TAIL(&jobs->refused, job, link);
        return;
    }
    /* A job that is submitted again keeps its times. */
    for (struct gateway_key *key = job->keys; key < job->keys + job->key_count; key++)
        if (job->sender && key->since_ms == 0)
            key->since_ms = gateway_sender_stamp(job->sender, key->lane->hash);
}

void gateway_jobs_review(struct gateway_jobs *jobs)
{
    struct gateway_batch *batch;

    LIST_FOREACH(batch, &jobs->running, link)
    gateway_batch_review(batch);
}

const char *gateway_outcome_text(enum sherd_outcome outcome)
{
    switch (outcome) {
    case SHERD_BAD_ARGUMENT:
        return "a key has 1 to 1024 bytes, and does not begin with a zero byte";
    case SHERD_TOO_BIG:
        return "too large: the limits are 4 MiB a value (or the namespace's own), 64 MiB and 16384 "
               "keys a request, and 256 keys where several are written at once; nothing changed";
    case SHERD_CONFLICT:
        return "other clients kept changing these keys for 5 s, or changed them after this one had "
               "ended its connection; nothing changed";
    case SHERD_UNSUPPORTED:
        return "a raft namespace has no transactions, requests of several keys or watches, and one "
               "that writes to an origin has no transactions, hashes or flush; nothing changed";
    case SHERD_DENIED: return "the cluster refuses the gateway's own credential; see its log";
    case SHERD_UNCERTAIN:
        return "the write is uncertain: it may or may not take effect, at most once";
    default: return sherd_outcome_text(outcome);
    }
}

const char *gateway_write_text(struct sherd_client *client, uint32_t ns, enum sherd_outcome outcome)
{
    return outcome == SHERD_FULL ? sherd_shortage_text(sherd_shortage_of(client, ns))
                                 : gateway_outcome_text(outcome);
}
