#include "coord/base/cluster_time.h"

enum {
    PRECISE_US = 1000000,
    /* A node reads its clock once a turn and in whole milliseconds, so a reading may be a little
     * older than its PING. That must not make the time go back. */
    STALE_US = 20000,
    VOTES_MIN = 3, /* so many are needed to outvote one wrong clock */
};

static const uint64_t wall_ms_max = UINT64_MAX >> 17; /* with room to spare in a ballot */

static bool is_close(int64_t a_us, int64_t b_us)
{
    return a_us - b_us <= PRECISE_US && b_us - a_us <= PRECISE_US;
}

/* The node read its clock between the question and the answer, which bounds the offset on both
 * sides (Cristian, "Probabilistic clock synchronization", 1989). The offset moves only as far as
 * these bounds demand, so a PONG that waited in a queue does not spoil a better reading. */
bool sherd_node_clock_read(struct sherd_node_clock *c, struct sherd_bytes body, uint64_t asked_us,
                           uint64_t now_us)
{
    struct sherd_bytes_reader in = sherd_bytes_read(body);
    uint64_t wall_ms = sherd_bytes_take_u64(&in);
    struct sherd_node_clock before = *c;

    if (body.size != SHERD_PONG_BODY_BYTES || wall_ms > wall_ms_max) return false;
    int64_t least_us = (int64_t)wall_ms * 1000 - (int64_t)now_us;
    int64_t most_us = (int64_t)wall_ms * 1000 - (int64_t)asked_us + STALE_US;

    if (c->read_us == 0 || c->offset_us < least_us) c->offset_us = least_us;
    if (c->offset_us > most_us) c->offset_us = most_us;
    bool has_stepped = c->read_us != 0 && !is_close(c->offset_us, before.offset_us);

    if (has_stepped) c->offset_us = least_us;
    c->is_precise = now_us - asked_us < PRECISE_US || (before.is_precise && !has_stepped);
    c->read_us = now_us;
    return has_stepped;
}

/* Moves the precise clocks to the front, and returns how many there are. */
static size_t gather_precise(struct sherd_node_clock *clocks, size_t count)
{
    size_t precise = 0;

    for (size_t i = 0; i < count; i++)
        if (clocks[i].is_precise) clocks[precise++] = clocks[i];
    return precise;
}

static int64_t earlier_median(struct sherd_node_clock *clocks, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        struct sherd_node_clock next = clocks[i];
        size_t at = i;

        for (; at > 0 && clocks[at - 1].offset_us > next.offset_us; at--)
            clocks[at] = clocks[at - 1];
        clocks[at] = next;
    }
    return clocks[(count - 1) / 2].offset_us;
}

/* Wrong clocks must not become the majority through the loss of the right ones. */
static bool may_step_ahead(const struct sherd_cluster_time *t,
                           const struct sherd_node_clock *clocks, size_t count, size_t absent)
{
    size_t ahead = 0;

    for (size_t i = 0; i < count; i++)
        ahead += clocks[i].offset_us > t->offset_us + PRECISE_US;
    return !t->is_known || 2 * ahead > count + absent;
}

void sherd_cluster_time_update(struct sherd_cluster_time *t, struct sherd_node_clock *clocks,
                               size_t count, size_t absent)
{
    struct sherd_node_clock few[VOTES_MIN];
    size_t precise = gather_precise(clocks, count);

    if (precise > 0) count = precise;
    if (count == 0) return;

    bool may_step = may_step_ahead(t, clocks, count, absent);

    if (count < VOTES_MIN && t->is_known) {
        for (size_t i = 0; i < VOTES_MIN; i++)
            few[i] = i < count ? clocks[i] : (struct sherd_node_clock){.offset_us = t->offset_us};
        count = count + absent < VOTES_MIN ? count + absent : VOTES_MIN;
        clocks = few;
    }

    int64_t median_us = earlier_median(clocks, count);

    if (may_step || median_us <= t->offset_us + PRECISE_US) t->offset_us = median_us;
    t->is_known = true;
    t->is_confirmed = precise > 0 && (count >= VOTES_MIN ||
                                      (count == 2 && is_close(t->offset_us, clocks[1].offset_us)));
}
