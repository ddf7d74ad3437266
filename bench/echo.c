#include "bench/echo.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/chores.h"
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

bool bench_echo_needs_work(const struct bench_options *o, size_t size)
{
    return o->work && size == o->record * o->batch;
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
    void *bytes;                 /* what is sent */
    struct bench_chores *chores; /* NULL without --work */
};

static int open_server(struct server *s)
{
    const struct bench_options *o = s->options;
    char endpoint[BENCH_ECHO_ENDPOINT_SIZE] = "";
    size_t size = sizeof(endpoint);

    s->bytes = bench_echo_new_bytes(o);
    s->chores = o->work ? bench_chores_new(o, o->records) : NULL;
    if (s->bytes == NULL || (o->work && !s->chores)) return -ENOMEM;
    s->context = zmq_ctx_new();
    s->socket = zmq_socket(s->context, ZMQ_ROUTER);
    if (s->socket == NULL) return -errno;
    bench_echo_unlimit(s->socket);
    if (zmq_bind(s->socket, "tcp://127.0.0.1:*") < 0) return -errno;
    zmq_getsockopt(s->socket, ZMQ_LAST_ENDPOINT, endpoint, &size);
    return puts(endpoint) < 0 || fflush(stdout) != 0 ? -errno : 0;
}

static int answer(struct server *s, zmq_msg_t *identity, zmq_msg_t *frame)
{
    const struct bench_options *o = s->options;
    struct bench_echo_head head = {0};
    void *bytes = s->bytes;
    int rc = zmq_msg_recv(identity, s->socket, 0) < 0 ? -errno : 0;

    if (rc == 0) rc = bench_echo_receive(s->socket, &head, frame, 0);
    if (rc < 0) return rc;
    if (head.answer_size < sizeof(head) || head.answer_size > largest_size(o)) return -EBADMSG;
    if (bench_echo_needs_work(o, zmq_msg_size(frame))) bench_chores_keep(s->chores, frame);
    if (bench_echo_needs_work(o, head.answer_size)) bytes = bench_chores_fetch(s->chores);
    if (zmq_msg_send(identity, s->socket, ZMQ_SNDMORE) < 0) return -errno;
    return bench_echo_send(s->socket, &head, bytes, head.answer_size);
}

int bench_echo_serve(const struct bench_options *o)
{
    struct server s = {.options = o};
    int rc;

    server_pid = getpid();
    rc = open_server(&s);
    while (rc == 0) {
        zmq_msg_t identity, frame;

        zmq_msg_init(&identity);
        zmq_msg_init(&frame);
        rc = answer(&s, &identity, &frame);
        zmq_msg_close(&identity);
        zmq_msg_close(&frame);
    }
    if (s.socket != NULL) zmq_close(s.socket);
    if (s.context != NULL) zmq_ctx_term(s.context);
    bench_chores_free(s.chores);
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

static int start(const char *const words[], pid_t *pid, char endpoint[BENCH_ECHO_ENDPOINT_SIZE])
{
    char self[BENCH_PATH_SIZE];
    ssize_t size = 0;
    int ends[2], rc;

    bench_program_find(words[0], self);
    if (pipe2(ends, O_CLOEXEC) < 0) return -errno;
    *pid = bench_program_start(self, words, ends[1], STDERR_FILENO);
    rc = *pid < 0 ? -errno : 0;
    close(ends[1]);
    if (rc == 0) size = read(ends[0], endpoint, BENCH_ECHO_ENDPOINT_SIZE); /* one line, at once */
    close(ends[0]);
    if (size > 0) {
        endpoint[size - 1] = '\0';
    } else if (rc == 0) {
        kill(*pid, SIGKILL);
        waitpid(*pid, NULL, 0);
        rc = -ECHILD;
    }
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
