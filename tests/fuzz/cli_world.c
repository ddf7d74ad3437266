#include "tests/fuzz/cli_world.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <ftw.h>
#include <sherd/sherd.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tests/fuzz/fuzz.h"
#define WORLD_PROTOTYPES_ONLY
#include "tests/fuzz/world_names.h"

enum { STEP_MS = 1000, SLEEP_FACTOR = 1000 };

static const char conf_text[] = "cluster = \"c\" code = \"4+2\" keeper = \"tcp://h:7\"\n"
                                "node 0 { endpoint = \"tcp://h:1\" }\n"
                                "node 1 { endpoint = \"tcp://h:2\" zone = \"a\" }\n"
                                "node 2 { endpoint = \"tcp://h:3\" }\n"
                                "node 3 { endpoint = \"tcp://h:4\" }\n"
                                "node 4 { endpoint = \"tcp://h:5\" }\n"
                                "node 5 { endpoint = \"tcp://h:6\" }\n";

static struct sherd_bytes_reader script;
struct sherd_bytes cli_world_file;
static uint8_t bits;
uint64_t cli_world_ms;
static bool is_over; /* the script has ended */

void cli_world_begin(struct sherd_bytes from, struct sherd_bytes file)
{
    script = sherd_bytes_read(from);
    cli_world_file = file;
    bits = sherd_bytes_take_u8(&script);
    cli_world_ms = 1700000000000;
    is_over = false;
}

bool cli_world_has(enum cli_world_bits bit) { return (bits & bit) != 0; }

uint8_t cli_world_byte(void)
{
    if (sherd_bytes_left(&script) == 0) is_over = true;
    return sherd_bytes_take_u8(&script);
}

enum sherd_outcome cli_world_outcome(void)
{
    uint8_t byte = cli_world_byte();

    cli_world_ms += STEP_MS;
    return is_over ? SHERD_NO_QUORUM : (enum sherd_outcome)(byte % SHERD_OUTCOME_COUNT);
}

static int fail(int why)
{
    errno = why;
    return -1;
}

/* ---- Files. A descriptor is one of memory, or none. ---- */

static int memory_file(struct sherd_bytes text)
{
    int fd = memfd_create("world", MFD_CLOEXEC);

    SHERD_ASSERT(fd >= 0);
    if (text.size != 0) SHERD_ASSERT(write(fd, text.data, text.size) == (ssize_t)text.size);
    SHERD_ASSERT(lseek(fd, 0, SEEK_SET) == 0);
    return fd;
}

int world_open(const char *path, int flags, ...)
{
    (void)path;
    if ((flags & O_ACCMODE) != O_RDONLY) return fail(flags & O_CREAT ? EACCES : ENOENT);
    if (!cli_world_has(CLI_WORLD_CLUSTER)) return fail(ENOENT);
    return memory_file((struct sherd_bytes){conf_text, sizeof(conf_text) - 1});
}

FILE *world_fopen(const char *path, const char *mode)
{
    bool writes = mode[0] == 'w';

    SHERD_ASSERT(path != NULL && (writes || mode[0] == 'r'));
    if (!cli_world_has(writes ? CLI_WORLD_WRITABLE : CLI_WORLD_FILES)) {
        errno = writes ? EACCES : ENOENT;
        return NULL;
    }
    return fdopen(memory_file(writes ? (struct sherd_bytes){NULL, 0} : cli_world_file),
                  writes ? "w" : "r");
}

int world_access(const char *path, int mode)
{
    (void)path;
    return mode == F_OK && cli_world_has(CLI_WORLD_CLUSTER) ? 0 : fail(ENOENT);
}

int world_stat(const char *path, struct stat *out)
{
    (void)path;
    if (!cli_world_has(CLI_WORLD_FILES)) return fail(ENOENT);
    *out = (struct stat){.st_mode = S_IFREG | 0644, .st_size = (off_t)cli_world_file.size};
    return 0;
}

int world_mkstemp(char *path)
{
    SHERD_ASSERT(path != NULL);
    return cli_world_has(CLI_WORLD_WRITABLE) ? memory_file((struct sherd_bytes){NULL, 0})
                                             : fail(EACCES);
}

int world_mkdir(const char *path, mode_t mode)
{
    (void)path, (void)mode;
    return cli_world_has(CLI_WORLD_WRITABLE) ? 0 : fail(EACCES);
}

int world_remove(const char *path) { return path != NULL ? fail(ENOENT) : 0; }

int world_nftw(const char *path, __nftw_func_t each, int fds, int flags)
{
    (void)path, (void)each, (void)fds, (void)flags;
    return fail(ENOENT);
}

FTS *world_fts_open(char *const *paths, int options, int (*order)(const FTSENT **, const FTSENT **))
{
    (void)paths, (void)options, (void)order;
    errno = EACCES;
    return NULL;
}

DIR *world_opendir(const char *path)
{
    errno = path != NULL ? ENOENT : EFAULT;
    return NULL;
}

ssize_t world_readlink(const char *path, char *out, size_t size)
{
    (void)path, (void)out, (void)size;
    return fail(ENOENT);
}

char *world_realpath(const char *path, char *out)
{
    errno = path != NULL && out != NULL ? ENOENT : EINVAL;
    return NULL;
}

char *world_getcwd(char *out, size_t size)
{
    snprintf(out, size, "/here");
    return out;
}

/* ---- Environment, clock, processes, ports ---- */

char *world_getenv(const char *name)
{
    static char home[] = "/home/user";

    return strcmp(name, "HOME") == 0 && cli_world_has(CLI_WORLD_HOME) ? home : NULL;
}

int world_isatty(int fd) { return fd < 0; }

int world_clock_gettime(clockid_t clock, struct timespec *out)
{
    (void)clock;
    cli_world_ms++;
    *out = (struct timespec){(time_t)(cli_world_ms / 1000), (long)(cli_world_ms % 1000) * 1000000};
    return 0;
}

/* Sleeping is far longer than was asked for: the longest wait ends soon. */
int world_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    cli_world_ms +=
        ((uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000) * SLEEP_FACTOR;
    return 0;
}

/* No pid file can be opened: nobody is there to be started or signalled. */
int world_posix_spawnp(pid_t *pid, const char *name, const posix_spawn_file_actions_t *files,
                       const posix_spawnattr_t *attributes, char *const argv[],
                       char *const environment[])
{
    (void)pid, (void)name, (void)files, (void)attributes, (void)argv, (void)environment;
    abort();
}

int world_kill(pid_t pid, int number)
{
    (void)pid, (void)number;
    abort();
}

int world_pidfd_open(pid_t pid, unsigned flags)
{
    (void)pid, (void)flags;
    abort();
}

int world_socket(int domain, int type, int protocol)
{
    (void)domain, (void)type, (void)protocol;
    return memory_file((struct sherd_bytes){NULL, 0});
}

int world_setsockopt(int fd, int level, int name, const void *value, socklen_t size)
{
    (void)fd, (void)level, (void)name, (void)value, (void)size;
    return 0;
}

int world_bind(int fd, const struct sockaddr *address, socklen_t size)
{
    (void)fd, (void)address, (void)size;
    return cli_world_has(CLI_WORLD_PORTS) ? 0 : fail(EADDRINUSE);
}

int world_listen(int fd, int backlog)
{
    (void)fd, (void)backlog;
    return 0;
}

int world_getaddrinfo(const char *name, const struct addrinfo *hints, struct addrinfo **out)
{
    (void)name, (void)hints, (void)out;
    return EAI_NONAME;
}
