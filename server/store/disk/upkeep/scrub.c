#include "server/store/disk/upkeep/scrub.h"

#include <sherd/ecc.h>

#include "client/base/clock.h"
#include "server/store/disk/upkeep/live.h"

enum { SAVE_US = 5000000, PROGRESS_BYTES = 3 * 8 };

void sherd_disk_scrub_init(struct sherd_disk_scrub *s, struct sherd_disk_state *state)
{
    struct sherd_bytes_reader in =
        sherd_bytes_read(sherd_disk_buffer_view(&state->notes[SHERD_NOTE_SCRUB]));

    s->state = state;
    s->walk = (struct sherd_disk_walk){.folder = &state->folder, .workers = &state->workers};
    s->at = sherd_bytes_take_u64(&in);
    s->end = sherd_bytes_take_u64(&in);
    s->covered_ms = sherd_bytes_take_u64(&in);
    s->saved_us = sherd_clock_now_us();
}

void sherd_disk_scrub_fini(struct sherd_disk_scrub *s) { sherd_disk_walk_fini(&s->walk); }

void sherd_disk_scrub_suspect(struct sherd_disk_scrub *s, uint64_t from, uint64_t to)
{
    s->suspect.from = s->suspect.to == 0 ? from : MIN(s->suspect.from, from);
    s->suspect.to = MAX(s->suspect.to, to);
}

/* If it fails, a restart repeats some of the round. */
static void save(struct sherd_disk_scrub *s)
{
    uint8_t bytes[PROGRESS_BYTES];

    sherd_bytes_put_u64(sherd_bytes_put_u64(sherd_bytes_put_u64(bytes, s->at), s->end),
                        s->covered_ms);
    (void)sherd_disk_state_save(s->state, SHERD_NOTE_SCRUB,
                                (struct sherd_bytes){bytes, sizeof(bytes)});
    s->saved_us = sherd_clock_now_us();
}

/* Returns false at the end of the round. */
static bool enter_segment(struct sherd_disk_scrub *s)
{
    const struct sherd_disk_segment *segment =
        sherd_disk_segments_from(&s->state->totals.segments, s->at);

    s->at = MAX(s->at, segment->first);
    if (s->at >= MIN(s->end, segment->end)) return false;
    sherd_disk_walk_begin(&s->walk, segment->start, s->at, MIN(s->end, segment->end));
    s->is_walking = true;
    return true;
}

/* Compaction may have removed or trimmed the segment meanwhile, which is no damage. */
static void leave_segment(struct sherd_disk_scrub *s)
{
    const struct sherd_disk_segment *segment =
        sherd_disk_segments_find(&s->state->totals.segments, s->walk.segment);

    if (s->walk.has_gap && segment && !sherd_disk_segment_is_dead(segment))
        sherd_disk_scrub_suspect(s, segment->first, s->walk.end);
    s->at = s->walk.end;
    s->is_walking = false;
}

/* Returns 1 if the item is a live shard that does not fit its CRC. */
static int check(struct sherd_disk_scrub *s, const struct sherd_disk_item *item)
{
    struct sherd_disk_live live;
    struct sherd_bytes body;
    int rc = sherd_disk_find_live(s->state, item, &live);

    if (rc != 1) return rc;
    rc = sherd_disk_walk_body(&s->walk, item, &body);
    if (rc < 0) return rc == -EIO ? 1 : rc;
    return sherd_crc32c(body.data, body.size) != live.crc;
}

enum sherd_store_finding sherd_disk_scrub_step(struct sherd_disk_scrub *s, uint64_t *bytes,
                                               struct sherd_store_key *out)
{
    struct sherd_disk_item item;

    if (s->end == 0) s->end = s->state->log.durable_end;
    if (!s->is_walking && !enter_segment(s)) {
        s->at = s->end = 0;
        s->covered_ms = sherd_clock_wall_ms_now();
        sherd_disk_walk_fini(&s->walk);
        save(s);
        return SHERD_STORE_DONE;
    }

    int rc = sherd_disk_walk_peek(&s->walk, &item);

    if (rc == 0) {
        leave_segment(s);
        return SHERD_STORE_INTACT;
    }
    if (rc == 1) rc = check(s, &item);
    if (rc < 0) return SHERD_STORE_LATER;
    *bytes += SHERD_DISK_HEADER_BYTES + item.size;
    *out = (struct sherd_store_key){.partition = item.partition, .hash = item.hash};
    s->walk.at = sherd_disk_item_end(&item);
    if (!s->walk.has_gap) s->at = s->walk.at; /* a restart must meet the gap again */
    if (sherd_clock_now_us() - s->saved_us >= SAVE_US) save(s);
    return rc == 1 ? SHERD_STORE_SUSPECT : SHERD_STORE_INTACT;
}

static bool names_address_in(struct sherd_bytes records, struct sherd_disk_range range)
{
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record r;

    while (sherd_stored_next(&in, &r) == 1)
        for (uint8_t i = 0; i < r.record.count; i++)
            if (r.shard_ids[i] != 0 && range.from <= r.shard_ids[i] && r.shard_ids[i] < range.to)
                return true;
    return false;
}

enum sherd_store_finding sherd_disk_scrub_search(struct sherd_disk_scrub *s,
                                                 struct sherd_store_key *out)
{
    struct sherd_bytes records;

    if (s->searched.to == 0 || s->partition >= s->state->totals.part_count) {
        s->searched = s->suspect;
        s->suspect = (struct sherd_disk_range){};
        s->hash = s->partition = 0;
        if (s->searched.to == 0) return SHERD_STORE_DONE;
    }

    int rc = sherd_disk_state_seek_records(s->state, s->partition, &s->hash, &records);

    if (rc < 0 && rc != -EUCLEAN) return SHERD_STORE_LATER;
    *out = (struct sherd_store_key){.partition = s->partition, .hash = s->hash};
    if (rc != 1 || ++s->hash == 0) {
        s->partition++;
        s->hash = 0;
    }
    return rc == 1 && names_address_in(records, s->searched) ? SHERD_STORE_SUSPECT
                                                             : SHERD_STORE_INTACT;
}
