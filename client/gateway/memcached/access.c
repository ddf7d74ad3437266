#include "client/gateway/memcached/access.h"

#include <string.h>

#include "client/gateway/memcached/words.h"

static struct sherd_bytes key_of(const struct memcached_request *r)
{
    return (struct sherd_bytes){r->key.data, r->key.size};
}

static void deny(struct memcached_request *r, const char *reason)
{
    r->command = MEMCACHED_REFUSE;
    r->refusal = MEMCACHED_DENIED;
    r->reason = reason;
}

void memcached_access_turn_away(struct memcached_request *r, const char *reason)
{
    deny(r, reason);
    r->is_silent = false;
}

/* Signing in */

/* Takes what comes before the separator off *rest, and the separator too. */
static bool take_field(struct sherd_bytes *rest, char separator, struct sherd_bytes *field)
{
    const char *end = rest->size != 0 ? memchr(rest->data, separator, rest->size) : NULL;

    if (!end) return false;
    *field = (struct sherd_bytes){rest->data, (size_t)(end - (const char *)rest->data)};
    *rest = memcached_skip(*rest, field->size + 1);
    return true;
}

/* The message of SASL PLAIN is the user to act as, the name and the password, with zero bytes
 * between them (RFC 4616). Nobody may act as another user. */
static bool take_name(const struct memcached_request *r, struct sherd_bytes *rest,
                      struct sherd_bytes *name)
{
    struct sherd_bytes actor;

    if (r->dialect != MEMCACHED_BINARY) return take_field(rest, ' ', name);
    return memcached_word_is(key_of(r), MEMCACHED_SASL_MECHANISM) &&
           take_field(rest, '\0', &actor) && take_field(rest, '\0', name) &&
           (actor.size == 0 ||
            (actor.size == name->size && memcmp(actor.data, name->data, actor.size) == 0));
}

static bool sign_in(struct gateway_sign_ins *sign_ins, struct gateway_connection *c,
                    struct gateway_identity *identity, struct memcached_request *r)
{
    struct sherd_bytes name, password = r->value;

    if (!take_name(r, &password, &name)) {
        gateway_users_note_refusal(gateway_loop_gateway(gateway_connection_thread(c)->loop),
                                   "it has sent no user name and password");
        memcached_access_turn_away(r, "bad authentication token format");
        return true;
    }

    enum gateway_sign_in result = gateway_identity_sign_in(sign_ins, c, identity, name, password);
    r->command = MEMCACHED_SIGN_IN;
    r->is_silent = false;
    if (result == GATEWAY_SIGN_IN_WRONG) memcached_access_turn_away(r, "authentication failure");
    if (result == GATEWAY_SIGN_IN_UNAVAILABLE)
        memcached_refuse(r, MEMCACHED_SERVER_ERROR, GATEWAY_USERS_UNAVAILABLE);
    return result != GATEWAY_SIGN_IN_WAITS;
}

/* Rights */

static enum gateway_verdict check(struct gateway *gateway, const struct gateway_login *login,
                                  const struct memcached_request *r)
{
    const char *ns = gateway->ns;

    switch (r->command) {
    case MEMCACHED_IGNORE:
    case MEMCACHED_MECHANISMS: return GATEWAY_ALLOWED;
    case MEMCACHED_REFUSE:
    case MEMCACHED_NOOP:
    case MEMCACHED_VERSION:
        /* A binary client may ask for the version before it signs in, and may quit. */
        if (r->dialect == MEMCACHED_BINARY && (r->command == MEMCACHED_VERSION || r->closes))
            return GATEWAY_ALLOWED;
        return gateway_users_check_namespace(gateway, login, SHERD_ROLE_READER, NULL);
    case MEMCACHED_STATS:
        if (memcached_word_is(key_of(r), "reset")) break;
        return gateway_users_check_namespace(gateway, login, SHERD_ROLE_READER, ns);
    case MEMCACHED_FLUSH:
        return gateway_users_check(gateway, login, SHERD_ROLE_WRITER, ns,
                                   (struct sherd_bytes){"", 0});
    case MEMCACHED_GET:
        return gateway_users_check(
            gateway, login, r->has_exptime || r->creates ? SHERD_ROLE_WRITER : SHERD_ROLE_READER,
            ns, key_of(r));
    case MEMCACHED_SET:
    case MEMCACHED_ADD:
    case MEMCACHED_REPLACE:
    case MEMCACHED_APPEND:
    case MEMCACHED_PREPEND:
    case MEMCACHED_INCREMENT:
    case MEMCACHED_DECREMENT:
    case MEMCACHED_DELETE:
        return gateway_users_check(gateway, login, SHERD_ROLE_WRITER, ns, key_of(r));
    default: break;
    }
    return gateway_users_check_namespace(gateway, login, SHERD_ROLE_ADMIN, ns);
}

static bool is_sign_in(const struct gateway_identity *identity, const struct memcached_request *r)
{
    return r->command == MEMCACHED_SIGN_IN ||
           (r->dialect == MEMCACHED_TEXT && memcached_is_plain_set(r) &&
            r->refusal == MEMCACHED_OK && !gateway_identity_has_login(identity));
}

bool memcached_access_apply(struct gateway_sign_ins *sign_ins, struct gateway_connection *c,
                            struct gateway_identity *identity, struct memcached_request *r)
{
    struct gateway *gateway = gateway_loop_gateway(gateway_connection_thread(c)->loop);

    if (!gateway->users) {
        if (r->command == MEMCACHED_MECHANISMS || r->command == MEMCACHED_SIGN_IN)
            memcached_refuse(r, MEMCACHED_UNKNOWN_COMMAND, NULL);
        return true;
    }
    if (is_sign_in(identity, r)) return sign_in(sign_ins, c, identity, r);
    switch (check(gateway, &identity->login, r)) {
    case GATEWAY_ALLOWED:
        r->is_read_only =
            r->may_win && !gateway_users_has_role(gateway, &identity->login, SHERD_ROLE_WRITER);
        break;
    case GATEWAY_FORBIDDEN: deny(r, "permission denied"); break;
    case GATEWAY_SIGN_IN:
        memcached_access_turn_away(r, "unauthenticated");
        /* Clients sign in only when they connect, so one whose login has lapsed has to do that. */
        r->closes |= gateway_identity_has_login(identity);
        break;
    }
    return true;
}
