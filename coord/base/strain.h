/* strain.h - how loaded a node is, as its heartbeats tell the keeper.
 *
 * Both figures belong to the node and not to its host, so nodes that share a host differ. They are
 * means of the last few seconds. server/context/sampler.h says how they are measured. */
#ifndef SHERD_COORD_BASE_STRAIN_H
#define SHERD_COORD_BASE_STRAIN_H

#include <stdint.h>

enum { SHERD_BUSY_PERCENT = 75 }; /* from here on, reads avoid a node */

/* All zero is an idle and empty node, and one that has not measured yet. */
struct sherd_strain {
    uint8_t busy_percent; /* of the time, it ran or waited for a processor or its disk; 0 to 100 */
    uint8_t full_percent; /* of its memory or its disk, whichever is fuller; 0 to 100 */
};

#endif
