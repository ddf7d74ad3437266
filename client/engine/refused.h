/* refused.h - decides when the refusals of single servers (net/refusal.h) mean that work cannot
 * succeed, and ends that work with DENIED or INCOMPATIBLE instead of leaving it to its deadline.
 * The functions that return an outcome return OK if there is no such refusal. */
#ifndef SHERD_CLIENT_ENGINE_REFUSED_H
#define SHERD_CLIENT_ENGINE_REFUSED_H

#include "client/engine/operations/admission.h"

/* The whole cluster refuses if at least half of its known nodes do, and no other one answers or is
 * about to. */
enum sherd_outcome sherd_refused_by_cluster(const struct sherd_peers *ps);

/* A partition refuses if fewer than `needed` of its voters are left that do not. */
enum sherd_outcome sherd_refused_by_partition(const struct sherd_peers *ps,
                                              const struct sherd_partition *p, uint8_t needed);

/* Describes the most common refusal. Returns false if there is none. */
bool sherd_refused_describe(const struct sherd_peers *ps, char out[SHERD_REFUSAL_TEXT_SIZE]);

/* Ends the operations that are refused. Call it in a turn, after the inbox was drained. */
void sherd_refused_end_operations(struct sherd_admission *a);

#endif
