#include "client/cli/local/local.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

enum { LOCK_FD = 3, POLL_MS = 10, PLACES = 3, NAME_SIZE = 16, START_MS_MAX = 30000 };
enum { CLI_LOG_LINE_SIZE = 2048 }; /* longer than any that a server writes */

static bool is_suspended(pid_t pid)
{
    char path[64], text[256] = "";
    const char *after;
    FILE *file;

    snprintf(path, sizeof(path), "/proc/%ld/stat", (long)pid);
    file = fopen(path, "re");
    if (file == NULL) return false;
    if (fgets(text, sizeof(text), file) == NULL) text[0] = '\0';
    fclose(file);
    after = strrchr(text, ')'); /* the name before it may contain anything */
    return after != NULL && after[1] == ' ' && after[2] == 'T';
}

const char *cli_local_state_of(pid_t pid)
{
    if (pid == 0) return "stopped";
    return is_suspended(pid) ? "suspended" : "running";
}

static const char *name_of(unsigned node, char out[NAME_SIZE])
{
    if (node == CLI_GATEWAY_PROCESS) return "the gateway";
    if (node >= CLI_MEMBER_PROCESS)
        snprintf(out, NAME_SIZE, "etcd-%u", node - CLI_MEMBER_PROCESS);
    else
        snprintf(out, NAME_SIZE, "node %u", node);
    return out;
}

/* ---- Starting ---- */

struct program {
    const char *name;
    const char *variable;       /* of the environment, which may name another file */
    const char *places[PLACES]; /* relative to this program: beside it, and in the build tree */
    const char *advice;         /* for when it cannot be started */
};

static const struct program server_program = {
    "sherd-server", "SHERD_SERVER", {"", "../server/", "../../server/"},
      ""
};
static const struct program gateway_program = {
    "sherd-gateway", "SHERD_GATEWAY", {"", "../gateway/"},
      ""
};
static const struct program etcd_program = {
    "etcd", "SHERD_ETCD", {NULL}, "install etcd 3.4 or later (Debian: etcd-server), or "};

/* Returns the program's bare name, which is looked up in PATH, if it is found nowhere else. */
static const char *find_program(const struct program *program, char out[CLI_PATH_SIZE])
{
    const char *named = getenv(program->variable);
    char self[CLI_PATH_SIZE];
    ssize_t size = readlink("/proc/self/exe", self, sizeof(self) - 1);
    char *slash;

    if (named != NULL && named[0] != '\0') return named;
    self[size > 0 ? size : 0] = '\0';
    slash = strrchr(self, '/');
    if (slash == NULL) return program->name;
    slash[1] = '\0';
    for (size_t i = 0; i < PLACES && program->places[i] != NULL; i++) {
        snprintf(out, CLI_PATH_SIZE, "%.900s%s%s", self, program->places[i], program->name);
        if (access(out, X_OK) == 0) return out;
    }
    return program->name;
}

/* Opens and locks the pid file. A descriptor, or a negative errno (-EBUSY: the node is running). */
static int lock_pid_file(const char *dir, unsigned node)
{
    struct flock lock = cli_probe_pid_lock();
    char path[CLI_PATH_SIZE];
    int fd;

    cli_place_file(dir, node, "pid", path);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0) return -errno;
    if (fcntl(fd, F_OFD_SETLK, &lock) != 0 || ftruncate(fd, 0) != 0) {
        int rc = errno == EAGAIN || errno == EACCES ? -EBUSY : -errno;
        close(fd);
        return rc;
    }
    return fd;
}

/* In a session of its own, with nothing of ours open but the lock and the log. */
static int spawn_server(const char *server, char **argv, const char *working_dir, int lock_fd,
                        int log_fd, pid_t *pid)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    int rc;

    sigemptyset(&none);
    sigfillset(&all);
    posix_spawn_file_actions_init(&files);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes,
                             POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&files, log_fd, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, log_fd, STDERR_FILENO);
    posix_spawn_file_actions_adddup2(&files, lock_fd, LOCK_FD);
    posix_spawn_file_actions_addclosefrom_np(&files, LOCK_FD + 1);
    if (working_dir != NULL) posix_spawn_file_actions_addchdir_np(&files, working_dir);
    rc = posix_spawnp(pid, server, &files, &attributes, argv, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return -rc;
}

static int spawn_locked(const char *dir, unsigned node, char **argv, int lock_fd,
                        const char *server)
{
    char log_path[CLI_PATH_SIZE], text[16];
    pid_t pid = 0;
    int log_fd, rc, size;

    cli_place_file(dir, node, "log", log_path);
    log_fd = open(log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (log_fd < 0) return -errno;
    /* A member's file has relative paths, so that a copy of the folder uses its own data. */
    rc = spawn_server(server, argv, node >= CLI_MEMBER_PROCESS ? dir : NULL, lock_fd, log_fd, &pid);
    close(log_fd);
    if (rc != 0) return rc;
    size = snprintf(text, sizeof(text), "%ld\n", (long)pid);
    if (pwrite(lock_fd, text, (size_t)size, 0) == size) return 0;
    rc = errno != 0 ? -errno : -EIO; /* a server that nobody could stop again must not stay */
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    return rc;
}

static int spawn(const struct cli *cli, const char *dir, unsigned node,
                 const struct program *program, char **argv)
{
    char path[CLI_PATH_SIZE], name[NAME_SIZE];
    const char *file = find_program(program, path);
    int fd, rc;

    /* Variables such as SHERD_STATE_DIR in the user's shell are not meant for this cluster. */
    if (setenv("SHERD_IGNORE_ENVIRONMENT", "1", 1) != 0)
        return cli_fail(cli, CLI_ENVIRONMENT, "no memory left");
    fd = lock_pid_file(dir, node);
    if (fd == -EBUSY)
        return cli_fail(cli, CLI_ENVIRONMENT, "%s is running already", name_of(node, name));
    if (fd < 0) return cli_fail(cli, CLI_ENVIRONMENT, "cannot write in %s: %s", dir, strerror(-fd));
    rc = spawn_locked(dir, node, argv, fd, file);
    close(fd);
    if (rc == 0) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot start %s: %s; %s%s names another", file,
                    strerror(-rc), program->advice, program->variable);
}

int cli_local_spawn(const struct cli *cli, const char *dir, unsigned node,
                    enum cli_without_map without_map, struct cli_local_join *join)
{
    char conf_path[CLI_PATH_SIZE];
    char name[] = "sherd-server", config[] = "--config", init_word[] = "--init";
    char lost[] = "--store-lost"; /* there is one place for it: if it is not there, it is gone */
    char keeper_lost[] = "--keeper-lost"; /* likewise */
    char *for_keeper[] = {
        [CLI_WAIT_FOR_MAP] = NULL, [CLI_MAKE_MAP] = init_word, [CLI_RECOVER_MAP] = keeper_lost};
    char join_word[] = "--join", endpoint_word[] = "--endpoint";
    char *argv[10] = {name, config, conf_path, lost, for_keeper[without_map]};
    char **next = &argv[without_map == CLI_WAIT_FOR_MAP ? 4 : 5];

    if (join != NULL) {
        *next++ = join_word;
        *next++ = join->seeds;
        *next++ = endpoint_word;
        *next = join->endpoint;
    }
    cli_place_file(dir, node, "conf", conf_path);
    return spawn(cli, dir, node, &server_program, argv);
}

int cli_local_spawn_gateway(const struct cli *cli, const char *dir, char **argv)
{
    return spawn(cli, dir, CLI_GATEWAY_PROCESS, &gateway_program, argv);
}

int cli_local_spawn_member(const struct cli *cli, const char *dir, unsigned member)
{
    char name[] = "etcd", config[] = "--config-file", path[CLI_PATH_SIZE];
    char *argv[] = {name, config, path, NULL};

    cli_place_file(dir, CLI_MEMBER_PROCESS + member, "yaml", path);
    return spawn(cli, dir, CLI_MEMBER_PROCESS + member, &etcd_program, argv);
}

struct cli_local_greeting cli_local_expect(const char *dir, unsigned process, const char *text)
{
    char log[CLI_PATH_SIZE];
    struct stat status;

    cli_place_file(dir, process, "log", log);
    return (struct cli_local_greeting){dir, text, process,
                                       stat(log, &status) == 0 ? status.st_size : 0};
}

static bool has_greeted(const char *log, const struct cli_local_greeting *greeting)
{
    char line[CLI_LOG_LINE_SIZE];
    FILE *file = fopen(log, "re");
    bool is_found = false;

    if (file == NULL) return false;
    if (fseeko(file, greeting->from, SEEK_SET) == 0)
        while (!is_found && fgets(line, sizeof(line), file) != NULL)
            is_found = strstr(line, greeting->text) != NULL;
    (void)fclose(file);
    return is_found;
}

int cli_local_await(const struct cli *cli, const struct cli_local_greeting *greeting,
                    const volatile sig_atomic_t *is_interrupted)
{
    uint64_t limit_ms = cli->options.timeout_ms > 0 ? cli->options.timeout_ms : START_MS_MAX;
    uint64_t deadline_ms = cli_now_ms() + limit_ms;
    char log[CLI_PATH_SIZE], name[NAME_SIZE];

    cli_place_file(greeting->dir, greeting->process, "log", log);
    while (!has_greeted(log, greeting)) {
        if (is_interrupted != NULL && *is_interrupted)
            return cli_fail(cli, CLI_ENVIRONMENT, "interrupted");
        if (cli_probe_pid(greeting->dir, greeting->process) == 0)
            return cli_local_report_end(cli, greeting->dir, greeting->process);
        if (cli_now_ms() > deadline_ms)
            return cli_fail(cli, CLI_ENVIRONMENT, "%s is not ready after %.1f s; see %s",
                            name_of(greeting->process, name), (double)limit_ms / 1000, log);
        cli_sleep_ms(POLL_MS);
    }
    return 0;
}

/* ---- Stopping ---- */

/* The number may be of another PID namespace, where the folder is shared with a container. */
static bool has_pid_file_open(pid_t pid, const char *dir, unsigned node)
{
    char path[CLI_PATH_SIZE];
    struct stat its, ours;

    snprintf(path, sizeof(path), "/proc/%ld/fd/%d", (long)pid, LOCK_FD);
    if (stat(path, &its) != 0) return errno == EACCES; /* cannot be told */
    cli_place_file(dir, node, "pid", path);
    return stat(path, &ours) == 0 && its.st_dev == ours.st_dev && its.st_ino == ours.st_ino;
}

void cli_local_signal(const char *dir, unsigned node, int number)
{
    pid_t pid = cli_probe_pid(dir, node);
    int process = pid > 0 ? pidfd_open(pid, 0) : -1;

    if (process < 0) return;
    /* Asked again: now the number cannot pass to another process any more. */
    if (cli_probe_pid(dir, node) == pid && has_pid_file_open(pid, dir, node))
        pidfd_send_signal(process, number, NULL, 0);
    close(process);
}

bool cli_local_wait_one_gone(const char *dir, unsigned node, unsigned timeout_ms)
{
    uint64_t deadline_ms = cli_now_ms() + timeout_ms;

    while (cli_probe_pid(dir, node) != 0) {
        if (cli_now_ms() >= deadline_ms) return false;
        cli_sleep_ms(POLL_MS);
    }
    return true;
}

/* ---- Files ---- */

static void read_last_line(const char *path, char out[CLI_LOG_LINE_SIZE])
{
    char line[CLI_LOG_LINE_SIZE];
    FILE *file = fopen(path, "re");

    if (file == NULL) return;
    while (fgets(line, sizeof(line), file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != '\0') memcpy(out, line, sizeof(line));
    }
    fclose(file);
}

int cli_local_report_end(const struct cli *cli, const char *dir, unsigned node)
{
    char path[CLI_PATH_SIZE], name[NAME_SIZE], line[CLI_LOG_LINE_SIZE] = "it said nothing";

    cli_place_file(dir, node, "log", path);
    read_last_line(path, line);
    return cli_fail(cli, CLI_ENVIRONMENT, "%s ended at once: %s (%s)", name_of(node, name), line,
                    path);
}

int cli_local_make_folder(const char *path)
{
    char part[CLI_PATH_SIZE];

    snprintf(part, sizeof(part), "%s", path);
    for (char *c = part + 1; *c != '\0'; c++) {
        if (*c != '/') continue;
        *c = '\0';
        if (mkdir(part, 0755) != 0 && errno != EEXIST) return -errno;
        *c = '/';
    }
    return mkdir(part, 0755) != 0 && errno != EEXIST ? -errno : 0;
}

int cli_local_lock_folder(const char *path)
{
    int rc = cli_local_make_folder(path), fd;

    if (rc < 0) return rc;
    fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return -errno;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0) return fd;
    rc = -errno;
    close(fd);
    return rc;
}

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *where)
{
    (void)status;
    (void)type;
    (void)where;
    remove(path);
    return 0;
}

void cli_local_remove(const char *path) { nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS); }
