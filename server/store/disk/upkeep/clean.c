#include "server/store/disk/upkeep/clean.h"

#include "client/base/clock.h"

enum { JOB_RECORDS = 1 << 16, REST_US = 1000000 }; /* a job goes on to the end of a partition */

static void count_dead(struct sherd_disk_cleaner *c, struct sherd_bytes records)
{
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record r;

    while (sherd_stored_next(&in, &r) == 1) {
        for (uint8_t i = 0; i < r.record.count; i++) {
            struct sherd_disk_segment *segment = sherd_disk_segments_find(&c->dead, r.shard_ids[i]);

            if (segment)
                segment->live_bytes +=
                    sherd_disk_shard_cost(r.key.size, r.record.entries[i].shard.size);
        }
    }
}

static void run(struct sherd_disk_job *job)
{
    struct sherd_disk_cleaner *c = (struct sherd_disk_cleaner *)job;
    struct sherd_disk_reader reader = {.index = c->checkpoint->state->reader.index};
    size_t done = 0, records = 0;

    for (c->result = 0; c->result == 0 && done < c->count && records < JOB_RECORDS; done++) {
        uint8_t from[SHERD_DISK_NAME_BYTES];
        struct sherd_bytes key, value;

        c->result = sherd_disk_reader_seek(
            &reader, sherd_disk_key(SHERD_DISK_RECORDS, c->names[done], from), &key, &value);
        for (; c->result == 1; c->result = sherd_disk_reader_next(&reader, &key, &value), records++)
            count_dead(c, value);
    }
    c->count = done;
    sherd_disk_reader_release(&reader);
}

static void end(struct sherd_disk_job *job)
{
    struct sherd_disk_cleaner *c = (struct sherd_disk_cleaner *)job;
    struct sherd_disk_totals *totals = &c->checkpoint->state->totals;

    if (c->result < 0) c->rest_us = sherd_clock_now_us() + REST_US;
    for (size_t i = 0; c->result == 0 && i < c->dead.count; i++) {
        struct sherd_disk_segment *s =
            sherd_disk_segments_find(&totals->segments, c->dead.list[i].start);

        if (s) s->live_bytes -= c->dead.list[i].live_bytes;
    }
    for (size_t i = 0; c->result == 0 && i < c->count; i++)
        totals->cleaned[c->names[i].partition]++;
    sherd_disk_segments_fini(&c->dead);
    free(c->names);
    c->names = nullptr;
}

static void begin(struct sherd_disk_cleaner *c, struct sherd_disk_state *s)
{
    const struct sherd_disk_checkpoint *last = c->checkpoint;
    const struct sherd_disk_segments *segments = &s->totals.segments;

    c->job = (struct sherd_disk_job){.run = run, .done = end};
    c->names = calloc(last->part_count, sizeof(*c->names));
    c->count = 0;
    c->result = c->names ? 0 : -ENOMEM;
    for (size_t i = 0; c->result == 0 && i < segments->count; i++)
        c->result =
            sherd_disk_segments_add(&c->dead, segments->list[i].start, segments->list[i].end);
    for (uint16_t p = 0; c->result == 0 && p < last->part_count; p++)
        if (s->totals.cleaned[p] < last->parts[p].generation)
            c->names[c->count++] = (struct sherd_disk_name){p, s->totals.cleaned[p], 0};
    if (c->result == 0)
        sherd_disk_workers_submit(&s->workers, SHERD_DISK_UPKEEP, &c->job);
    else
        end(&c->job);
}

bool sherd_disk_cleaner_step(struct sherd_disk_cleaner *c, uint64_t now_us)
{
    const struct sherd_disk_checkpoint *last = c->checkpoint;
    struct sherd_disk_state *s = last->state;
    bool has_dropped = false;

    /* Without a frozen table, `parts` are those of a checkpoint that has succeeded. */
    if (c->job.is_busy || s->frozen || now_us < c->rest_us) return false;
    for (uint16_t p = 0; p < s->totals.part_count; p++) {
        if (s->totals.cleaned[p] == s->totals.parts[p].generation) continue;
        has_dropped = true;
        if (p >= last->part_count || s->totals.cleaned[p] >= last->parts[p].generation) continue;
        begin(c, s);
        return false;
    }
    return has_dropped;
}
