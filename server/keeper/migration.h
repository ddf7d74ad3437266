/* migration.h - the keeper's answer to MIGRATE: it begins the move of server/lease/move.h. */
#ifndef SHERD_SERVER_KEEPER_MIGRATION_H
#define SHERD_SERVER_KEEPER_MIGRATION_H

#include "server/common/keeper_post.h"
#include "server/keeper/authority.h"

/* Sets `refusal` to "" if the state is in etcd or has begun to move there, and otherwise to the
 * reason. A keeper that has begun gives up its office, and the candidates finish the move. */
void sherd_keeper_migration_begin(const struct sherd_keeper_authority *a,
                                  char refusal[SHERD_KEEPER_PROBLEM_SIZE]);

#endif
