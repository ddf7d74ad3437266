#include "bench/baseline/echo.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/loopback.h"
#include "bench/program.h"

/* Frames from here on are sent without copying, as the client does with large shards. */
enum { BORROW_FROM = 16 << 10 };

/* ---- Messages ---- */

size_t bench_echo_size(const struct bench_options *o, size_t record)
{
    return MAX(record * (size_t)o->batch, sizeof(struct bench_echo_head));
}

static size_t largest_size(const struct bench_options *o)
{
    return bench_echo_size(o, MAX(o->record, o->answer));
}

/* Written to: pages that never were are all the same one, which is always in the cache. */
void *bench_echo_new_bytes(const struct bench_options *o)
{
    void *bytes = malloc(largest_size(o));

    return bytes == NULL ? NULL : memset(bytes, 1, largest_size(o));
}

void bench_echo_unlimit(void *socket)
{
    int none = 0;

    zmq_setsockopt(socket, ZMQ_SNDHWM, &none, sizeof(none));
    zmq_setsockopt(socket, ZMQ_RCVHWM, &none, sizeof(none));
    zmq_setsockopt(socket, ZMQ_LINGER, &none, sizeof(none));
}

static void do_not_free(void *data, void *hint)
{
    (void)data;
    (void)hint;
}

int bench_echo_send(void *socket, const struct bench_echo_head *head, void *bytes, size_t size)
{
    zmq_msg_t frame;

    if (size < BORROW_FROM) {
        zmq_msg_init_size(&frame, size);
        memcpy(zmq_msg_data(&frame), bytes, size);
        memcpy(zmq_msg_data(&frame), head, sizeof(*head));
        return zmq_msg_send(&frame, socket, 0) < 0 ? -errno : 0;
    }
    if (zmq_send(socket, head, sizeof(*head), ZMQ_SNDMORE) < 0) return -errno;
    zmq_msg_init_data(&frame, bytes, size, do_not_free, NULL);
    return zmq_msg_send(&frame, socket, 0) < 0 ? -errno : 0;
}

int bench_echo_receive(void *socket, struct bench_echo_head *head, zmq_msg_t *last, int flags)
{
    if (zmq_msg_recv(last, socket, flags) < 0) return -errno;
    if (zmq_msg_size(last) < sizeof(*head)) return -EBADMSG;
    memcpy(head, zmq_msg_data(last), sizeof(*head));
    while (zmq_msg_more(last))
        if (zmq_msg_recv(last, socket, 0) < 0) return -errno;
    return 0;
}

/* ---- A server ---- */

/* Echo servers know their process id, as ours do (server/getpid.c). No other process of this
 * program does: it stands for a client, and forks. */
static pid_t server_pid;

__attribute__((visibility("default"))) pid_t getpid(void)
{
    return server_pid != 0 ? server_pid : (pid_t)syscall(SYS_getpid);
}

struct server {
    const struct bench_options *options;
    void *context, *socket;
    void *bytes; /* what is sent */
};

static int open_server(struct server *s)
{
    const struct bench_options *o = s->options;
    char endpoint[BENCH_ECHO_ENDPOINT_SIZE] = "";
    size_t size = sizeof(endpoint);

    s->bytes = bench_echo_new_bytes(o);
    if (s->bytes == NULL) return -ENOMEM;
    s->context = zmq_ctx_new();
    s->socket = zmq_socket(s->context, ZMQ_ROUTER);
    if (s->socket == NULL) return -errno;
    bench_echo_unlimit(s->socket);
    if (zmq_bind(s->socket, "tcp://127.0.0.1:*") < 0) return -errno;
    zmq_getsockopt(s->socket, ZMQ_LAST_ENDPOINT, endpoint, &size);
    return puts(endpoint) < 0 || fflush(stdout) != 0 ? -errno : 0;
}

/* Its bytes are let go before the answer is made. */
static int take_request(struct server *s, struct bench_echo_head *head)
{
    zmq_msg_t frame;
    int rc;

    zmq_msg_init(&frame);
    rc = bench_echo_receive(s->socket, head, &frame, 0);
    zmq_msg_close(&frame);
    return rc;
}

static int answer(struct server *s, zmq_msg_t *identity)
{
    const struct bench_options *o = s->options;
    struct bench_echo_head head = {0};
    int rc = zmq_msg_recv(identity, s->socket, 0) < 0 ? -errno : take_request(s, &head);

    if (rc < 0) return rc;
    if (head.answer_size < sizeof(head) || head.answer_size > largest_size(o)) return -EBADMSG;
    if (zmq_msg_send(identity, s->socket, ZMQ_SNDMORE) < 0) return -errno;
    return bench_echo_send(s->socket, &head, s->bytes, head.answer_size);
}

int bench_echo_serve(const struct bench_options *o)
{
    struct server s = {.options = o};
    int rc;

    server_pid = getpid();
    prctl(PR_SET_NAME, "sherd-bench");  /* for ps and perf, instead of "exe" */
    bench_end_with(getppid(), SIGKILL); /* also while it is stopped */
    rc = open_server(&s);
    while (rc == 0) {
        zmq_msg_t identity;

        zmq_msg_init(&identity);
        rc = answer(&s, &identity);
        zmq_msg_close(&identity);
    }
    if (s.socket != NULL) zmq_close(s.socket);
    if (s.context != NULL) zmq_ctx_term(s.context);
    free(s.bytes);
    return bench_fail(BENCH_ENVIRONMENT, "echo server: %s", zmq_strerror(-rc));
}

/* ---- Its start ---- */

/* The command line of `o`, with --echo. NULL: no memory. */
static const char **new_words(const struct bench_options *o)
{
    const char **words = calloc((size_t)o->argc + 3, sizeof(*words));

    if (words == NULL) return NULL;
    words[0] = "sherd-bench";
    words[1] = o->argv[0];
    words[2] = "--echo";
    for (int i = 1; i < o->argc; i++)
        words[i + 2] = o->argv[i];
    return words;
}

/* The line comes in one piece. False: the server has ended without it. */
static bool read_endpoint(int fd, char endpoint[BENCH_ECHO_ENDPOINT_SIZE])
{
    ssize_t size = read(fd, endpoint, BENCH_ECHO_ENDPOINT_SIZE);

    if (size <= 0 || endpoint[size - 1] != '\n') return false;
    endpoint[size - 1] = '\0';
    return true;
}

static int start(const char *const words[], pid_t *pid, char endpoint[BENCH_ECHO_ENDPOINT_SIZE])
{
    pid_t child;
    int ends[2], rc;

    if (pipe2(ends, O_CLOEXEC) < 0) return -errno;
    child = bench_program_start("/proc/self/exe", words, ends[1], STDERR_FILENO);
    rc = child < 0 ? -errno : 0;
    close(ends[1]);
    if (rc == 0 && !read_endpoint(ends[0], endpoint)) {
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
        rc = -ECHILD;
    }
    close(ends[0]);
    if (rc == 0) *pid = child;
    return rc;
}

int bench_echo_start(const struct bench_options *o, pid_t *pid,
                     char endpoint[BENCH_ECHO_ENDPOINT_SIZE])
{
    const char **words = new_words(o);
    int rc = words == NULL ? -ENOMEM : start(words, pid, endpoint);

    free(words);
    return rc;
}
