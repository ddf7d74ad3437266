#include "client/cli/local/s3_settings.h"

#include <bsd/string.h>
#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/cli/access/keyfile.h"
#include "client/cli/access/user_list.h"
#include "client/cli/local/etcd_plan.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/members.h"
#include "client/cli/local/text_file.h"
#include "client/cli/probe.h"

#define ENDPOINT "export AWS_ENDPOINT_URL=http://127.0.0.1:"

enum { AWAIT_MS = 2000 };

const char *cli_s3_settings_path(const char *dir, char out[CLI_PATH_SIZE])
{
    (void)snprintf(out, CLI_PATH_SIZE, "%.1000s/s3.env", dir);
    return out;
}

unsigned cli_s3_settings_port(const char *dir)
{
    char path[CLI_PATH_SIZE], rest[CLI_TEXT_LINE_SIZE];

    if (!cli_text_file_find_line(cli_s3_settings_path(dir, path), ENDPOINT, rest)) return 0;

    unsigned long port = strtoul(rest, NULL, 10);
    return port <= UINT16_MAX ? (unsigned)port : 0;
}

/* The first free port after those for etcd, and after those of added nodes and their metrics. */
static int choose_port(const struct cli *cli, const struct cli_place *place, unsigned *out)
{
    struct sherd_conf conf;
    int code = cli_layout_load(cli, place, &conf);

    if (code != 0) return code;
    *out = cli_layout_next_port(place, &conf) + CLI_MEMBERS_MAX * CLI_MEMBER_PORTS;
    for (unsigned i = 0; i < conf.node_count; i++)
        if (cli_layout_has_node(&conf, i))
            *out = MAX(*out, cli_probe_port(conf.nodes[i].endpoint) + 2);
    sherd_conf_fini(&conf);
    for (; *out <= UINT16_MAX; (*out)++)
        if (cli_layout_is_port_free(*out)) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT, "no port is left for S3: use a lower --base-port");
}

/* A user of that name keeps its rights, unless it is revoked, and gets a new secret. */
static int store_user(const struct cli *cli, struct cli_session *session, struct sherd_user *user)
{
    enum sherd_outcome outcome = SHERD_OK;
    bool is_behind[SHERD_NODES_MAX];
    struct sherd_roster roster;
    int code = cli_users_read(cli, session, &roster);
    const struct sherd_user *present = sherd_roster_find(&roster, CLI_S3_USER);

    *user = (struct sherd_user){.name = CLI_S3_USER, .role = SHERD_ROLE_WRITER};
    if (present != NULL) user->changed_ms = present->changed_ms;
    if (present != NULL && present->role != SHERD_ROLE_NONE) *user = *present;
    sherd_roster_fini(&roster);
    if (code != 0) return code;

    int rc = cli_s3_secret_make(user);
    if (rc == 0) rc = sherd_user_store(session->client, user, &outcome);
    if (rc == 0 && outcome == SHERD_OK)
        rc = sherd_user_await(session->client, user, AWAIT_MS, is_behind,
                              cli_session_node_count(session));
    if (rc != 0) return cli_fail_errno(cli, rc);
    if (outcome == SHERD_OK) return 0;
    return cli_report(cli, outcome, NULL,
                      "the keeper has not stored the gateway's user " CLI_S3_USER);
}

static int write_file(const char *path, const struct sherd_user *user, unsigned port)
{
    char access_key[SHERD_S3_ACCESS_KEY_SIZE];
    struct cli_text_file file;
    int rc = cli_text_file_begin(&file);

    if (rc != 0) return rc;
    sherd_user_access_key(user, access_key);
    (void)fprintf(file.out,
                  "export AWS_ACCESS_KEY_ID=%s\n"
                  "export AWS_SECRET_ACCESS_KEY=%s\n"
                  "export AWS_DEFAULT_REGION=us-east-1\n" ENDPOINT "%u\n",
                  access_key, user->s3_secret, port);
    return cli_text_file_end(&file, path);
}

int cli_s3_settings_make(const struct cli *cli, const struct cli_place *place)
{
    char path[CLI_PATH_SIZE];
    struct cli_session session;
    struct sherd_user user;
    unsigned port = 0;

    if (cli_s3_settings_port(place->dir) != 0) return 0;
    if (access(cli_s3_settings_path(place->dir, path), F_OK) == 0)
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "%s lacks the line '" ENDPOINT "PORT'; remove it to get new settings",
                        path);

    int code = choose_port(cli, place, &port);
    if (code == 0) code = cli_session_open_at(cli, place, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    code = store_user(cli, &session, &user);
    cli_session_close(&session);
    if (code != 0) return code;

    int rc = write_file(path, &user, port);
    return rc == 0 ? 0 : cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(-rc));
}

/* SHERD_CONF may name the configuration of a local cluster. Empty if there is no folder. */
static const char *folder_of(const struct cli_place *place, char out[CLI_PATH_SIZE])
{
    if (place->dir[0] != '\0' || !place->has_conf) return place->dir;
    strlcpy(out, place->conf, CLI_PATH_SIZE);
    return dirname(out);
}

static int replace_file(const char *dir, const struct sherd_user *user)
{
    char path[CLI_PATH_SIZE], next[CLI_PATH_SIZE + sizeof(".new")];

    (void)snprintf(next, sizeof(next), "%s.new", cli_s3_settings_path(dir, path));
    (void)remove(next);

    int rc = write_file(next, user, cli_s3_settings_port(dir));

    return rc == 0 && rename(next, path) < 0 ? -errno : rc;
}

bool cli_s3_settings_exist(const struct cli_session *session)
{
    char buffer[CLI_PATH_SIZE];
    const char *dir = folder_of(&session->place, buffer);

    return dir[0] != '\0' && cli_s3_settings_port(dir) != 0;
}

int cli_s3_settings_follow(const struct cli *cli, struct cli_session *session)
{
    char buffer[CLI_PATH_SIZE], path[CLI_PATH_SIZE], secret[CLI_TEXT_LINE_SIZE] = "";
    char text[CLI_LINE_SIZE], line[CLI_LINE_SIZE];
    const char *dir = folder_of(&session->place, buffer);
    struct sherd_roster roster;
    int code = cli_users_read(cli, session, &roster), rc = 0;
    const struct sherd_user *user = sherd_roster_find(&roster, CLI_S3_USER);

    cli_text_file_find_line(cli_s3_settings_path(dir, path),
                            "export AWS_SECRET_ACCESS_KEY=", secret);
    if (user && user->s3_secret[0] != '\0' && !strstr(secret, user->s3_secret)) {
        rc = replace_file(dir, user);
        (void)snprintf(text, sizeof(text), "%s has the restored keys of " CLI_S3_USER " now", path);
        if (rc == 0) cli_complain(cli, text, line);
    }
    sherd_roster_fini(&roster);
    return rc == 0 ? code
                   : cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(-rc));
}

void cli_s3_settings_print(const char *dir)
{
    char path[CLI_PATH_SIZE], word[CLI_WORD_SIZE], line[CLI_TEXT_LINE_SIZE];
    unsigned port = cli_s3_settings_port(dir);
    FILE *file = port != 0 ? fopen(cli_s3_settings_path(dir, path), "re") : NULL;

    if (file == NULL) return;
    printf("  S3         aws --endpoint-url http://127.0.0.1:%u s3 mb s3://BUCKET\n"
           "for S3, paste these settings or run: . %s\n",
           port, cli_shell_word(word, path));
    while (fgets(line, sizeof(line), file) != NULL)
        printf("  %s", line);
    (void)fclose(file);
}
