#include "server/service/mirror/mirror.h"

#include <errno.h>
#include <stdlib.h>

#include "server/service/mirror/source.h"
#include "server/service/mirror/target.h"

void sherd_mirror_fini(struct sherd_mirror *mirror)
{
    for (unsigned p = 0; p < SHERD_PARTITIONS; p++)
        sherd_dirty_fini(&mirror->records->dirty[p]);
}

static bool is_for_target(const struct sherd_mirror_request *step)
{
    return step->step == SHERD_MIRROR_SUMMARIZE || step->step == SHERD_MIRROR_STORE;
}

/* A store that may have been rolled back must not be copied, nor vouch for a copy. */
static bool takes_part(const struct sherd_records *records, uint16_t partition,
                       const struct sherd_mirror_request *step)
{
    const struct sherd_partitions *all = records->partitions;

    if (partition >= all->count || sherd_partitions_is_replaced(all) ||
        records->metadata->serial.is_unconfirmed)
        return false;
    return step->incarnation == (is_for_target(step) ? all->states[partition].incoming
                                                     : all->states[partition].outgoing);
}

static int summarize(struct sherd_mirror *mirror, uint16_t partition, uint64_t from,
                     struct sherd_writer_buffer *out)
{
    struct sherd_mirror_summary summary;
    int rc = sherd_mirror_target_summarize(mirror->records, partition, from, &summary);

    if (rc < 0) return rc;
    out->data = malloc(SHERD_MIRROR_SUMMARY_BYTES_MAX);
    if (!out->data) return -ENOMEM;
    out->size = sherd_mirror_put_summary(out->data, &summary);
    return 0;
}

static int serve_step(struct sherd_mirror *mirror, uint16_t partition,
                      const struct sherd_mirror_request *step, struct sherd_writer_buffer *out)
{
    if (!is_for_target(step))
        return sherd_mirror_source_serve(mirror->records, partition, step, out);
    sherd_adoption_await(&mirror->adoption, partition, step->incarnation);
    if (step->step == SHERD_MIRROR_SUMMARIZE) return summarize(mirror, partition, step->from, out);
    return sherd_mirror_target_store(mirror->records, mirror->capacity, partition, step->payload);
}

static void refuse(struct sherd_mirror *mirror, const struct sherd_request *r, int rc,
                   struct sherd_router_reply *reply)
{
    enum sherd_reason reason = SHERD_REASON_NONE;

    if (rc == -EAGAIN) reason = SHERD_REASON_FULL;
    if (rc == -ESTALE) reason = SHERD_REASON_STRANGER;
    if (rc == -ENOSPC) {
        reason = SHERD_REASON_STORE_FULL;
        sherd_signals_note_full(mirror->signals, mirror->records->clock->now_ms);
    }
    if (rc == -EBADMSG) {
        reason = SHERD_REASON_BAD;
        mirror->records->counters->bad_request++;
    }
    sherd_replies_add_small(mirror->replies, r, rc == -ESTALE ? SHERD_STALE : SHERD_NACK, reason,
                            reply);
}

void sherd_mirror_serve(struct sherd_mirror *mirror, const struct sherd_request *r, bool is_local,
                        struct sherd_router_reply *reply)
{
    struct sherd_writer_buffer out = {0};
    struct sherd_mirror_request step;
    int rc;

    if (!sherd_mirror_take_request(r->body, &step) || (is_for_target(&step) && !is_local))
        rc = -EBADMSG;
    else if (!takes_part(mirror->records, r->partition, &step))
        rc = -ESTALE;
    else if (reply->buffer.size > SHERD_REPLY_FULL_BYTES || !sherd_router_reply_allows(reply, 0))
        rc = -EAGAIN;
    else
        rc = serve_step(mirror, r->partition, &step, &out);
    if (rc == 0) {
        struct sherd_answer a = {
            .kind = SHERD_RESULT, .body = {out.data, out.size}
        };

        if (sherd_load_is_busy(mirror->load, mirror->records->clock->now_ms))
            a.flags = SHERD_ANSWER_BUSY;
        sherd_replies_add(mirror->replies, r, &a, NULL, reply);
    } else {
        refuse(mirror, r, rc, reply);
    }
    free(out.data);
}

void sherd_mirror_tick(struct sherd_mirror *mirror)
{
    struct sherd_records *records = mirror->records;

    for (uint16_t p = 0; p < records->partitions->count; p++)
        if (records->dirty[p].incarnation != records->partitions->states[p].outgoing)
            sherd_dirty_fini(&records->dirty[p]);
    sherd_adoption_step(&mirror->adoption, mirror->capacity->caches, mirror->signals);
}
