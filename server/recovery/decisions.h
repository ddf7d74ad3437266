/* decisions.h - takes away the decision records that their clients left (PROTOCOL 6).
 *
 * The service lists those that are old enough. When every holder of every key that one names knows
 * what stands there, nobody will ask for it any more. Part of the sweep, on the background thread.
 */
#ifndef SHERD_SERVER_RECOVERY_DECISIONS_H
#define SHERD_SERVER_RECOVERY_DECISIONS_H

#include "server/recovery/sealed.h"

struct sherd_decisions;

int sherd_decisions_new(struct sherd_decisions **out); /* 0 or -ENOMEM */
void sherd_decisions_free(
    struct sherd_decisions *d); /* after the engine was closed; NULL is allowed */

bool sherd_decisions_have_room(const struct sherd_decisions *d);
/* Begins to look after the decision record with this key; without room nothing happens. `sealed`
 * and `t` must last as long as the engine. */
void sherd_decisions_start(struct sherd_decisions *d, struct sherd_bytes key,
                           const struct sherd_sealed *sealed, const struct sherd_turn *t);

#endif
