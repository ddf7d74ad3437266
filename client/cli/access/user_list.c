#include "client/cli/access/user_list.h"

#include <bsd/string.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "client/cli/commands.h"

enum { LIMITS_SIZE = SHERD_USER_NS_MAX * SHERD_NS_NAME_SIZE + 1 };

int cli_users_read(const struct cli *cli, struct cli_session *session, struct sherd_roster *out)
{
    struct sherd_user_list list = {0};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_user_list_update(session->client, &list, &outcome);

    *out = (struct sherd_roster){list.users, list.count};
    if (rc != 0) return cli_fail_errno(cli, rc);
    return outcome == SHERD_OK ? 0 : cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);
}

static bool has_key(const struct sherd_user *user)
{
    return user->role != SHERD_ROLE_NONE &&
           !sodium_is_zero(user->public_key, sizeof(user->public_key));
}

json_t *cli_user_json(const struct sherd_user *user)
{
    json_t *namespaces = json_array();
    char access_key[SHERD_S3_ACCESS_KEY_SIZE];

    for (size_t i = 0; i < user->ns_count; i++)
        json_array_append_new(namespaces, json_string(user->ns[i]));

    json_t *out = json_pack("{s:s, s:s, s:o, s:b, s:I}", "user", user->name, "role",
                            sherd_role_name(user->role), "namespaces", namespaces, "has_key",
                            has_key(user), "changed_ms", (json_int_t)user->changed_ms);
    if (out != NULL && user->prefix[0] != '\0')
        cli_json_bytes(out, "prefix", (struct sherd_bytes){user->prefix, strlen(user->prefix)});
    if (out != NULL && sherd_user_access_key(user, access_key))
        json_object_set_new(out, "access_key", json_string(access_key));
    return out;
}

static void print_user(const struct sherd_user *user, int name_width)
{
    char changed[32] = "";
    char namespaces[LIMITS_SIZE] = "";
    char prefix[CLI_SHOWN_SIZE], access_key[SHERD_S3_ACCESS_KEY_SIZE];
    time_t seconds = (time_t)(user->changed_ms / 1000);
    struct tm parts;

    if (gmtime_r(&seconds, &parts) != NULL)
        strftime(changed, sizeof(changed), "%Y-%m-%d %H:%M", &parts);
    for (size_t i = 0; i < user->ns_count; i++) {
        if (i != 0) strlcat(namespaces, ",", sizeof(namespaces));
        strlcat(namespaces, user->ns[i], sizeof(namespaces));
    }
    if (user->ns_count == 0)
        strlcpy(namespaces, user->role == SHERD_ROLE_NONE ? "-" : "all", sizeof(namespaces));
    printf("%-*s  %-7s  %-3s  %-16s  %s", name_width, user->name, sherd_role_name(user->role),
           has_key(user) ? "yes" : "no", changed, namespaces);
    if (user->prefix[0] != '\0')
        printf(" (prefix '%s')",
               cli_show(prefix, (struct sherd_bytes){user->prefix, strlen(user->prefix)},
                        sizeof(user->prefix)));
    if (sherd_user_access_key(user, access_key)) printf(" (S3 access key %s)", access_key);
    putchar('\n');
}

static int print_users(const struct cli *cli, const struct sherd_roster *roster)
{
    size_t width = strlen("USER");

    if (cli->options.json) {
        json_t *users = json_array();

        for (size_t i = 0; i < roster->count; i++)
            json_array_append_new(users, cli_user_json(&roster->users[i]));
        return cli_print_json(json_pack("{s:o}", "users", users));
    }
    for (size_t i = 0; i < roster->count; i++)
        width = MAX(width, strlen(roster->users[i].name));
    printf("%-*s  ROLE     KEY  CHANGED (UTC)     NAMESPACES\n", (int)width, "USER");
    for (size_t i = 0; i < roster->count; i++)
        print_user(&roster->users[i], (int)width);
    return CLI_OK;
}

static int run_list(struct cli *cli)
{
    struct cli_session session;
    struct sherd_roster roster;
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = cli_users_read(cli, &session, &roster);
    if (code == 0) code = print_users(cli, &roster);
    sherd_roster_fini(&roster);
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_user_list = {
    .name = "user list",
    .arguments = "",
    .summary = "the users, their roles and their limits",
    .help = "Readers and writers see only themselves. A user without a key can use only "
            "gateways.\n\n"
            "  sherd user list\n",
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_list,
};
