#include "client/report/moves.h"

#include <stdio.h>
#include <string.h>

constexpr int EMPTY_SLOT_BYTES = 256 << 10; /* moving an empty slot is like copying so much */

const char *report_moves_state(const struct sherd_rebalance *r)
{
    if (r->remaining == 0 && r->unsettled != 0) return "settling";
    if (r->remaining == 0) return r->stranded != 0 ? "stuck" : "balanced";
    if (r->is_paused) return "paused";
    return r->blocked == r->remaining ? "waiting" : "moving";
}

bool report_moves_are(const struct sherd_rebalance *r, const char *state)
{
    return strcmp(report_moves_state(r), state) == 0;
}

/* The time left follows from the pace of the moves so far, which the keeper counts. */
struct report_moves report_moves_of(const struct sherd_rebalance *r, const struct report_health *h,
                                    const struct report_space *spaces, size_t count)
{
    const json_t *pace = json_object_get(h->keeper, "rebalance");
    struct report_moves f = {.left_s = r->remaining == 0 ? 0 : -1, .has_keeper = h->keeper != NULL};

    for (size_t i = 0; i < r->namespace_count; i++) {
        const struct sherd_rebalance_ns *ns = &r->namespaces[i];
        char id[sizeof("65535")];

        (void)snprintf(id, sizeof(id), "%u", ns->id);

        uint64_t moved = report_stats_number(pace, "moved", id);

        f.moved += moved;
        f.moved_bytes += report_space_of_slots(spaces, count, ns->name, moved);
        f.bytes_left += report_space_of_slots(spaces, count, ns->name, ns->remaining);
    }
    if (f.moved != 0 && report_moves_are(r, "moving")) {
        double left = (double)f.bytes_left + (double)r->remaining * EMPTY_SLOT_BYTES;
        double done = (double)f.moved_bytes + (double)f.moved * EMPTY_SLOT_BYTES;
        double left_s = (double)report_stats_number(pace, NULL, "busy_ms") / 1000 * left / done;

        f.left_s = left_s < INT32_MAX ? (int64_t)left_s + 1 : INT32_MAX;
    }
    return f;
}

json_t *report_moves_json(const struct sherd_rebalance *r, const struct report_moves *f)
{
    json_t *slots = json_pack("{s:I, s:I, s:I, s:I, s:I}", "remaining", (json_int_t)r->remaining,
                              "moving", (json_int_t)r->moving, "blocked", (json_int_t)r->blocked,
                              "stranded", (json_int_t)r->stranded, "moved", (json_int_t)f->moved);

    return json_pack("{s:s, s:b, s:b, s:o, s:I, s:I, s:o}", "state", report_moves_state(r),
                     "paused", r->is_paused, "keeper_answers", f->has_keeper, "slots", slots,
                     "bytes_moved", (json_int_t)f->moved_bytes, "bytes_left",
                     (json_int_t)f->bytes_left, "seconds_left",
                     f->left_s < 0 ? json_null() : json_integer(f->left_s));
}
