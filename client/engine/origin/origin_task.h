/* origin_task.h - carries out one operation that needs the origin of its namespace.
 *
 * A read comes here after it has missed: the key's agent fetches the value, and the read is made
 * again. A write that is to reach the origin is handed to the agent. Any other write is made
 * directly, and if it depends on a value that is not cached, again after a fetch. */
#ifndef SHERD_CLIENT_ENGINE_ORIGIN_ORIGIN_TASK_H
#define SHERD_CLIENT_ENGINE_ORIGIN_ORIGIN_TASK_H

#include "client/engine/operations/admission.h"
#include "client/engine/raft/task.h"

/* The context of such tasks is the engine's struct sherd_admission. */
extern const struct sherd_task_kind sherd_origin_task_kind;

/* Whether an operation that is about to start becomes such a task. */
bool sherd_origin_takes(const struct sherd_op *op, const struct sherd_namespace *ns);

/* Whether an operation is a task's own attempt, whose miss the task deals with. */
bool sherd_origin_is_attempt(const struct sherd_op *op);

#endif
