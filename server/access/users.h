/* users.h - this server's copy of the cluster's users, shared by all its threads.
 *
 * It starts with the roster in the node's credential, merged with the files that were saved under
 * the same cluster key in keeper_dir and in the state_dir of a disk store.
 * The keeper's thread adds its record and administrators' changes, and the background thread merges
 * the rosters of other nodes. Every function may be called from any thread, and those that only
 * read never wait for a disk. */
#ifndef SHERD_SERVER_ACCESS_USERS_H
#define SHERD_SERVER_ACCESS_USERS_H

#include "client/access/credential.h"
#include "client/base/conf.h"
#include "coord/wire/message.h"

struct sherd_users;

/* `credential` is NULL in a cluster without keys. Returns 0, or a negative errno, logged. */
int sherd_users_open(const struct sherd_conf *conf, const struct sherd_credential *credential,
                     struct sherd_users **out);
void sherd_users_close(struct sherd_users *users);

/* The name of the keeper's record of the users, which is also that of its file in keeper_dir. */
const char *sherd_users_record_name(const struct sherd_users *users);

/* Grows with each change. It is one atomic load, so that a thread can cache its look-ups. */
uint64_t sherd_users_generation(const struct sherd_users *users);

/* Copies the user who has this public key. Returns false if there is none, or it is revoked. */
bool sherd_users_find_key(struct sherd_users *users, const uint8_t key[SHERD_CURVE_KEY_SIZE],
                          struct sherd_user *out);

/* Calls `each` for every user who has a public key and is not revoked. It must not call back. */
void sherd_users_each_key(struct sherd_users *users,
                          void (*each)(void *context, const struct sherd_user *user),
                          void *context);

/* The body of the answer to a GET_USERS request, in *body, which is malloc'ed or NULL. With `only`,
 * the asker may see no other record than that of this name. Returns 0 or -ENOMEM. */
int sherd_users_answer(struct sherd_users *users, const struct sherd_request *request,
                       const char *only, void **body, size_t *size);

/* The digest of the roster, for `since` of a GET_USERS request. */
uint64_t sherd_users_digest(struct sherd_users *users);

/* Whether sherd_users_open() found a saved roster. */
bool sherd_users_were_saved(const struct sherd_users *users);

/* Merges the body of a USERS answer, which may be empty. The result counts at once, and is not
 * saved yet. Returns 0 or an error of sherd_roster_merge(). */
int sherd_users_merge(struct sherd_users *users, struct sherd_bytes encoded);

/* Writes the node's file if that lacks a change. A failure is logged, and the next call tries
 * again. */
void sherd_users_save(struct sherd_users *users);

/* Makes an encoded roster durable, and returns 0 or a negative errno. It must not call back. */
typedef int sherd_users_save_fn(void *context, struct sherd_bytes roster);

/* Hands the roster to `save`, unless it is empty, and returns what that returns. */
int sherd_users_export(struct sherd_users *users, sherd_users_save_fn *save, void *context);

/* The keeper's part of sherd_user_store(). The change is durable, by `save` if that is not NULL,
 * when this returns SHERD_REASON_NONE, and user->changed_ms is then the new one. The other reasons
 * are EXISTS (a conflict), FULL, MISSING (the record is not valid) and STORE_FULL (it could not be
 * saved). */
enum sherd_reason sherd_users_store(struct sherd_users *users, struct sherd_user *user,
                                    uint64_t wall_ms, sherd_users_save_fn *save, void *context);

#endif
