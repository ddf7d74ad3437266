/* POST /v1/nodes/ID/stop, kill and start: runs `sherd cluster VERB ID` for a local cluster.
 *
 * The program and the folder come from the gateway's command line. Of the request, only the choice
 * among three fixed words and a number reach the program, and no shell is involved. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"

enum { EXIT_USAGE = 2, NUMBER_SIZE = 8, VERB_SIZE = 8 };

struct question {
    struct http_call call;
    uint16_t node;
    char why[HTTP_PROBLEM_SIZE];
};

/* The program gets none of the gateway's descriptors, and none of its blocked signals. Returns 0 or
 * an errno. */
static int spawn(char **argv, int output, pid_t *pid)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;

    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawn_file_actions_init(&files);

    int rc = posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    if (rc == 0) rc = posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    if (rc == 0)
        rc = posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    if (rc == 0) rc = posix_spawn(pid, argv[0], &files, &attributes, argv, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return rc;
}

/* Runs the command, and sets *json to what it printed, or to NULL. Returns 0 or an errno. */
static int run_command(const struct question *q, json_t **json)
{
    const struct http_request *r = q->call.request;
    const struct gateway *gateway = r->server->gateway;
    char cluster[] = "cluster", dir[] = "--dir", as_json[] = "--json";
    char verb[VERB_SIZE], node[NUMBER_SIZE];
    char *argv[] = {gateway->local_sherd, cluster, verb, node, dir,
                    gateway->local_dir,   as_json, NULL};
    int ends[2];
    pid_t pid = 0;

    (void)snprintf(node, sizeof(node), "%u", q->node);
    (void)snprintf(verb, sizeof(verb), "%s",
                   r->handler == &http_start_node  ? "start"
                   : r->handler == &http_stop_node ? "stop"
                                                   : "kill");
    if (pipe2(ends, O_CLOEXEC) < 0) return errno;

    int rc = spawn(argv, ends[1], &pid);
    close(ends[1]);
    if (rc == 0) *json = json_loadfd(ends[0], 0, NULL);
    close(ends[0]);
    if (rc == 0) waitpid(pid, NULL, 0);
    return rc;
}

static enum sherd_outcome control(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    int rc = run_command(q, &call->json);
    const char *error = json_string_value(json_object_get(call->json, "error"));

    (void)client;
    if (call->json && !error) {
        json_object_del(call->json, "outcome");
        json_object_del(call->json, "exit_code");
        return SHERD_OK;
    }
    call->why = q->why;
    if (rc != 0) {
        (void)snprintf(q->why, sizeof(q->why), "the gateway cannot run sherd: %s",
                       strerrordesc_np(rc));
        return SHERD_UNSUPPORTED;
    }
    (void)snprintf(q->why, sizeof(q->why), "%s", error ? error : "sherd ended without an answer");
    if (!error) return SHERD_UNCERTAIN;
    return json_integer_value(json_object_get(call->json, "exit_code")) == EXIT_USAGE
               ? SHERD_NOT_FOUND
               : SHERD_CONFLICT;
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    q->call.work = control;
    if (!r->server->gateway->local_dir)
        http_fail(r, MHD_HTTP_BAD_REQUEST, "UNSUPPORTED",
                  "only the gateway of 'sherd cluster up --gateway' can stop and start nodes");
    else if (http_change_read_node(r, &q->node))
        http_change_start(r, &q->call);
}

const struct http_handler http_stop_node = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_kill_node = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_start_node = {.state_size = sizeof(struct question), .run = run};
