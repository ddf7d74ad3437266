#include "coord/operation/feed.h"

#include <string.h>

#include "coord/operation/choose.h"

/* ---- on a node ---- */

uint8_t sherd_feed_describe(const struct sherd_record *before, const struct sherd_record *after,
                            struct sherd_entry out[SHERD_ENTRIES_MAX])
{
    const struct sherd_entry *was = sherd_record_newest_committed(before);
    const struct sherd_entry *is = sherd_record_newest_committed(after);
    uint8_t count = 0;

    if (!is || (was && sherd_ballot_equal(was->ballot, is->ballot))) return 0;
    for (uint8_t i = 0; i < before->count && count < SHERD_ENTRIES_MAX - 1; i++) {
        const struct sherd_entry *e = &before->entries[i];
        if (!e->committed && sherd_ballot_compare(e->ballot, is->ballot) < 0) out[count++] = *e;
    }
    out[count++] = *is;
    return count;
}

/* ---- whoever watches ---- */

static void remove_first(struct sherd_feed *f, uint8_t count)
{
    f->count = (uint8_t)(f->count - count);
    memmove(f->list, f->list + count, f->count * sizeof(f->list[0]));
}

/* Its place, made if there is none. NULL: no room. */
static struct sherd_feed_entry *place_of(struct sherd_feed *f, const struct sherd_entry *e)
{
    uint8_t at = 0;

    while (at < f->count && sherd_ballot_compare(f->list[at].ballot, e->ballot) < 0)
        at++;
    if (at < f->count && sherd_ballot_equal(f->list[at].ballot, e->ballot)) return &f->list[at];
    if (f->count == SHERD_FEED_MAX) return NULL;
    memmove(&f->list[at + 1], &f->list[at], (size_t)(f->count - at) * sizeof(f->list[0]));
    f->count++;
    f->list[at] =
        (struct sherd_feed_entry){.ballot = e->ballot, .version = e->version, .meta = e->meta};
    return &f->list[at];
}

void sherd_feed_add(struct sherd_feed *f, uint8_t slot, const struct sherd_entry *entries,
                    uint8_t count)
{
    for (uint8_t i = 0; i < count; i++) {
        struct sherd_feed_entry *to = place_of(f, &entries[i]);
        if (!to) {
            f->overflow = true;
            return;
        }
        to->held |= sherd_slot(slot);
        if (i == count - 1) to->stood |= sherd_slot(slot);
    }
}

/* Who has passed the lowest entry: nothing will be heard of him below it any more. */
static uint32_t passed(const struct sherd_feed *f)
{
    uint32_t slots = 0;

    for (uint8_t i = 0; i < f->count; i++)
        slots |= f->list[i].stood;
    return slots;
}

/* Whether a node may have dropped entries that it does not tell of (choose.h). */
static bool has_whole(const struct sherd_feed *f, const struct sherd_feed_mark *after)
{
    for (const struct sherd_feed_entry *e = f->list; e < f->list + f->count; e++)
        if ((e->meta.flags & SHERD_META_WHOLE) &&
            sherd_ballot_compare(e->ballot, after->ballot) > 0)
            return true;
    return false;
}

/* Of the lowest entry, which nobody called committed. */
static enum sherd_feed_verdict judge(const struct sherd_feed *f, const struct sherd_partition *p,
                                     uint32_t heard)
{
    const struct sherd_feed_entry *e = &f->list[0];
    struct sherd_write_set by = sherd_write_set_of(&e->meta, p->voters, sherd_partition_quorum(p));
    uint8_t holds = sherd_slots_count(by.members & e->held);
    uint8_t unknown = sherd_slots_count(by.members & ~heard & ~e->held);

    /* Decided when `after` was found in this epoch. */
    if (e->ballot.epoch != p->epoch) return SHERD_FEED_NONE;
    /* What a transaction wrote is complete by its COMMIT alone; nobody writes above it before that,
     * so some node has been told. */
    if (e->meta.flags & SHERD_META_PROVISIONAL)
        return unknown > 0 ? SHERD_FEED_DOUBT : SHERD_FEED_NONE;
    if (holds >= by.need) return SHERD_FEED_NEXT;
    return holds + unknown >= by.need ? SHERD_FEED_DOUBT : SHERD_FEED_NONE;
}

enum sherd_feed_verdict sherd_feed_next(struct sherd_feed *f, const struct sherd_partition *p,
                                        uint32_t told, const struct sherd_feed_mark *after,
                                        struct sherd_feed_entry *out)
{
    struct sherd_quorum quorum = sherd_partition_quorum(p);

    if (f->overflow || has_whole(f, after)) return SHERD_FEED_DOUBT;
    while (f->count > 0) {
        const struct sherd_feed_entry *e = &f->list[0];
        uint32_t heard = passed(f) & told & p->voters;
        enum sherd_feed_verdict verdict = SHERD_FEED_NEXT;
        if (sherd_ballot_compare(e->ballot, after->ballot) <= 0 ||
            sherd_ballot_compare(e->version, after->version) <= 0) {
            remove_first(f, 1);
            continue;
        }
        if (sherd_slots_count(heard) < quorum.n - quorum.q + 1) return SHERD_FEED_WAIT;
        if (e->stood == 0) verdict = judge(f, p, heard);
        if (verdict == SHERD_FEED_DOUBT) return verdict;
        if (verdict == SHERD_FEED_NEXT) *out = *e;
        remove_first(f, 1);
        if (verdict == SHERD_FEED_NEXT) return verdict;
    }
    return SHERD_FEED_NONE;
}

static const struct sherd_feed_entry *last_stood(const struct sherd_feed *f)
{
    for (uint8_t i = f->count; i-- > 0;)
        if (f->list[i].stood != 0) return &f->list[i];
    return NULL;
}

struct sherd_feed_mark sherd_feed_last_stood(const struct sherd_feed *f)
{
    const struct sherd_feed_entry *e = last_stood(f);

    return e ? (struct sherd_feed_mark){e->ballot, e->version} : (struct sherd_feed_mark){0};
}

bool sherd_feed_ends_deleted(const struct sherd_feed *f)
{
    const struct sherd_feed_entry *e = last_stood(f);

    return e && (e->meta.flags & SHERD_META_TOMBSTONE);
}
