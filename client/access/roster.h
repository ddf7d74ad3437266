/* roster.h - a set of user records, and its encoding (docs/formats.md).
 *
 * Rosters merge: of two records with one name, the one that was changed later stands, and a revoked
 * user keeps its record. So copies can be exchanged in any order and any number of times, and no
 * old copy can undo a revocation. A roster belongs to one thread at a time. */
#ifndef SHERD_CLIENT_ACCESS_ROSTER_H
#define SHERD_CLIENT_ACCESS_ROSTER_H

#include <sherd/users.h>

/* All zero is an empty roster. */
struct sherd_roster {
    struct sherd_user *users; /* in order of name */
    size_t count;
};

void sherd_roster_fini(struct sherd_roster *roster);

/* NULL if there is none of this name. Valid until the roster changes. */
const struct sherd_user *sherd_roster_find(const struct sherd_roster *roster, const char *name);

/* Orders two valid records of one name: positive if `a` supersedes `b`, and 0 if they are equal.
 * Of two that were changed in the same millisecond the lower role stands, so a revocation does. */
int sherd_roster_compare(const struct sherd_user *a, const struct sherd_user *b);

/* Merges one valid record, or an encoded roster. They return 1 if the roster has changed and 0 if
 * not; or, with the roster unchanged, -ENOMEM, -ENOSPC (too many users), -EBADMSG, or
 * -EPROTONOSUPPORT (the format of a later release). */
int sherd_roster_put(struct sherd_roster *roster, const struct sherd_user *user);
int sherd_roster_merge(struct sherd_roster *roster, struct sherd_bytes encoded);

/* Encodes records that are in order of name. *out is malloc'ed. Returns 0 or -ENOMEM. */
int sherd_roster_encode(const struct sherd_user *users, size_t count, void **out, size_t *size);

/* Of an encoding. It is never 0. */
uint64_t sherd_roster_digest(struct sherd_bytes encoded);

#endif
