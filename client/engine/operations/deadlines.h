/* deadlines.h - keeps the deadline of each operation in a shared round (sharing.h).
 *
 * An operation whose time is up leaves, and the round goes on for the others. An increment can only
 * leave with UNCERTAIN, because it is part of the value that is being written. So if that outcome
 * would be less than is known, the whole round ends instead: with OK if the write is complete, and
 * otherwise with nothing written, after which the remaining riders get another round. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_DEADLINES_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_DEADLINES_H

#include "client/engine/operations/step.h"

/* Handles the timer of any run, whether or not it shares a round. */
void sherd_deadlines_timer(struct sherd_stepper *s, struct sherd_run *run);

#endif
