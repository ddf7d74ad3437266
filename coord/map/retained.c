#include "coord/map/retained.h"

bool sherd_retained_is_surplus(const struct sherd_partition *p, uint16_t node)
{
    return sherd_partition_is_clean(p) && !p->salvage &&
           p->voters == sherd_partition_code_slots(p) && sherd_partition_slot_of(p, node) < 0;
}

bool sherd_retained_is_in_the_way(const struct sherd_partition *p, uint16_t node, uint8_t retained)
{
    return (retained & SHERD_RETAINED_WHOLE) && !p->lost && !p->salvage &&
           sherd_slots_has(p->voters, sherd_retained_slot(retained)) &&
           p->voters != sherd_partition_code_slots(p) && sherd_partition_slot_of(p, node) < 0;
}

bool sherd_retained_is_kept(const struct sherd_partition *p, uint16_t node, uint8_t retained,
                            int slot)
{
    if (retained == 0) return false;
    if (slot < 0) return (retained & SHERD_RETAINED_WHOLE) || !sherd_retained_is_surplus(p, node);
    /* A voter with a new incarnation begins a partition anew, after its loss was accepted. */
    return sherd_slots_has(p->learners, (uint8_t)slot) &&
           sherd_retained_is_of_slot(retained, (uint8_t)slot);
}
