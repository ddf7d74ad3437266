/* receipt.h - how backups and meters recognise the receipts of MQTT requests (docs/formats.md). */
#ifndef SHERD_COORD_WIRE_RECEIPT_H
#define SHERD_COORD_WIRE_RECEIPT_H

#include "coord/base/bytes.h"

/* `name` is the caller's part of a reserved key. */
static inline bool sherd_is_receipt(struct sherd_bytes name)
{
    return sherd_bytes_has_prefix(name, (struct sherd_bytes){"m", 1});
}

#endif
