#include "server/common/frozen.h"

#include <string.h>

#include "client/base/log.h"
#include "server/common/bits.h"

void sherd_frozen_note(struct sherd_frozen *f, uint16_t partition, uint32_t epoch)
{
    atomic_store(&f->epochs[partition], epoch);
}

bool sherd_frozen_report(const struct sherd_frozen *f, const struct sherd_map *sealed,
                         struct sherd_report *report)
{
    unsigned partitions = sealed ? sealed->partition_count : 0, count = 0;
    bool has_news = false;

    for (unsigned i = 0; i < partitions; i++) {
        uint32_t epoch = atomic_load(&f->epochs[i]);
        bool is_frozen = epoch != 0 && sealed->partitions[i].epoch == epoch;

        has_news = has_news || (is_frozen && !sherd_bit(report->frozen, (uint16_t)i));
        count += is_frozen;
        sherd_put_bit(report->frozen, (uint16_t)i, is_frozen);
    }
    /* The map may have become smaller in a takeover. */
    for (unsigned i = partitions; i % 8 != 0; i++)
        sherd_put_bit(report->frozen, (uint16_t)i, false);
    memset(report->frozen + (partitions + 7) / 8, 0, sizeof(report->frozen) - (partitions + 7) / 8);
    if (has_news)
        log_info("%u partitions were written while the clocks were ahead, and need a new epoch",
                 count);
    return has_news;
}
