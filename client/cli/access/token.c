/* sherd user token: signs a JWT with HS256, for the HTTP gateway. It uses libsodium alone, because
 * a JOSE library would slow down the start of every command. */
#include <errno.h>
#include <sherd/users.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/token_secret.h"
#include "client/cli/commands.h"
#include "client/cli/session.h"

enum { TTL_DEFAULT_MS = 3600 * 1000, CLAIMS_SIZE = 256, TOKEN_SIZE = 512 };

static void append_part(char token[TOKEN_SIZE], const void *bytes, size_t size)
{
    size_t end = strlen(token);

    if (end != 0) token[end++] = '.';
    sodium_bin2base64(token + end, TOKEN_SIZE - end, bytes, size,
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

static void sign(struct sherd_bytes claims, const char *secret, char token[TOKEN_SIZE])
{
    static const char header[] = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
    unsigned char signature[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;

    token[0] = '\0';
    append_part(token, header, strlen(header));
    append_part(token, claims.data, claims.size);
    crypto_auth_hmacsha256_init(&state, (const unsigned char *)secret, strlen(secret));
    crypto_auth_hmacsha256_update(&state, (const unsigned char *)token, strlen(token));
    crypto_auth_hmacsha256_final(&state, signature);
    sodium_memzero(&state, sizeof(state));
    append_part(token, signature, sizeof(signature));
}

static int print_token(const struct cli *cli, const struct sherd_user *user, const char *secret)
{
    uint64_t ttl_ms = cli->options.ttl_ms != 0 ? cli->options.ttl_ms : TTL_DEFAULT_MS;
    uint64_t now_ms = cli_wall_ms();
    json_int_t expires_s = (json_int_t)((now_ms + ttl_ms) / 1000);
    json_t *claims = json_pack("{sssIsIsI}", "sub", user->name, "iat", (json_int_t)(now_ms / 1000),
                               "exp", expires_s, "gen", (json_int_t)user->changed_ms);
    char text[CLAIMS_SIZE], token[TOKEN_SIZE];
    size_t size = json_dumpb(claims, text, sizeof(text), JSON_COMPACT);

    json_decref(claims);
    if (size == 0 || size > sizeof(text)) return cli_fail_errno(cli, -ENOMEM);
    sign((struct sherd_bytes){text, size}, secret, token);
    if (cli->options.json)
        return cli_print_json(json_pack("{sssssI}", "user", user->name, "token", token,
                                        "expires_ms", expires_s * 1000));
    puts(token);
    return CLI_OK;
}

static int issue(const struct cli *cli, struct cli_session *s, const char *secret)
{
    struct sherd_user_list list = {0};
    const struct sherd_user *user = NULL;
    enum sherd_outcome outcome = SHERD_OK;
    int code = sherd_user_list_update(s->client, &list, &outcome);

    for (size_t i = 0; i < list.count; i++)
        if (strcmp(list.users[i].name, cli->words[0]) == 0) user = &list.users[i];
    if (code < 0)
        code = cli_fail_errno(cli, code);
    else if (outcome != SHERD_OK)
        code = cli_fail_outcome(cli, (struct sherd_bytes){0}, outcome);
    else if (!user)
        code = cli_fail(cli, CLI_NOT_FOUND,
                        "'%s' is none of the users that 'sherd user list' shows", cli->words[0]);
    else if (user->role == SHERD_ROLE_NONE)
        code = cli_fail(cli, CLI_NOT_FOUND, "the user '%s' was revoked", user->name);
    else
        code = print_token(cli, user, secret);
    free(list.users);
    return code;
}

static int run(struct cli *cli)
{
    struct cli_session s;

    if ((cli->options.given & CLI_TAKES(TTL)) != 0 && cli->options.ttl_ms < 1000)
        return cli_fail(cli, CLI_USAGE, "a token must expire, so --ttl needs at least 1s");

    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &s);
    if (code != 0) return code;

    const char *secret = sherd_token_secret(&s.conf.gateway);
    if (*secret == '\0')
        code = cli_fail(cli, CLI_ENVIRONMENT,
                        "needs the gateway's secret: give a configuration with jwt_secret, or set "
                        "SHERD_JWT_SECRET");
    else if (strlen(secret) < SHERD_TOKEN_SECRET_BYTES_MIN)
        code = cli_fail(cli, CLI_ENVIRONMENT, SHERD_TOKEN_SECRET_TOO_SHORT);
    else
        code = issue(cli, &s, secret);
    cli_session_close(&s);
    return code;
}

const struct cli_command cli_user_token = {
    .name = "user token",
    .arguments = "NAME",
    .summary = "print a bearer token for the HTTP gateway",
    .help =
        "  sherd user token alice --ttl 15m\n\n"
        "The token lasts for --ttl (default: 1h; 0 is refused), or until the user is revoked or\n"
        "rotated. It is signed with SHERD_JWT_SECRET from the environment, or else with the\n"
        "configuration's jwt_secret. The gateway must have the same secret.\n",
    .options = CLI_TAKES(TTL),
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run,
};
