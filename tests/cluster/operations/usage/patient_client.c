/* patient_client CONF: runs one TOUCH, prints its outcome, and then idles in an event loop until
 * its standard input ends. It exits without closing the client, so only the loop can report. */
#include <poll.h>
#include <sherd/sherd.h>
#include <stdio.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    const struct sherd_options options = {.conf = argv[argc - 1], .timeout_ms = 100};
    struct sherd_op op = {
        .kind = SHERD_OP_TOUCH, .key = {"key", 3}
    };
    struct sherd_client *client = NULL;

    if (sherd_open(&options, &client, NULL, 0) < 0 || sherd_run(client, &op) < 0) return 1;
    puts(sherd_outcome_name(op.outcome));
    fflush(stdout);

    struct pollfd fds[] = {
        {STDIN_FILENO,     POLLIN, 0},
        {sherd_fd(client), POLLIN, 0}
    };

    while (poll(fds, 2, sherd_next_timeout_ms(client)) >= 0 && fds[0].revents == 0)
        if (sherd_poll(client, 0) < 0) return 1;
    _exit(0);
}
