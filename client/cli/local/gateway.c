#include "client/cli/local/gateway.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/cli/local/keys.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/local.h"
#include "client/cli/local/s3_settings.h"

enum { DRAIN_MS = 15000, KILL_MS = 5000, ADDRESS_SIZE = 32, WORDS_MAX = 32 };

enum protocol { REDIS, MEMCACHED, HTTP }; /* in the order of their ports */

struct addresses {
    unsigned first_port;
    char of[CLI_GATEWAY_PORTS][ADDRESS_SIZE];
    unsigned s3_port; /* 0: it has not been chosen yet */
    char s3[ADDRESS_SIZE];
};

static int find_addresses(const struct cli *cli, const struct cli_place *place,
                          struct addresses *out)
{
    struct sherd_conf conf;
    int code = cli_place_load(cli, place, &conf);

    if (code != 0) return code;
    out->first_port = cli_probe_port(conf.keeper) + 1;
    sherd_conf_fini(&conf);
    for (unsigned i = 0; i < CLI_GATEWAY_PORTS; i++)
        snprintf(out->of[i], ADDRESS_SIZE, "127.0.0.1:%u", out->first_port + i);
    out->s3_port = cli_s3_settings_port(place->dir);
    snprintf(out->s3, ADDRESS_SIZE, "127.0.0.1:%u", out->s3_port);
    return 0;
}

/* The words of a command line are not const, so they are copies. */
struct words {
    char *argv[WORDS_MAX + 1];
    char texts[WORDS_MAX][CLI_PATH_SIZE];
    size_t count;
};

static void add_word(struct words *w, const char *text)
{
    snprintf(w->texts[w->count], CLI_PATH_SIZE, "%s", text);
    w->argv[w->count] = w->texts[w->count];
    w->count++;
}

static void add_option(struct words *w, const char *name, const char *value)
{
    add_word(w, name);
    add_word(w, value);
}

/* With keys, it serves with its own credential, and has the administrator's only for the changes
 * that an administrator asks for. */
static void add_cluster(struct words *w, const char *dir)
{
    char path[CLI_PATH_SIZE] = "";

    if (readlink("/proc/self/exe", path, sizeof(path) - 1) > 0) {
        add_option(w, "--local-sherd", path);
        add_option(w, "--local-dir", dir);
    }
    if (!cli_keys_exist(dir)) {
        add_option(w, "--dir", dir);
        return;
    }
    cli_place_file(dir, CLI_GATEWAY_PROCESS, "conf", path);
    add_option(w, "--conf", path);
    snprintf(path, sizeof(path), "%.1000s/admin.key", dir);
    if (access(path, R_OK) == 0) add_option(w, "--admin-credential", path);
}

static int spawn(const struct cli *cli, const struct cli_place *place, const struct addresses *at)
{
    unsigned metrics_port = cli_layout_metrics_port(place, CLI_GATEWAY_PROCESS);
    struct words *w = calloc(1, sizeof(*w));
    char port[ADDRESS_SIZE], search_dir[CLI_PATH_SIZE];

    if (w == NULL) return cli_fail_errno(cli, -ENOMEM);
    add_word(w, "sherd-gateway");
    add_cluster(w, place->dir);
    cli_place_file(place->dir, CLI_GATEWAY_PROCESS, "search", search_dir);
    add_option(w, "--search-dir", search_dir);
    add_option(w, "--s3", at->s3);
    add_option(w, "--redis", at->of[REDIS]);
    add_option(w, "--memcached", at->of[MEMCACHED]);
    add_option(w, "--http", at->of[HTTP]);
    snprintf(port, sizeof(port), "%u", metrics_port);
    if (metrics_port != 0) add_option(w, "--metrics-port", port);

    int code = cli_local_spawn_gateway(cli, place->dir, w->argv);
    free(w);
    return code;
}

/* When it is ready, the gateway prints the protocol and the address of each listener. */
static int spawn_and_wait(const struct cli *cli, const struct cli_place *place,
                          struct addresses *at, const volatile sig_atomic_t *is_interrupted)
{
    char last[ADDRESS_SIZE + 8];

    snprintf(last, sizeof(last), "http %s\n", at->of[HTTP]);

    struct cli_local_greeting greeting = cli_local_expect(place->dir, CLI_GATEWAY_PROCESS, last);
    int code = spawn(cli, place, at);

    return code != 0 ? code : cli_local_await(cli, &greeting, is_interrupted);
}

int cli_gateway_start(const struct cli *cli, const struct cli_place *place,
                      const volatile sig_atomic_t *is_interrupted)
{
    struct addresses at;

    if (cli_probe_pid(place->dir, CLI_GATEWAY_PROCESS) != 0) return 0;

    int code = cli_s3_settings_make(cli, place);
    if (code == 0) code = find_addresses(cli, place, &at);
    if (code == 0) code = cli_layout_check_port(cli, at.s3_port, "the gateway needs it for S3");
    for (unsigned i = 0; i < CLI_GATEWAY_PORTS && code == 0; i++)
        code = cli_layout_check_port(cli, at.first_port + i, "the gateway needs it");
    if (code == 0) code = spawn_and_wait(cli, place, &at, is_interrupted);
    if (code != 0) cli_gateway_stop(place->dir);
    return code;
}

bool cli_gateway_stop(const char *dir)
{
    char path[CLI_PATH_SIZE];

    cli_local_signal(dir, CLI_GATEWAY_PROCESS, SIGTERM);
    cli_local_signal(dir, CLI_GATEWAY_PROCESS, SIGCONT); /* in case it is suspended */
    if (!cli_local_wait_one_gone(dir, CLI_GATEWAY_PROCESS, DRAIN_MS))
        cli_local_signal(dir, CLI_GATEWAY_PROCESS, SIGKILL);
    if (!cli_local_wait_one_gone(dir, CLI_GATEWAY_PROCESS, KILL_MS)) return false;
    cli_place_file(dir, CLI_GATEWAY_PROCESS, "pid", path);
    unlink(path);
    return true;
}

json_t *cli_gateway_describe(const struct cli *cli, const struct cli_place *place)
{
    pid_t pid = cli_probe_pid(place->dir, CLI_GATEWAY_PROCESS);
    char path[CLI_PATH_SIZE];
    struct addresses at;

    cli_place_file(place->dir, CLI_GATEWAY_PROCESS, "pid", path);
    if (access(path, F_OK) != 0 || find_addresses(cli, place, &at) != 0) return NULL;
    return json_pack("{s:o, s:s, s:s, s:s, s:s, s:s*}", "pid",
                     pid == 0 ? json_null() : json_integer(pid), "state", cli_local_state_of(pid),
                     "redis", at.of[REDIS], "memcached", at.of[MEMCACHED], "http", at.of[HTTP],
                     "s3", at.s3_port != 0 ? at.s3 : NULL);
}

static const char *text_of(const json_t *gateway, const char *name)
{
    return json_string_value(json_object_get(gateway, name));
}

void cli_gateway_print_usage(const json_t *gateway)
{
    if (gateway == NULL) return;
    printf("the gateway is ready:\n"
           "  dashboard  http://%s/\n"
           "  Redis      redis-cli -p %u\n"
           "  memcached  %s\n"
           "  HTTP       curl http://%s/v1/namespaces/default/keys/KEY\n",
           text_of(gateway, "http"), cli_probe_port(text_of(gateway, "redis")),
           text_of(gateway, "memcached"), text_of(gateway, "http"));
}

void cli_gateway_print_line(const json_t *gateway)
{
    const json_t *pid = json_object_get(gateway, "pid");

    if (gateway == NULL) return;
    printf("  %-19s %-9s", "gateway", text_of(gateway, "state"));
    if (json_is_integer(pid))
        printf(" pid %d  redis %s  memcached %s  http %s", (int)json_integer_value(pid),
               text_of(gateway, "redis"), text_of(gateway, "memcached"), text_of(gateway, "http"));
    if (json_is_integer(pid) && text_of(gateway, "s3") != NULL)
        printf("  s3 %s", text_of(gateway, "s3"));
    putchar('\n');
}
