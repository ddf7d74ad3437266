/* asked_keys.h - the keys that clients have asked this node to finish with SETTLE (PROTOCOL 5.4).
 *
 * They wait here until the background thread fetches them with LIST ASKED. A key is listed once,
 * however often it is asked for. What does not fit is dropped, because its client asks again. The
 * keys themselves are kept, since this node may have no record of a key that is lost. */
#ifndef SHERD_SERVER_NODE_ASKED_KEYS_H
#define SHERD_SERVER_NODE_ASKED_KEYS_H

#include "coord/base/record.h"

enum { SHERD_ASKED_KEYS_MAX = 64, SHERD_ASKED_KEYS_BYTES = 16 << 10 };

/* Zero it before first use. */
struct sherd_asked_keys {
    struct sherd_bytes keys[SHERD_ASKED_KEYS_MAX]; /* these point into `page` */
    size_t count, size;
    uint8_t page[SHERD_ASKED_KEYS_BYTES];
};

/* Lists a key, with the largest entry of this node's record as a measure of the work. */
void sherd_asked_keys_add(struct sherd_asked_keys *asked, struct sherd_bytes key,
                          const struct sherd_record *record);

/* Empties the list and returns it as the body of a PAGE, which is valid until the next add. */
struct sherd_bytes sherd_asked_keys_take(struct sherd_asked_keys *asked);

#endif
