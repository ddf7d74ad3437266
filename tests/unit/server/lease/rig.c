#include "tests/unit/server/lease/rig.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "tests/support/folder.h"

enum { WORDS_MAX = 4096 };

int rig_setup(void **state, enum sherd_lease_kind kind, const struct sherd_conf *conf)
{
    struct rig *rig = calloc(1, sizeof(*rig));

    assert_non_null(rig);
    *state = rig;
    rig->kind = kind;
    if (conf) rig->conf = *conf;
    strcpy(rig->parent, "/tmp/sherd-lease-XXXXXX");
    assert_non_null(mkdtemp(rig->parent));
    snprintf(rig->conf.cluster, sizeof(rig->conf.cluster), "%.20s", strrchr(rig->parent, '/') + 1);
    snprintf(rig->conf.keeper_dir, sizeof(rig->conf.keeper_dir), "%s/keeper", rig->parent);
    rig->shared =
        mmap(NULL, sizeof(*rig->shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(rig->shared != MAP_FAILED);
    assert_int_equal(sherd_lease_open(kind, &rig->conf, true, &rig->first), 0);
    assert_int_equal(sherd_lease_open(kind, &rig->conf, false, &rig->second), 0);
    return 0;
}

int rig_teardown(void **state)
{
    struct rig *rig = *state;

    for (size_t i = 0; i < RIG_CHILDREN_MAX; i++)
        if (rig->children[i] > 0) rig_end(rig, i, SIGKILL);
    sherd_lease_close(rig->first);
    sherd_lease_close(rig->second);
    munmap(rig->shared, sizeof(*rig->shared));
    folder_remove(rig->parent);
    free(rig);
    return 0;
}

uint64_t rig_take(struct sherd_lease *lease, uint16_t node)
{
    uint64_t until_us = sherd_clock_now_us() + RIG_PATIENCE_US, term = 0;

    while (sherd_lease_acquire(lease, node, &term) < 0) {
        if (sherd_clock_now_us() > until_us) fail_msg("%s", sherd_lease_error(lease));
        usleep(10 * RIG_POLL_US);
    }
    assert_int_not_equal(term, 0);
    return term;
}

struct sherd_lease_view rig_look(struct sherd_lease *lease)
{
    struct sherd_lease_view view;

    if (sherd_lease_look(lease, &view) < 0) fail_msg("%s", sherd_lease_error(lease));
    return view;
}

/* Numbers */

static struct sherd_lease_value value_of(enum sherd_lease_record record, uint64_t number,
                                         uint64_t words[WORDS_MAX])
{
    size_t count = 1 + number * 997 % WORDS_MAX;

    for (size_t i = 0; i < count; i++)
        words[i] = number + i;
    return (struct sherd_lease_value){
        .bytes = {words, count * sizeof(*words)},
        .live = record == SHERD_RECORD_MAP ? number : 0,
    };
}

int rig_write_number(struct sherd_lease *lease, enum sherd_lease_record record, uint64_t number)
{
    uint64_t words[WORDS_MAX];

    return sherd_lease_swap(lease, record, value_of(record, number, words));
}

int rig_read_number(struct sherd_lease *lease, enum sherd_lease_record record, uint64_t *number)
{
    uint64_t words[WORDS_MAX], live = 0;
    uint8_t *bytes = NULL;
    size_t size = 0;

    *number = 0;

    int rc = sherd_lease_read(lease, record, &bytes, &size, &live);
    if (rc < 0) return rc == -ENOENT ? 0 : rc;
    if (size >= sizeof(*number)) memcpy(number, bytes, sizeof(*number));

    struct sherd_lease_value due = value_of(record, *number, words);
    if (size != due.bytes.size || live != due.live || memcmp(bytes, words, size) != 0) rc = -EILSEQ;
    free(bytes);
    return rc;
}

uint64_t rig_number(struct sherd_lease *lease, enum sherd_lease_record record)
{
    uint64_t number = 0;

    assert_int_equal(rig_read_number(lease, record, &number), 0);
    return number;
}

/* Children */

void rig_spawn(struct rig *rig, size_t child, int (*work)(struct rig *, struct sherd_lease *))
{
    struct sherd_lease *lease = NULL;

    rig->children[child] = fork();
    assert_true(rig->children[child] >= 0);
    if (rig->children[child] > 0) return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);

    int rc = sherd_lease_open(rig->kind, &rig->conf, false, &lease);
    if (rc == 0) rc = work(rig, lease);
    _exit(-rc);
}

static bool await(struct rig *rig, size_t child, int options, int *result)
{
    int status = 0;

    assert_int_equal(waitpid(rig->children[child], &status, options), rig->children[child]);
    if (WIFSTOPPED(status)) return true;
    rig->children[child] = 0;
    *result = WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR;
    return false;
}

bool rig_await_stop(struct rig *rig, size_t child, int *result)
{
    return await(rig, child, WUNTRACED, result);
}

int rig_end(struct rig *rig, size_t child, int signal)
{
    int result = 0;

    assert_true(rig->children[child] > 0);
    kill(rig->children[child], signal);
    await(rig, child, 0, &result);
    return result;
}
