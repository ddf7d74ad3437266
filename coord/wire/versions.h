/* versions.h - how two peers agree on a wire version without an extra round trip.
 *
 * A client sends in the highest version that it speaks. A server that does not speak it answers
 * with a versions frame, and does nothing else with that message. The client then goes on in the
 * highest common version, if there is one. Two things never change: every message begins with the
 * u16 magic and its u8 version, and a versions frame is the magic, the version 0, and the lowest
 * and the highest version of its sender as one u8 each. */
#ifndef SHERD_COORD_WIRE_VERSIONS_H
#define SHERD_COORD_WIRE_VERSIONS_H

#include "coord/wire/wire.h"

enum { SHERD_WIRE_VERSIONS_BYTES = 5 };

struct sherd_wire_versions {
    uint8_t lowest, highest;
};

/* The versions that this build speaks. */
static inline struct sherd_wire_versions sherd_wire_own_versions(void)
{
    return (struct sherd_wire_versions){SHERD_WIRE_VERSION, SHERD_WIRE_VERSION};
}

/* The version of the message that begins with `frame`. Returns 0 for a versions frame, which must
 * not be answered, and for what is no message of sherd. */
uint8_t sherd_wire_version_of(struct sherd_bytes frame);

/* The highest version in both ranges, or 0 if there is none. */
uint8_t sherd_wire_agree(struct sherd_wire_versions a, struct sherd_wire_versions b);

void sherd_wire_put_versions(uint8_t out[SHERD_WIRE_VERSIONS_BYTES], struct sherd_wire_versions v);

/* Returns 0, or -EBADMSG if this is no versions frame. */
int sherd_wire_take_versions(struct sherd_bytes frame, struct sherd_wire_versions *out);

#endif
