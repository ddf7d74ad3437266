#include "coord/wire/versions.h"

#include <errno.h>

#include "coord/base/bytes.h"

uint8_t sherd_wire_version_of(struct sherd_bytes frame)
{
    struct sherd_bytes_reader in = sherd_bytes_read(frame);
    uint16_t magic = sherd_bytes_take_u16(&in);
    uint8_t version = sherd_bytes_take_u8(&in);

    return !in.broken && magic == SHERD_WIRE_MAGIC ? version : 0;
}

uint8_t sherd_wire_agree(struct sherd_wire_versions a, struct sherd_wire_versions b)
{
    uint8_t highest = a.highest < b.highest ? a.highest : b.highest;

    return highest >= a.lowest && highest >= b.lowest ? highest : 0;
}

void sherd_wire_put_versions(uint8_t out[SHERD_WIRE_VERSIONS_BYTES], struct sherd_wire_versions v)
{
    uint8_t *at = sherd_bytes_put_u16(out, SHERD_WIRE_MAGIC);

    at = sherd_bytes_put_u8(at, 0);
    at = sherd_bytes_put_u8(at, v.lowest);
    sherd_bytes_put_u8(at, v.highest);
}

int sherd_wire_take_versions(struct sherd_bytes frame, struct sherd_wire_versions *out)
{
    if (frame.size != SHERD_WIRE_VERSIONS_BYTES) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(frame);

    if (sherd_bytes_take_u16(&in) != SHERD_WIRE_MAGIC || sherd_bytes_take_u8(&in) != 0)
        return -EBADMSG;
    out->lowest = sherd_bytes_take_u8(&in);
    out->highest = sherd_bytes_take_u8(&in);
    return out->lowest != 0 && out->lowest <= out->highest ? 0 : -EBADMSG;
}
