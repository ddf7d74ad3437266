#include "client/cli/data/large.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/bar.h"
#include "client/cli/data/spool.h"

enum { PART_BYTES = 256 << 10, MIB_SHIFT = 20, QUIET_MS = 10000 };

int cli_range(const struct cli *cli, struct cli_range *out)
{
    const char *text = cli->options.range;
    unsigned long long first = 0, last = UINT64_MAX;
    int end = 0, ends = 0;

    *out = (struct cli_range){0, UINT64_MAX};
    if (text == NULL) return 0;
    if (text[strspn(text, "0123456789")] == '-' && text[strspn(text, "0123456789-")] == '\0' &&
        text[0] != '-' && strstr(text, "--") == NULL)
        if (sscanf(text, "%19llu-%n%19llu%n", &first, &end, &last, &ends) == 2) end = ends;
    if (end == 0 || text[end] != '\0' || last < first)
        return cli_fail(cli, CLI_USAGE,
                        "--range must be FIRST-LAST, the bytes from 0 on, or FIRST-, not '%.60s'",
                        text);
    *out = (struct cli_range){first, last == UINT64_MAX ? last : last - first + 1};
    return 0;
}

static void show(struct cli_bar *bar, uint64_t done, uint64_t total)
{
    cli_bar_set(bar, done >> MIB_SHIFT, total >> MIB_SHIFT, done);
}

static int fail_file(const struct cli *cli, const char *what, const char *path)
{
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot %s %s: %s", what, path, strerror(errno));
}

/* ---- to the cluster ---- */

/* A file on its way. */
struct storing {
    int fd;
    bool is_at_end;
    struct sherd_upload *upload; /* NULL: not begun */
    enum sherd_outcome outcome;
    uint64_t done; /* bytes */
    int error;     /* errno of reading; 0: none */
};

/* Returns what one read brings. After a while without any it returns 0, so that the upload can
 * renew its claim. */
static size_t read_part(struct storing *st, void *out, size_t size)
{
    if (poll(&(struct pollfd){.fd = st->fd, .events = POLLIN}, 1, QUIET_MS) == 0) return 0;

    ssize_t got = read(st->fd, out, size);

    if (got < 0 && errno != EINTR && errno != EAGAIN) st->error = errno;
    st->is_at_end = got == 0 || st->error != 0;
    st->done += got > 0 ? (size_t)got : 0;
    return got > 0 ? (size_t)got : 0;
}

static uint64_t size_of(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 && S_ISREG(status.st_mode) ? (uint64_t)status.st_size : 0;
}

/* The time begins when the value is known to have several chunks, or is all there: a small one may
 * be what a long job prints at its end. 0 or negative errno. */
static int begin_upload(const struct cli *cli, struct cli_session *s, struct sherd_bytes key,
                        struct storing *st)
{
    const struct sherd_op write = {.kind = SHERD_OP_SET,
                                   .key = key,
                                   .ttl_ms = cli_ttl_ms(cli),
                                   .attributes = cli_attributes(cli)};
    size_t size = 0;
    char *first = malloc(SHERD_VALUE_MAX + 1);
    int rc;

    if (first == NULL) return -ENOMEM;
    while (size <= SHERD_VALUE_MAX && !st->is_at_end)
        size += read_part(st, first + size, SHERD_VALUE_MAX + 1 - size);
    rc = sherd_put_open(s->client, &write, (uint32_t)cli->options.timeout_ms, &st->upload);
    if (rc == 0) sherd_put_expect(st->upload, size_of(st->fd));
    if (rc == 0) rc = sherd_put_write(st->upload, (struct sherd_bytes){first, size}, &st->outcome);
    free(first);
    return rc;
}

static int write_rest(const struct cli *cli, const char *path, struct storing *st)
{
    static char part[PART_BYTES];
    uint64_t total = size_of(st->fd);
    struct cli_bar bar;
    int rc = 0;

    cli_bar_init(&bar, cli, "storing, MiB", 0);
    while (rc == 0 && st->outcome == SHERD_OK && !st->is_at_end) {
        size_t size = read_part(st, part, sizeof(part));

        rc = sherd_put_write(st->upload, (struct sherd_bytes){part, size}, &st->outcome);
        show(&bar, st->done, total);
    }
    cli_bar_clear(&bar);
    errno = st->error;
    if (errno != 0) return fail_file(cli, "read", path);
    return rc < 0 ? cli_fail_errno(cli, rc) : 0;
}

static int commit(const struct cli *cli, struct sherd_upload *upload, struct sherd_op *result)
{
    int rc = sherd_put_commit(upload, result);

    return rc < 0 ? cli_fail_errno(cli, rc) : 0;
}

/* Where the usual advice would be wrong for a value in chunks. 0, or an exit code. */
static int explain_failure(const struct cli *cli, const struct storing *st,
                           enum sherd_outcome outcome)
{
    if (st->done <= SHERD_VALUE_MAX) return 0;
    if (outcome == SHERD_LOST)
        return cli_report(cli, outcome, NULL,
                          "nothing changed: a part of the new value was lost, or belongs to a lost "
                          "partition; try again when 'sherd status' shows none");
    return 0;
}

static int fail_too_big(const struct cli *cli, const struct cli_session *s, const char *what)
{
    struct sherd_ns_rules rules;
    bool is_raft = sherd_ns_rules(s->client, 0, &rules) && rules.engine == SHERD_NS_RAFT;

    return cli_fail(
        cli, CLI_USAGE,
        "%s is larger than the limit of %s, or than its namespace allows; nothing changed", what,
        is_raft ? "256 KiB of the engine raft" : "1 TiB");
}

int cli_store_file(const struct cli *cli, struct cli_session *s, struct sherd_bytes key,
                   const char *path, struct sherd_op *result)
{
    bool is_stdin = strcmp(path, "-") == 0;
    struct storing st = {.fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC),
                         .outcome = SHERD_OK};
    int code, rc = 0;

    *result = (struct sherd_op){.kind = SHERD_OP_SET, .key = key};
    if (st.fd < 0) return fail_file(cli, "read", path);
    if (size_of(st.fd) > SHERD_LARGE_MAX) st.outcome = SHERD_TOO_BIG; /* before it is read */
    if (st.outcome == SHERD_OK) rc = begin_upload(cli, s, key, &st);
    code = rc < 0 ? cli_fail_errno(cli, rc) : 0;
    if (code == 0 && st.outcome == SHERD_OK) code = write_rest(cli, path, &st);
    if (code == 0 && st.outcome == SHERD_OK) code = commit(cli, st.upload, result);
    if (code == 0 && st.outcome == SHERD_TOO_BIG)
        code = fail_too_big(cli, s, is_stdin ? "standard input" : path);
    if (st.outcome != SHERD_OK) result->outcome = st.outcome;
    if (code == 0) code = explain_failure(cli, &st, result->outcome);
    result->size = st.done;
    result->key = key; /* the upload's own goes with it */
    sherd_put_end(st.upload);
    if (!is_stdin) close(st.fd);
    return code;
}

/* ---- from the cluster ---- */

static int read_parts(const struct cli *cli, struct sherd_download *download,
                      struct cli_range range, const char *path, int fd, enum sherd_outcome *outcome)
{
    struct cli_spool *spool = NULL;
    struct cli_bar bar;
    uint64_t done = 0;
    int rc = cli_spool_open(fd, &spool);

    if (rc < 0) return cli_fail_errno(cli, rc);
    cli_bar_init(&bar, cli, "fetching, MiB", 0);
    while (done < range.size) {
        struct sherd_value part;

        rc = sherd_get_take(download, &part, outcome);
        if (part.size == 0) break;
        if (part.size > range.size - done) part.size = (size_t)(range.size - done);
        show(&bar, done += part.size, range.size);
        while (cli_spool_await_progress(spool)) /* a pipe may take minutes for one part */
            sherd_get_renew(download);
        if (!cli_spool_put(spool, part)) break;
    }
    cli_bar_clear(&bar);
    errno = -cli_spool_close(spool);
    if (errno != 0) return fail_file(cli, "write", path);
    return rc < 0 ? cli_fail_errno(cli, rc) : 0;
}

static int read_into(const struct cli *cli, struct sherd_download *download, struct cli_range range,
                     const char *path, enum sherd_outcome *outcome)
{
    int code, fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, DEFFILEMODE);

    if (fd < 0) return fail_file(cli, "write", path);
    code = read_parts(cli, download, range, path, fd, outcome);
    if (close(fd) != 0 && code == 0) code = fail_file(cli, "write", path);
    return code;
}

/* 0 with look->outcome set, or an exit code. *out is set only if that outcome is OK. */
static int begin_download(const struct cli *cli, struct cli_session *s, struct sherd_op *look,
                          struct sherd_download **out)
{
    sherd_value_fini(&look->result); /* the attributes that an earlier get has brought */

    int rc = sherd_get_begin(s->client, look->key, look, out);

    return rc < 0 ? cli_fail_errno(cli, rc) : 0;
}

int cli_fetch_into(const struct cli *cli, struct cli_session *s, int fd, const char *name,
                   struct sherd_op *look)
{
    struct sherd_download *download = NULL;
    int code = begin_download(cli, s, look, &download);

    if (code != 0 || look->outcome != SHERD_OK) return code;
    code = read_parts(cli, download, (struct cli_range){0, look->size}, name, fd, &look->outcome);
    sherd_get_end(download);
    return code;
}

int cli_fetch_each(const struct cli *cli, struct cli_session *s,
                   bool (*each)(void *context, struct sherd_bytes part), void *context,
                   struct sherd_op *look)
{
    struct sherd_download *download = NULL;
    struct cli_bar bar;
    uint64_t done = 0;
    int rc = 0, code = begin_download(cli, s, look, &download);

    if (code != 0 || look->outcome != SHERD_OK) return code;
    cli_bar_init(&bar, cli, "fetching, MiB", 0);
    for (bool goes_on = true; goes_on && done < look->size;) {
        struct sherd_value part;

        rc = sherd_get_take(download, &part, &look->outcome);
        if (part.size == 0) break;
        goes_on = each(context, (struct sherd_bytes){part.data, part.size});
        show(&bar, done += part.size, look->size);
        sherd_value_fini(&part);
    }
    cli_bar_clear(&bar);
    sherd_get_end(download);
    return rc < 0 ? cli_fail_errno(cli, rc) : 0;
}

int cli_fetch_file(const struct cli *cli, struct cli_session *s, struct cli_range range,
                   const char *path, struct sherd_op *look)
{
    struct sherd_download *download = NULL;
    int code = begin_download(cli, s, look, &download);

    if (code != 0 || look->outcome != SHERD_OK) return code;
    if (range.first >= look->size)
        range.size = 0;
    else if (range.size > look->size - range.first)
        range.size = look->size - range.first;
    sherd_get_seek(download, range.first);
    sherd_get_expect(download, range.size);
    if (path != NULL)
        code = read_into(cli, download, range, path, &look->outcome);
    else
        code = read_parts(cli, download, range, "standard output", STDOUT_FILENO, &look->outcome);
    sherd_get_end(download);
    return code;
}
