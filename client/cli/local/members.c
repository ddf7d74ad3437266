#include "client/cli/local/members.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/local/etcd_plan.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/local.h"
#include "client/cli/local/text_file.h"

enum { KILL_MS = 5000 };

static const char *const member_names[CLI_MEMBERS_MAX] = {"etcd-0", "etcd-1", "etcd-2"};
static const char settings_name[] = "etcd.conf";
static const char *const shared_names[] = {settings_name, "etcd-ca.pem", "etcd-client.pem",
                                           "etcd-client.key"};
static const char *const member_suffixes[] = {"yaml", "pem", "key", "pid", "state"};

/* The files are numbered: first the shared ones, and then those of each member. */
#define FILE_COUNT (LEN(shared_names) + CLI_MEMBERS_MAX * LEN(member_suffixes))
enum { SETTINGS_FILE };

static const char *path_of(const char *dir, size_t file, char out[CLI_PATH_SIZE])
{
    if (file < LEN(shared_names)) {
        (void)snprintf(out, CLI_PATH_SIZE, "%.1000s/%s", dir, shared_names[file]);
        return out;
    }
    file -= LEN(shared_names);
    cli_place_file(dir, CLI_MEMBER_PROCESS + (unsigned)(file / LEN(member_suffixes)),
                   member_suffixes[file % LEN(member_suffixes)], out);
    return out;
}

bool cli_members_exist(const char *dir)
{
    char path[CLI_PATH_SIZE];

    cli_place_file(dir, CLI_MEMBER_PROCESS, "yaml", path);
    return access(path, F_OK) == 0 && access(path_of(dir, SETTINGS_FILE, path), F_OK) == 0;
}

void cli_members_remove(const char *dir)
{
    char path[CLI_PATH_SIZE];

    for (size_t i = 0; i < FILE_COUNT; i++)
        cli_local_remove(path_of(dir, i, path));
}

/* ---- The processes ---- */

unsigned cli_members_count_running(const char *dir)
{
    unsigned count = 0;

    for (unsigned i = 0; i < CLI_MEMBERS_MAX; i++)
        count += cli_probe_pid(dir, CLI_MEMBER_PROCESS + i) != 0;
    return count;
}

int cli_members_start(const struct cli *cli, const char *dir,
                      const volatile sig_atomic_t *is_interrupted)
{
    struct cli_local_greeting greetings[CLI_MEMBERS_MAX];
    unsigned started = 0;
    int code = 0;

    if (!cli_members_exist(dir)) return 0;
    for (unsigned i = 0; i < CLI_MEMBERS_MAX && code == 0; i++) {
        if (cli_probe_pid(dir, CLI_MEMBER_PROCESS + i) != 0) continue;
        greetings[started++] =
            cli_local_expect(dir, CLI_MEMBER_PROCESS + i, "ready to serve client requests");
        code = cli_local_spawn_member(cli, dir, i);
    }
    for (unsigned i = 0; i < started && code == 0; i++)
        code = cli_local_await(cli, &greetings[i], is_interrupted);
    return code;
}

/* etcd has synced all that it acknowledged. After SIGTERM, the leader would spend seconds on
 * handing over to members that are ending too. */
bool cli_members_stop(const char *dir)
{
    bool are_gone = true;

    for (unsigned i = 0; i < CLI_MEMBERS_MAX; i++)
        cli_local_signal(dir, CLI_MEMBER_PROCESS + i, SIGKILL);
    for (unsigned i = 0; i < CLI_MEMBERS_MAX; i++)
        are_gone = cli_local_wait_one_gone(dir, CLI_MEMBER_PROCESS + i, KILL_MS) && are_gone;
    return are_gone;
}

int cli_members_kill(const struct cli *cli, const char *dir, const char *name)
{
    unsigned member = 0;

    while (member < CLI_MEMBERS_MAX && strcasecmp(name, member_names[member]) != 0)
        member++;
    if (member == CLI_MEMBERS_MAX || !cli_members_exist(dir))
        return cli_fail(cli, CLI_USAGE,
                        "unknown member: 'sherd cluster up --etcd' starts etcd-0 to etcd-%d",
                        CLI_MEMBERS_MAX - 1);

    const char *known = member_names[member];
    pid_t pid = cli_probe_pid(dir, CLI_MEMBER_PROCESS + member);
    if (pid == 0)
        return cli_fail(cli, CLI_ENVIRONMENT, "%s is not running: 'sherd cluster start' starts it",
                        known);
    cli_local_signal(dir, CLI_MEMBER_PROCESS + member, SIGKILL);
    if (!cli_local_wait_one_gone(dir, CLI_MEMBER_PROCESS + member, KILL_MS))
        return cli_fail(cli, CLI_ENVIRONMENT, "%s does not end", known);
    if (cli->options.json)
        return cli_print_json(json_pack("{s:s, s:s, s:i, s:s}", "outcome", "OK", "member", known,
                                        "pid", (int)pid, "state", "killed"));
    printf("%s killed\n", known);
    return CLI_OK;
}

/* ---- Adding etcd to a cluster ---- */

static int cannot_write(const struct cli *cli, const char *dir, int rc)
{
    if (rc == -ELIBACC) return cli_fail(cli, CLI_ENVIRONMENT, CLI_NO_GNUTLS);
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot write in %s: %s", dir, strerror(-rc));
}

static int write_settings(const char *dir, const struct cli_etcd_plan *plan, const char *urls)
{
    char path[CLI_PATH_SIZE];
    struct cli_text_file file;
    int rc = cli_text_file_begin(&file);

    if (rc != 0) return rc;
    if (plan != NULL)
        cli_etcd_plan_print_settings(plan, file.out);
    else
        (void)fprintf(file.out, "etcd = \"%s\"\n", urls);
    return cli_text_file_end(&file, path_of(dir, SETTINGS_FILE, path));
}

static int write_members(const char *dir, const struct sherd_conf *conf, unsigned first_port)
{
    struct cli_etcd_plan plan = {.count = CLI_MEMBERS_MAX,
                                 .cluster = conf->cluster,
                                 .data_dir = ".",
                                 .data_suffix = ".state"};
    struct cli_authority *authority = NULL;
    int rc = conf->credential[0] != '\0' ? cli_authority_new(&authority) : 0;

    plan.authority = authority;
    for (unsigned i = 0; i < plan.count; i++)
        plan.members[i] = (struct cli_etcd_member){"127.0.0.1", first_port + i * CLI_MEMBER_PORTS};
    for (unsigned i = 0; i < plan.count && rc == 0; i++)
        rc = cli_etcd_plan_write_member(&plan, i, dir, member_names[i]);
    if (rc == 0) rc = cli_etcd_plan_write_client(&plan, dir, false);
    if (rc == 0) rc = write_settings(dir, &plan, NULL);
    cli_authority_free(authority);
    return rc;
}

static int check_room(const struct cli *cli, const char *dir, unsigned first_port)
{
    unsigned last_port = first_port + CLI_MEMBERS_MAX * CLI_MEMBER_PORTS - 1;
    char path[CLI_PATH_SIZE];
    int code = 0;

    for (size_t i = 0; i < FILE_COUNT; i++)
        if (access(path_of(dir, i, path), F_OK) == 0)
            return cli_fail(cli, CLI_ENVIRONMENT, "%s is there already: move it away", path);
    if (last_port > UINT16_MAX)
        return cli_fail(cli, CLI_USAGE, "etcd's ports %u to %u end beyond 65535", first_port,
                        last_port);
    for (unsigned port = first_port; port <= last_port && code == 0; port++)
        code = cli_layout_check_port(cli, port, "etcd needs it");
    return code;
}

static int make_members(const struct cli *cli, const struct cli_place *place,
                        const struct sherd_conf *conf, const volatile sig_atomic_t *is_interrupted)
{
    unsigned first_port = cli_layout_next_port(place, conf);
    int code = check_room(cli, place->dir, first_port), rc;

    if (code != 0) return code;
    rc = write_members(place->dir, conf, first_port);
    code = rc != 0 ? cannot_write(cli, place->dir, rc)
                   : cli_members_start(cli, place->dir, is_interrupted);
    if (code != 0 && cli_members_stop(place->dir)) cli_members_remove(place->dir);
    return code;
}

static int use_urls(const struct cli *cli, const char *dir, const char *text)
{
    char urls[CLI_PATH_SIZE], path[CLI_PATH_SIZE], line[CLI_PATH_SIZE + 16];
    int code = cli_etcd_read_urls(cli, text, urls), rc;

    if (code != 0) return code;
    (void)snprintf(line, sizeof(line), "etcd = \"%s\"", urls);
    if (cli_text_file_has_line(path_of(dir, SETTINGS_FILE, path), line)) return 0;
    rc = write_settings(dir, NULL, urls);
    if (rc == -EEXIST)
        return cli_fail(cli, CLI_ENVIRONMENT, "%s names another etcd: correct it there", path);
    return rc != 0 ? cannot_write(cli, dir, rc) : 0;
}

static int include_settings(const struct cli *cli, const char *dir, const struct sherd_conf *conf)
{
    char path[CLI_PATH_SIZE];
    int rc = 0;

    for (unsigned i = 0; i < conf->node_count && rc == 0; i++) {
        cli_place_file(dir, i, "conf", path);
        if (cli_layout_has_node(conf, i) && !cli_text_file_has_line(path, CLI_ETCD_INCLUDE))
            rc = cli_text_file_append(path, CLI_ETCD_INCLUDE "\n");
    }
    return rc != 0 ? cannot_write(cli, dir, rc) : 0;
}

int cli_members_add(const struct cli *cli, const struct cli_place *place, const char *urls,
                    const volatile sig_atomic_t *is_interrupted)
{
    struct sherd_conf conf;
    int code = cli_layout_load(cli, place, &conf);

    if (code != 0) return code;
    if (urls != NULL)
        code = use_urls(cli, place->dir, urls);
    else if (cli_members_exist(place->dir))
        code = cli_members_start(cli, place->dir, is_interrupted);
    else
        code = make_members(cli, place, &conf, is_interrupted);
    if (code == 0) code = include_settings(cli, place->dir, &conf);
    sherd_conf_fini(&conf);
    return code;
}

/* ---- Showing them ---- */

json_t *cli_members_describe(const char *dir)
{
    json_t *members = cli_members_exist(dir) ? json_array() : NULL;

    for (unsigned i = 0; i < CLI_MEMBERS_MAX && members != NULL; i++) {
        pid_t pid = cli_probe_pid(dir, CLI_MEMBER_PROCESS + i);
        char path[CLI_PATH_SIZE], url[CLI_TEXT_LINE_SIZE];

        cli_place_file(dir, CLI_MEMBER_PROCESS + i, "yaml", path);
        bool has_url = cli_text_file_find_line(path, "advertise-client-urls: \"", url);
        url[has_url ? strcspn(url, "\"") : 0] = '\0';
        json_array_append_new(members,
                              json_pack("{s:s, s:o, s:o, s:s}", "name", member_names[i], "pid",
                                        pid == 0 ? json_null() : json_integer(pid), "url",
                                        cli_json_text(url), "state", cli_local_state_of(pid)));
    }
    return members;
}

void cli_members_print(const json_t *members)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i), *pid = json_object_get(member, "pid");

        printf("  %-19s %-9s", json_string_value(json_object_get(member, "name")),
               json_string_value(json_object_get(member, "state")));
        if (json_is_integer(pid))
            printf(" pid %d  %s", (int)json_integer_value(pid),
                   json_string_value(json_object_get(member, "url")));
        putchar('\n');
    }
}
