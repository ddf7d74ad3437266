#include "server/recovery/standing/offer.h"

#include "coord/map/retained.h"
#include "coord/operation/rebuild.h"

static constexpr uint32_t TIMEOUT_MS = 5000;
static constexpr uint32_t IDLE_MS = 200;
static constexpr uint32_t PAGE_BYTES = 64 << 10;
static constexpr unsigned KEYS_A_TURN = 512;

static void end_step(struct sherd_offer *o, bool is_good)
{
    o->is_waiting = false;
    o->has_failed |= !is_good;
}

static void call(struct sherd_offer *o, uint16_t node, struct sherd_request r,
                 sherd_call_done *done)
{
    r.slot = o->slot;
    r.epoch = o->epoch;
    r.shard_frame = -1;
    o->is_waiting = true;
    if (sherd_engine_call(o->turn->engine, node, &r, TIMEOUT_MS, done, o) < 0) end_step(o, false);
}

static void on_repaired(void *context, struct sherd_bytes, enum sherd_outcome outcome)
{
    struct sherd_offer *o = context;

    end_step(o, outcome == SHERD_OK || !o->releases); /* else a rebuild or a scan is yet to come */
}

static void on_inserted(void *context, const struct sherd_answer *answer)
{
    struct sherd_offer *o = context;

    if (!answer || answer->kind != SHERD_ACK ||
        sherd_jobs_start(o->turn->jobs, SHERD_OP_REPAIR, o->listed.key, o->size, on_repaired, o) <
            0)
        end_step(o, false);
}

static void on_read(void *context, const struct sherd_answer *answer)
{
    struct sherd_offer *o = context;
    bool is_good = answer && answer->kind == SHERD_STATE;

    for (int i = is_good ? answer->entry_count : 0; i-- > 0;) {
        const struct sherd_entry *e = &answer->entries[i];

        if (!e->shard.data || !sherd_meta_is_remnant(&e->meta, &o->marker)) continue;
        o->size = sherd_meta_coded_size(&e->meta);
        call(o, o->holder, sherd_rebuild_offer_of(o->listed.key, e), on_inserted);
        return;
    }
    end_step(o, is_good);
}

static void look_at_key(struct sherd_offer *o)
{
    const struct sherd_answers *a = &o->listed.answers;
    const struct sherd_request read = {.kind = SHERD_READ,
                                       .flags = SHERD_WITH_SHARD | SHERD_CHECK | SHERD_SALVAGING,
                                       .key = o->listed.key};

    for (const struct sherd_seen *seen = a->seen; seen < a->seen + a->count; seen++) {
        if (seen->committed == 0) continue;
        o->marker = seen->meta;
        if (seen->meta.flags & SHERD_META_LOST) call(o, o->turn->self, read, on_read);
        return;
    }
}

static void on_released(void *context, const struct sherd_answer *) { end_step(context, true); }

void sherd_offer_fini(struct sherd_offer *o)
{
    sherd_listing_close(o->listing);
    o->listing = nullptr;
}

/* Goes on with the partition after the last, so that one which fails holds no other up. */
static void begin(struct sherd_offer *o, const struct sherd_sealed *sealed)
{
    const struct sherd_turn *t = o->turn;

    for (uint16_t tried = 0; tried < sealed->map->partition_count; tried++) {
        o->partition = (uint16_t)((o->partition + 1) % sealed->map->partition_count);

        const struct sherd_partition *p = &sealed->map->partitions[o->partition];
        uint8_t retained = atomic_load(&t->signals->retained[o->partition]);

        o->releases = retained != 0 && sherd_retained_is_surplus(p, t->self);
        if (!o->releases && !(sherd_retained_is_in_the_way(p, t->self, retained) &&
                              sherd_retained_awaits_offer(sealed->report.retained[o->partition])))
            continue;
        o->slot = sherd_retained_slot(retained);
        o->holder = p->node[o->slot];
        o->epoch = p->epoch;
        o->has_failed = false;

        const struct sherd_listing_options options = {.partition = o->partition,
                                                      .slots = sherd_slot(o->slot),
                                                      .page_bytes = PAGE_BYTES,
                                                      .timeout_ms = TIMEOUT_MS};

        if (sherd_listing_open(t->engine, &options, &o->listing) == 0) return;
    }
    o->due_ms = t->now_ms + IDLE_MS;
}

static void end(struct sherd_offer *o, struct sherd_sealed *sealed, bool is_complete)
{
    sherd_offer_fini(o);
    if (!is_complete)
        o->due_ms = o->turn->now_ms + IDLE_MS;
    else if (o->releases)
        call(o, o->turn->self, (struct sherd_request){.kind = SHERD_RELEASE, .since = o->partition},
             on_released);
    else if (sealed->map->partitions[o->partition].epoch == o->epoch)
        sealed->report.retained[o->partition] |= SHERD_RETAINED_OFFERED;
}

bool sherd_offer_turn(struct sherd_offer *o, struct sherd_sealed *sealed,
                      const struct sherd_turn *t)
{
    o->turn = t;
    if (!sealed->map || t->now_ms < o->due_ms) return false;
    if (!o->listing && !o->is_waiting) begin(o, sealed);
    for (unsigned keys = 0; o->listing && !o->is_waiting; keys++) {
        if (keys == KEYS_A_TURN) return true;

        enum sherd_listing_state state = sherd_listing_next(o->listing, &o->listed);

        if (state == SHERD_LISTING_WAIT) break;
        if (state == SHERD_LISTING_KEY)
            look_at_key(o);
        else
            end(o, sealed, state == SHERD_LISTING_END && !o->has_failed);
    }
    return false;
}
