/* user_record.h - keeps the users among the keeper's records.
 *
 * The record is a roster. Its name depends on the cluster key (sherd_users_record_name()), and
 * whoever opens the lease sets it. */
#ifndef SHERD_SERVER_KEEPER_USER_RECORD_H
#define SHERD_SERVER_KEEPER_USER_RECORD_H

#include "server/access/users.h"
#include "server/keeper/office.h"

struct sherd_user_record {
    struct sherd_users *users;
    struct sherd_office *office;
    uint64_t digest;   /* of the roster that needs no saving; 0: not known */
    uint64_t retry_ms; /* after a failure */
};

/* Merges the record into `users`. A failure is described in office->error. */
int sherd_user_record_load(struct sherd_user_record *r, struct sherd_users *users,
                           struct sherd_office *office);

/* sherd_users_store(), with the record as the place where the change becomes durable. */
enum sherd_reason sherd_user_record_store(struct sherd_user_record *r, struct sherd_user *user);

/* Saves the users if this server knows more than the record, as after a takeover. */
void sherd_user_record_turn(struct sherd_user_record *r, uint64_t now_ms);

#endif
