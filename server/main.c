/* main.c - sherd-server: options, signals and exit codes. The node itself is in lifecycle.c. */
#include <errno.h>
#include <signal.h>
#include <stdatomic.h>

#include "client/base/conf.h"
#include "client/base/standard.h"
#include "server/accept.h"
#include "server/files.h"
#include "server/lifecycle.h"
#include "server/options.h"
#include "server/security.h"
#include "server/settings/reload.h"

static atomic_bool stop; /* lock-free: a signal handler may set it */

static void on_signal(int signal_number)
{
    (void)signal_number;
    stop = true;
}

static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal};

    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    signal(SIGHUP, SIG_IGN); /* until server/settings/reload.h catches it */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* a file that may not grow is a fault of the store like others */
}

/* `credential` is NULL in a cluster without keys. Returns the exit code. */
static int join_and_serve(struct sherd_server_options *o, const struct sherd_credential *credential)
{
    static struct sherd_lifecycle node = {.version = SHERD_VERSION, .stop = &stop};
    int rc = o->join.seeds ? sherd_join(&o->join, &o->conf, credential, &stop) : 0;

    if (rc == 0) rc = sherd_reload_start(&o->arguments, &o->conf);
    if (rc < 0) return rc == -ECANCELED ? 0 : SHERD_EXIT_ENVIRONMENT;
    node.conf = &o->conf;
    node.init = o->init;
    node.access.credential = credential;
    sherd_accept_init(node.conf, &node.access);
    rc = sherd_lifecycle_run(&node);
    sherd_reload_stop();
    return rc < 0 ? SHERD_EXIT_ENVIRONMENT : 0;
}

int main(int argc, char **argv)
{
    static struct sherd_server_options options;
    struct sherd_credential credential;
    char error[2 * SHERD_CONF_PATH_BYTES_MAX];
    int rc;

    sherd_hold_standard();
    sherd_server_options_parse(&options, SHERD_VERSION, argc, argv);
    rc = sherd_security_check(&options.conf, !options.is_check_only, &credential, error,
                              sizeof(error));
    if (rc == -ENXIO || rc == -ENOMEM || rc == -EMFILE)
        sherd_daemon_fail(SHERD_EXIT_ENVIRONMENT, "%s", error);
    if (rc < 0) sherd_daemon_fail(SHERD_EXIT_USAGE, "%s", error);
    if (options.is_check_only) {
        sherd_files_warn_of_missing(&options.conf);
        rc = sherd_files_check(&options.conf) ? 0 : SHERD_EXIT_USAGE;
    } else {
        catch_signals();
        rc = join_and_serve(&options, credential.is_node ? &credential : NULL);
    }
    sherd_credential_fini(&credential);
    sherd_conf_fini(&options.conf);
    return rc;
}
