/* forget.h - leads the rounds in which tombstones are garbage-collected (PROTOCOL 8).
 *
 * It fetches batches from the own service, and has every voter confirm each batch. After the
 * longest pause that any voter wants, it tells them to forget the keys that all have confirmed. A
 * round that fails is not repeated, because the background scan finds its tombstones again. */
#ifndef SHERD_SERVER_RECOVERY_FORGET_H
#define SHERD_SERVER_RECOVERY_FORGET_H

#include "server/recovery/sealed.h"

struct sherd_forget;

int sherd_forget_new(struct sherd_forget **out);
/* After the engine was closed. NULL is allowed. */
void sherd_forget_free(struct sherd_forget *f);

void sherd_forget_turn(struct sherd_forget *f, const struct sherd_sealed *sealed,
                       const struct sherd_turn *t);

#endif
