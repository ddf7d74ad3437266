/* across_failover.c - makes one call whose request the keeper receives and never answers.
 *
 * Usage: across_failover SEEDS PID kill|pause create|set|drop|accept NAME. It connects to the
 * keeper, stops the keeper's process PID, and makes the call. With `kill`, that process is killed a
 * moment later. It prints the outcome. */
#include <sherd/sherd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

static pid_t keeper_pid;

static void kill_keeper(int number)
{
    (void)number;
    kill(keeper_pid, SIGKILL);
}

static int call(struct sherd_client *c, const char *action, const char *name,
                enum sherd_outcome *outcome)
{
    struct sherd_ns ns = {.k = 2, .m = 1, .ttl_ms = strcmp(action, "set") == 0 ? 60000 : 0};

    snprintf(ns.name, sizeof(ns.name), "%s", name);
    if (strcmp(action, "create") == 0) return sherd_ns_create(c, &ns, outcome);
    if (strcmp(action, "set") == 0) return sherd_ns_set(c, &ns, SHERD_NS_TTL, outcome);
    if (strcmp(action, "drop") == 0) return sherd_ns_drop(c, name, outcome);
    return sherd_accept_loss(c, outcome);
}

int main(int argc, char **argv)
{
    const struct itimerval moment = {.it_value.tv_usec = 200000};
    struct sherd_client *c = NULL;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    char *json = NULL;

    if (argc != 6) return 2;
    keeper_pid = (pid_t)strtol(argv[2], NULL, 10);

    const struct sherd_options options = {.seeds = argv[1], .timeout_ms = 60000};
    int rc = keeper_pid > 1 ? sherd_open(&options, &c, NULL, 0) : -1;

    if (rc == 0) rc = sherd_node_stats(c, SHERD_KEEPER, &outcome, &json);
    if (rc == 0 && outcome == SHERD_OK) {
        kill(keeper_pid, SIGSTOP);
        signal(SIGALRM, kill_keeper);
        if (strcmp(argv[3], "kill") == 0) setitimer(ITIMER_REAL, &moment, NULL);
        rc = call(c, argv[4], argv[5], &outcome);
    }
    puts(sherd_outcome_name(outcome));
    free(json);
    sherd_close(c);
    return rc == 0 ? 0 : 1;
}
