/* users.h - the cluster's users, as the gateway's protocols see them.
 *
 * The gateway reaches the cluster with its own credential, so it is the gateway that enforces each
 * user's role, namespaces and prefix. A thread of its own keeps the list of users up to date, and
 * no function here waits for that thread's I/O. Any thread may call them. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_USERS_H
#define SHERD_CLIENT_GATEWAY_CORE_USERS_H

#include <sherd/users.h>

struct gateway;
struct gateway_users;

/* Who a connection or a request is. All zero: it has not signed in. It is small, because it names
 * the record and does not hold it. It lapses when the user is revoked or rotated. */
struct gateway_login {
    char name[SHERD_USER_NAME_SIZE];
    uint64_t changed_ms; /* of the record that it signed in under */
};

enum gateway_verdict {
    GATEWAY_ALLOWED,
    GATEWAY_SIGN_IN,   /* it has not signed in, or its login has lapsed */
    GATEWAY_FORBIDDEN, /* the user lacks the role, or the key is not one of its own */
};

/* Starts the thread, and waits briefly for the first list. Until there is one, nobody can sign in.
 * Returns 0, or a negative errno, logged. */
int gateway_users_start(struct gateway *gateway, struct gateway_users **out);
/* The other threads that have used it must have ended. NULL is allowed. */
void gateway_users_stop(struct gateway_users *users);

/* Whether the last poll has reached the cluster, and its list is in use. */
bool gateway_users_are_current(const struct gateway_users *users);

/* Signs in by password. Returns false, and leaves *out alone, if name or password does not fit. */
bool gateway_users_try(struct gateway *gateway, struct sherd_bytes name,
                       struct sherd_bytes password, struct gateway_login *out);

/* Asks for a poll soon, because a client may know of a user that the gateway does not know yet. The
 * ticket is refreshed once a poll that began after this call has ended, with or without success.
 * The gateway must have users. */
uint64_t gateway_users_refresh(struct gateway *gateway);
bool gateway_users_is_refreshed(struct gateway *gateway, uint64_t ticket);

/* Whether the list is as new as the ticket, so that a secret which does not fit it is wrong.
 * Otherwise the client must be told of an outage, in these words. */
bool gateway_users_can_refuse(struct gateway *gateway, uint64_t ticket);
#define GATEWAY_USERS_UNAVAILABLE "the gateway cannot get the list of users from the cluster"

/* Signs in a user whose identity was proved otherwise. Returns false if there is no such user, or
 * it is revoked. */
bool gateway_users_find(struct gateway *gateway, const char *name, struct gateway_login *out);

/* Looks up an S3 access key, and copies its secret. Returns false if no user has it. The login may
 * be used only once the request's signature is verified. A key that is not found may be that of a
 * new user: see gateway_users_refresh(). */
bool gateway_users_find_access_key(struct gateway *gateway, const char *access_key,
                                   struct gateway_login *out, char secret[SHERD_S3_SECRET_SIZE]);

/* Whether the login may act with `role` on `key` in the namespace `ns`. For a scan, `key` is the
 * prefix of the keys, so an empty one stands for the whole namespace. Without `ns`, only the role
 * is checked. On a gateway that requires no sign-in, an empty login may do everything. A refusal is
 * counted. */
enum gateway_verdict gateway_users_check(struct gateway *gateway, const struct gateway_login *login,
                                         enum sherd_role role, const char *ns,
                                         struct sherd_bytes key);

/* The same for a request that names no key, or keeps to the user's prefix by itself. */
enum gateway_verdict gateway_users_check_namespace(struct gateway *gateway,
                                                   const struct gateway_login *login,
                                                   enum sherd_role role, const char *ns);

/* Whether the login holds and has at least this role. It counts no refusal. */
bool gateway_users_has_role(struct gateway *gateway, const struct gateway_login *login,
                            enum sherd_role role);

/* Whether it has signed in, and its user was revoked or rotated since. */
bool gateway_users_has_lapsed(struct gateway *gateway, const struct gateway_login *login);

/* Copies the login's record, or that of an administrator on a gateway that has no users. Returns
 * false where gateway_users_check() would say GATEWAY_SIGN_IN. */
bool gateway_users_describe(struct gateway *gateway, const struct gateway_login *login,
                            struct sherd_user *out);

/* Counts a refusal, and logs it at a bounded rate. `why` must hold no secret. */
void gateway_users_note_refusal(struct gateway *gateway, const char *why);

/* The refusals of this process so far. */
uint64_t gateway_users_count_refusals(void);

#endif
