/* identity.h - who a connection is: signing in, and the limits of a client that has not.
 *
 * A password that does not fit may be that of a user who was added a moment ago. So its request
 * waits for the next list of users, and is refused only then. That also slows down guessing. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_IDENTITY_H
#define SHERD_CLIENT_GATEWAY_CORE_IDENTITY_H

#include "client/gateway/core/connection.h"
#include "client/gateway/core/users.h"

enum {
    GATEWAY_ANONYMOUS_REQUEST_BYTES_MAX = 4 << 10,
    GATEWAY_ANONYMOUS_REQUESTS_MAX = 64, /* which bounds the replies that it can leave unread */
};

/* A part of a connection's session. It begins all zero. */
struct gateway_identity {
    struct gateway_login login;
    unsigned requests; /* since it was last signed in */
    bool has_waited;
};

enum gateway_sign_in {
    GATEWAY_SIGN_IN_DONE,
    GATEWAY_SIGN_IN_WRONG,       /* an earlier login stays */
    GATEWAY_SIGN_IN_UNAVAILABLE, /* the caller says GATEWAY_USERS_UNAVAILABLE; the connection ends
                                  */
    GATEWAY_SIGN_IN_WAITS, /* `feed` must return 0, and will be given the same request again */
};

/* The requests of one thread that wait for the list of users. NULL: there is no memory. */
struct gateway_sign_ins *gateway_sign_ins_new(struct gateway_loop *loop);
void gateway_sign_ins_free(struct gateway_sign_ins *sign_ins);

/* The gateway must have users. */
enum gateway_sign_in gateway_identity_sign_in(struct gateway_sign_ins *sign_ins,
                                              struct gateway_connection *c,
                                              struct gateway_identity *identity,
                                              struct sherd_bytes name, struct sherd_bytes password);

/* To be called for each request, and for each part of one, with its size so far. Returns NULL, or
 * the reason for which the connection must be closed. */
const char *gateway_identity_limit(struct gateway *gateway, struct gateway_identity *identity,
                                   size_t size, bool is_complete);

/* Whether it has signed in. Its login may have lapsed since. */
static inline bool gateway_identity_has_login(const struct gateway_identity *identity)
{
    return identity->login.name[0] != '\0';
}

#endif
