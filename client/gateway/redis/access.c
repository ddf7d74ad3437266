#include "client/gateway/redis/access.h"

#include <stdio.h>

#include "client/gateway/redis/statement.h"

static enum sherd_role role_for(const struct redis_command *command)
{
    /* The commands of a script are checked one by one. */
    if (command->flags & REDIS_SCRIPT) return SHERD_ROLE_READER;
    if (command->first_key == 0 && !(command->flags & (REDIS_ANY_USER | REDIS_ALL_KEYS)))
        return SHERD_ROLE_ADMIN;
    return command->flags & REDIS_WRITES ? SHERD_ROLE_WRITER : SHERD_ROLE_READER;
}

static enum gateway_verdict check_keys(const struct redis_call *call, enum sherd_role role)
{
    struct gateway *gateway = redis_gateway(call);
    const struct gateway_login *login = &call->client->identity->login;
    enum gateway_verdict verdict = GATEWAY_ALLOWED;
    struct redis_plan plan;

    if (call->command->flags & REDIS_ALL_KEYS)
        return gateway_users_check(gateway, login, role, gateway->ns, (struct sherd_bytes){"", 0});
    /* A command with invalid keys is refused later, before it runs. */
    if (redis_statement_plan(call->command, call->args, call->count, call->client->database, &plan))
        return GATEWAY_ALLOWED;
    for (size_t i = 0; i < plan.key_count && verdict == GATEWAY_ALLOWED; i++)
        verdict = gateway_users_check(gateway, login, role, gateway->ns, redis_plan_key(&plan, i));
    return verdict;
}

enum gateway_verdict redis_access_check(const struct redis_call *call,
                                        char error[REDIS_DENIAL_SIZE])
{
    struct gateway *gateway = redis_gateway(call);
    const struct gateway_login *login = &call->client->identity->login;

    if (!gateway->users || (call->command->flags & REDIS_NO_AUTH)) return GATEWAY_ALLOWED;

    enum sherd_role role = role_for(call->command);
    enum gateway_verdict verdict = gateway_users_check_namespace(gateway, login, role, gateway->ns);
    bool may_use_namespace = verdict == GATEWAY_ALLOWED;

    if (may_use_namespace) verdict = check_keys(call, role);
    if (verdict == GATEWAY_ALLOWED) return verdict;
    if (verdict == GATEWAY_SIGN_IN)
        (void)snprintf(error, REDIS_DENIAL_SIZE, REDIS_ERROR_NO_AUTH);
    else if (!gateway_users_has_role(gateway, login, role) ||
             (may_use_namespace && (call->command->flags & REDIS_ALL_KEYS)))
        (void)snprintf(error, REDIS_DENIAL_SIZE,
                       "NOPERM this user has no permissions to run the '%s' command",
                       call->command->name);
    else if (!may_use_namespace)
        (void)snprintf(error, REDIS_DENIAL_SIZE,
                       "NOPERM this user has no permissions to use the gateway's namespace");
    else
        (void)snprintf(error, REDIS_DENIAL_SIZE,
                       "NOPERM this user has no permissions to access one of the keys used as "
                       "arguments");
    return verdict;
}
