/* loopback.c - servers of others that run beside us for a while. */
#include "bench/loopback.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { BUFFER_BYTES = 1 << 18, SMALL_BUFFER_BYTES = 4096, ANSWER_S = 10 };

static struct sockaddr_in address_of(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

/* Returns errno as it was, negative. */
static int give_up(int fd)
{
    int rc = -errno;

    close(fd);
    return rc;
}

int bench_port_listen(uint16_t port)
{
    struct sockaddr_in at = address_of(port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;

    if (fd < 0) return -errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (bind(fd, (struct sockaddr *)&at, sizeof(at)) < 0 || listen(fd, SOMAXCONN) < 0)
        return give_up(fd);
    return fd;
}

int bench_port_connect(uint16_t port)
{
    struct sockaddr_in to = address_of(port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;

    if (fd < 0) return -errno;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    return connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0 ? give_up(fd) : fd;
}

int bench_port_choose(char out[BENCH_PORT_SIZE])
{
    struct sockaddr_in at = address_of(0);
    socklen_t size = sizeof(at);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int rc = fd;

    if (rc >= 0) rc = bind(fd, (struct sockaddr *)&at, size);
    if (rc >= 0) rc = getsockname(fd, (struct sockaddr *)&at, &size);
    if (rc < 0) rc = -errno;
    if (fd >= 0) close(fd);
    snprintf(out, BENCH_PORT_SIZE, "%u", ntohs(at.sin_port));
    return rc < 0 ? rc : 0;
}

void bench_end_with(pid_t parent, int signal)
{
    prctl(PR_SET_PDEATHSIG, signal);
    if (getppid() != parent) raise(signal);
}

bool bench_has_ended(pid_t child)
{
    siginfo_t ended = {0};

    waitid(P_PID, (id_t)child, &ended, WEXITED | WNOHANG | WNOWAIT);
    return ended.si_pid != 0;
}

/* Only what may follow a fork is called here. */
static _Noreturn void become(pid_t parent, const char *folder, const char *command)
{
    int null = open("/dev/null", O_RDWR);

    bench_end_with(parent, SIGKILL);
    dup2(null, STDIN_FILENO);
    dup2(null, STDOUT_FILENO);
    dup2(null, STDERR_FILENO);
    if (chdir(folder) < 0) _exit(1);
    execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    _exit(1);
}

int bench_loopback_start(const char *folder, const char *command, pid_t *out)
{
    pid_t self = getpid();

    *out = fork();
    if (*out == 0) become(self, folder, command);
    return *out < 0 ? -errno : 0;
}

uint64_t bench_resident(pid_t process)
{
    unsigned long long pages = 0;
    char path[64];
    FILE *in;

    snprintf(path, sizeof(path), "/proc/%d/statm", (int)process);
    in = fopen(path, "re");
    if (!in) return 0;
    if (fscanf(in, "%*u %llu", &pages) != 1) pages = 0;
    fclose(in);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

int bench_link_open(const char *port, size_t value_size, struct bench_link *out)
{
    /* What does not fit is sent past a buffer, but only after it has filled it. */
    size_t bytes = value_size < BUFFER_BYTES ? BUFFER_BYTES : SMALL_BUFFER_BYTES;
    const struct timeval patience = {.tv_sec = ANSWER_S};
    struct bench_link link = {0};
    int fd = bench_port_connect((uint16_t)atoi(port));

    if (fd < 0) return fd;
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    link.out = fdopen(dup(fd), "we");
    link.in = fdopen(fd, "re");
    if (!link.in) close(fd);
    link.buffers = malloc(2 * bytes);
    if (!link.in || !link.out || !link.buffers) {
        bench_link_close(&link);
        return -ENOMEM;
    }
    /* Without a buffer of ours, glibc ignores the size. */
    setvbuf(link.in, link.buffers, _IOFBF, bytes);
    setvbuf(link.out, link.buffers + bytes, _IOFBF, bytes);
    *out = link;
    return 0;
}

void bench_link_close(struct bench_link *link)
{
    if (link->in) fclose(link->in);
    if (link->out) fclose(link->out);
    free(link->buffers);
    *link = (struct bench_link){0};
}

/* The shell ends with its input. In a session of its own it outlives what ends our whole group. */
FILE *bench_clean_up_later(const char *command)
{
    FILE *shell = popen("exec setsid sh", "we");

    if (!shell) return NULL;
    fprintf(shell, "clean_up() { %s; }; trap clean_up EXIT\n", command);
    fflush(shell);
    return shell;
}
