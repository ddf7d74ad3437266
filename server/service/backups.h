/* backups.h - a node's side of online backups: the request PAUSE (coord/wire/pause.h).
 *
 * For each backup the node logs the keys for which it accepts a PREPARE, until the backup takes
 * them. A log has no gaps: one that overflows is dropped, and the backup is then told that it is
 * unknown. A backup may also have new writes refused for a moment. That ends by itself, so a backup
 * that dies blocks nobody. */
#ifndef SHERD_SERVER_SERVICE_BACKUPS_H
#define SHERD_SERVER_SERVICE_BACKUPS_H

#include "coord/replica/partition.h"
#include "server/service/replies.h"

enum { SHERD_BACKUPS_MAX = 4 };

/* Zero it before first use. */
struct sherd_backups {
    unsigned count;
    struct sherd_backup_log *logs[SHERD_BACKUPS_MAX];
};

void sherd_backups_fini(struct sherd_backups *b);

/* Whether this PREPARE has to wait. Finishes, decisions and chunks never do. */
bool sherd_backups_hold_back(const struct sherd_backups *b, const struct sherd_request *r,
                             uint64_t now_ms);

/* Logs the key of a PREPARE that was accepted. */
void sherd_backups_note_write(struct sherd_backups *b, const struct sherd_request *r);

/* Drops the logs of backups that have not asked for minutes. */
void sherd_backups_tick(struct sherd_backups *b, uint64_t now_ms);

void sherd_backups_serve(struct sherd_backups *b, const struct sherd_request *r,
                         const struct sherd_partitions *partitions, uint64_t now_ms,
                         struct sherd_replies *replies, struct sherd_router_reply *reply);

#endif
