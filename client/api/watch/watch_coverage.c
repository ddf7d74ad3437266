#include "client/api/watch/watch_coverage.h"

#include <errno.h>
#include <stdlib.h>

int sherd_watch_coverage_init(struct sherd_watch_coverage *c, const struct sherd_watch_scope *scope)
{
    *c = (struct sherd_watch_coverage){.scope = scope};
    c->parts = calloc(scope->part_count, sizeof(*c->parts));
    return c->parts ? 0 : -ENOMEM;
}

void sherd_watch_coverage_fini(struct sherd_watch_coverage *c) { free(c->parts); }

void sherd_watch_coverage_follow_map(struct sherd_watch_coverage *c)
{
    const struct sherd_map *map = sherd_engine_map(c->scope->engine);

    if (map->version == c->map_version) return;
    c->map_version = map->version;
    for (uint16_t i = 0; i < c->scope->part_count; i++) {
        const struct sherd_partition *p = sherd_watch_scope_partition(c->scope, i);
        struct sherd_watch_partition *part = &c->parts[i];

        if (part->epoch != p->epoch || part->is_lost != (p->lost != 0)) part->listed = 0;
        part->epoch = p->epoch;
        part->is_lost = p->lost != 0;
    }
    c->may_have_gaps = true;
}

uint64_t sherd_watch_coverage_begin_stream(struct sherd_watch_coverage *c)
{
    c->may_have_gaps = true;
    return ++c->moment;
}

void sherd_watch_coverage_note_gaps(struct sherd_watch_coverage *c, bool has_gaps)
{
    c->may_have_gaps = has_gaps;
}

void sherd_watch_coverage_begin_listing(struct sherd_watch_coverage *c, uint16_t part)
{
    c->listing.is_open = true;
    c->listing.part = part;
    c->listing.epoch = sherd_watch_scope_partition(c->scope, part)->epoch;
    c->listing.moment = ++c->moment;
}

bool sherd_watch_coverage_end_listing(struct sherd_watch_coverage *c, bool is_done, bool was_lost)
{
    struct sherd_watch_partition *part = &c->parts[c->listing.part];

    c->listing.is_open = false;
    part->has_failed = !is_done;
    if (!is_done ||
        c->listing.epoch != sherd_watch_scope_partition(c->scope, c->listing.part)->epoch ||
        was_lost != part->is_lost)
        return false;
    part->listed = c->listing.moment;
    part->is_known = true;
    return true;
}

uint64_t sherd_watch_coverage_newest(const struct sherd_watch_coverage *c, uint16_t part)
{
    return c->listing.is_open && c->listing.part == part ? c->listing.moment
                                                         : c->parts[part].listed;
}

bool sherd_watch_coverage_is_complete(const struct sherd_watch_coverage *c)
{
    return !c->may_have_gaps && !c->listing.is_open;
}
