#include "client/cli/data/txn_file.h"

#include <bsd/string.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* At the beginning of the file. It is read again by the same program, on the same machine. */
struct head {
    char magic[8];
    char ns[SHERD_NS_NAME_SIZE];
    char conf[CLI_PATH_SIZE];
    int32_t unfinished; /* commands that have opened the file and not added their step */
    uint32_t idle_limit_ms;
};

/* What stands before the key and the value of a step. */
struct step_head {
    uint64_t ttl_ms;
    struct sherd_version version;
    uint32_t verb, key_size, value_size;
};

[[gnu::nonstring]] static const char magic[8] = "sherdtx3";

/* Zeroed first, for memcmp. */
static int fill_head(const struct cli *cli, struct head *head)
{
    struct cli_place place;
    char real[PATH_MAX]; /* a relative name is another cluster's in another folder */
    int code = cli_place_find(cli, &place);

    if (code != 0) return code;
    memset(head, 0, sizeof(*head));
    memcpy(head->magic, magic, sizeof(magic));
    strlcpy(head->ns, cli->options.ns ? cli->options.ns : "default", sizeof(head->ns));
    head->idle_limit_ms = (uint32_t)cli->options.timeout_ms;
    strlcpy(head->conf, realpath(place.conf, real) ? real : place.conf, sizeof(head->conf));
    return 0;
}

int cli_txn_file_make(const struct cli *cli, char path[CLI_PATH_SIZE])
{
    const char *folder = getenv("TMPDIR");
    bool is_written = false;
    struct head head;
    int code = fill_head(cli, &head), fd = -1;

    if (code != 0) return code;
    snprintf(path, CLI_PATH_SIZE, "%.1000s/sherd-txn-XXXXXX", folder && *folder ? folder : "/tmp");
    fd = mkstemp(path);
    if (fd >= 0) is_written = write(fd, &head, sizeof(head)) == (ssize_t)sizeof(head);
    if (fd >= 0 && close(fd) == 0 && is_written) return 0;
    code = cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(errno));
    if (fd >= 0) unlink(path);
    return code;
}

static bool read_head(FILE *file, struct head *out)
{
    return fread(out, sizeof(*out), 1, file) == 1 && memcmp(out->magic, magic, sizeof(magic)) == 0;
}

/* Whether it is a transaction of this cluster and this namespace; if not, that is reported. */
static bool is_ours(const struct cli *cli, FILE *file, const char *path, uint32_t *idle_limit_ms)
{
    struct head head, ours;
    bool is_one = read_head(file, &head);

    if (fill_head(cli, &ours) != 0) return false;
    if (is_one) *idle_limit_ms = head.idle_limit_ms;
    if (!is_one)
        cli_fail(cli, CLI_USAGE, "'%.200s' is no transaction: 'sherd txn begin' begins one", path);
    else if (memcmp(&head, &ours, offsetof(struct head, unfinished)) != 0)
        cli_fail(cli, CLI_USAGE, "this transaction was begun in namespace '%.31s' of %.200s",
                 head.ns, head.conf);
    else
        return true;
    return false;
}

/* Adds `change` to the count of unfinished commands. Returns the new count, or -1 with errno set.
 * The count has a short lock of its own, because a command may be killed while it waits for the
 * lock of the whole file. */
static int32_t count_unfinished(FILE *file, int32_t change)
{
    const off_t offset = offsetof(struct head, unfinished);
    struct flock lock = {
        .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = offset, .l_len = sizeof(int32_t)};
    int fd = fileno(file);
    int32_t count = 0;

    if (fcntl(fd, F_OFD_SETLKW, &lock) != 0) return -1;
    if (pread(fd, &count, sizeof(count), offset) != sizeof(count) ||
        __builtin_add_overflow(count, change, &count) ||
        pwrite(fd, &count, sizeof(count), offset) != sizeof(count))
        count = -1;
    lock.l_type = F_UNLCK;
    fcntl(fd, F_OFD_SETLK, &lock);
    return count;
}

static int fail_write(const struct cli *cli)
{
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot write the transaction: %s", strerror(errno));
}

static int fail_over(const struct cli *cli, const char *path)
{
    return cli_fail(cli, CLI_USAGE,
                    "no transaction '%.200s', or it is over: see 'sherd txn --help'", path);
}

/* Each command writes to the file as it begins and as it ends. */
static uint64_t idle_ms(FILE *file)
{
    struct stat status;
    struct timespec now;

    if (fstat(fileno(file), &status) != 0 || clock_gettime(CLOCK_REALTIME, &now) != 0) return 0;

    int64_t ms = (now.tv_sec - status.st_mtim.tv_sec) * INT64_C(1000) +
                 (now.tv_nsec - status.st_mtim.tv_nsec) / 1000000;
    return ms > 0 ? (uint64_t)ms : 0;
}

static int enter(const struct cli *cli, FILE *file, const char *path,
                 struct cli_txn_idleness *idleness)
{
    if (!is_ours(cli, file, path, &idleness->limit_ms)) return CLI_USAGE;
    idleness->spent_ms = idle_ms(file);
    if (count_unfinished(file, 1) < 0) return fail_write(cli);
    /* Whoever had it locked may have ended it. */
    if (flock(fileno(file), LOCK_EX) != 0 || access(path, F_OK) != 0) return fail_over(cli, path);
    return fflush(file) == 0 ? 0 : fail_write(cli); /* drops what was read ahead without the lock */
}

int cli_txn_file_open(const struct cli *cli, const char *path, FILE **out,
                      struct cli_txn_idleness *idleness)
{
    FILE *file = fopen(path, "r+e");
    int code;

    if (file == NULL) return fail_over(cli, path);
    code = enter(cli, file, path, idleness);
    if (code == 0)
        *out = file;
    else
        fclose(file);
    return code;
}

bool cli_txn_file_has_unfinished_step(FILE *file) { return count_unfinished(file, 0) != 1; }

bool cli_txn_file_is_one(const char *path)
{
    struct stat status;
    struct head head;
    FILE *file = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    bool is_one = file != NULL && read_head(file, &head);

    if (file != NULL) fclose(file);
    return is_one;
}

void cli_txn_file_unlock(FILE *file) { flock(fileno(file), LOCK_UN); }

int cli_txn_file_add(const struct cli *cli, FILE *file, const struct cli_txn_step *step)
{
    const struct step_head head = {.ttl_ms = step->ttl_ms,
                                   .version = step->version,
                                   .verb = (uint32_t)step->verb,
                                   .key_size = (uint32_t)step->key.size,
                                   .value_size = (uint32_t)step->value.size};
    bool is_written = fseek(file, 0, SEEK_END) == 0 && fwrite(&head, sizeof(head), 1, file) == 1 &&
                      fwrite(step->key.data, 1, step->key.size, file) == step->key.size;

    if (is_written && step->value.size > 0)
        is_written = fwrite(step->value.data, 1, step->value.size, file) == step->value.size;
    if (is_written && fflush(file) == 0 && count_unfinished(file, -1) >= 0) return 0;
    return fail_write(cli);
}

/* 1: *step is the next one, its bytes in `room`; 0: the end; -1: the file is damaged. */
static int next(FILE *file, uint8_t *room, struct cli_txn_step *step)
{
    struct step_head head;
    size_t size = fread(&head, 1, sizeof(head), file);

    if (size == 0) return 0;
    if (size != sizeof(head) || head.verb > CLI_TXN_USE || head.key_size > SHERD_KEY_MAX ||
        head.value_size > SHERD_VALUE_MAX)
        return -1;
    size = head.key_size + (size_t)head.value_size;
    if (fread(room, 1, size, file) != size) return -1;
    *step = (struct cli_txn_step){
        .verb = (enum cli_txn_verb)head.verb,
        .key = {room,                 head.key_size  },
        .value = {room + head.key_size, head.value_size},
        .version = head.version,
        .ttl_ms = head.ttl_ms,
    };
    return 1;
}

int cli_txn_file_each(const struct cli *cli, FILE *file,
                      int (*each)(void *context, const struct cli_txn_step *step), void *context)
{
    uint8_t *room = malloc(SHERD_KEY_MAX + SHERD_VALUE_MAX);
    struct cli_txn_step step;
    int rc = 0, code = 0;

    if (room == NULL) return cli_fail_errno(cli, -ENOMEM);
    if (fseek(file, sizeof(struct head), SEEK_SET) != 0) rc = -1;
    while (code == 0 && rc >= 0 && (rc = next(file, room, &step)) == 1)
        code = each(context, &step);
    free(room);
    return rc < 0 ? cli_fail(cli, CLI_ENVIRONMENT, "the transaction's file is damaged") : code;
}
