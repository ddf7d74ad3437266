/* The sanitizers, as they are built in and set up, find mistakes that are planted where they were
 * once blind. Nothing else would tell: to a blind one all is well. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <sched.h>
#include <sherd/ecc.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "coord/base/prefetch.h"

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

enum { DEADLINE_S = 60, SIZE = SHERD_COPY_AHEAD_MIN };

/* Makes its mistake only if `is_planted`. */
typedef void mistake(bool is_planted);

#ifdef __SANITIZE_THREAD__

enum { INLINED_BYTES = 24 };

static uint8_t shared[SIZE], source[SIZE];
static atomic_bool has_read; /* relaxed: it orders the threads in time, but not their memory */

static void *read_shared(void *context)
{
    (void)*(volatile uint8_t *)shared;
    atomic_store_explicit(&has_read, true, memory_order_relaxed);
    return context;
}

static void let_another_thread_read(bool is_racing)
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, read_shared, NULL) != 0) abort();
    while (!atomic_load_explicit(&has_read, memory_order_relaxed))
        sched_yield();
    if (is_racing)
        pthread_detach(thread); /* or its leak would be reported, and pass for the race */
    else
        pthread_join(thread, NULL);
}

static void short_memcpy_races(bool is_planted)
{
    let_another_thread_read(is_planted);
    memcpy(shared, source, INLINED_BYTES);
}

static void short_memset_races(bool is_planted)
{
    let_another_thread_read(is_planted);
    memset(shared, 1, INLINED_BYTES);
}

static void copy_of_a_shard_races(bool is_planted)
{
    let_another_thread_read(is_planted);
    sherd_copy_uncached(shared, source, SIZE);
}

#else

/* One byte short of SIZE, if asked. */
static void *shard(bool is_short) { return calloc(1, SIZE - (size_t)is_short); }

static void encode(const void *data, void *parity)
{
    struct sherd_ecc *ecc = NULL;

    if (sherd_ecc_new(2, 1, &ecc) < 0) abort();
    sherd_ecc_encode(ecc, SIZE, (const void *[]){shard(false), data}, &parity);
}

static void crc_reads_too_far(bool is_planted) { sherd_crc32c(shard(is_planted), SIZE); }
static void code_reads_too_far(bool is_planted) { encode(shard(is_planted), shard(false)); }
static void code_writes_too_far(bool is_planted) { encode(shard(false), shard(is_planted)); }

static void real_number_does_not_fit(bool is_planted)
{
    volatile double real = is_planted ? 1e30 : 1;
    volatile int whole = (int)real;

    (void)whole;
}

#endif

/* Of a process that does nothing else. */
static int exit_code_of(mistake *make, bool is_planted)
{
    pid_t child = fork();
    int status = 0;

    assert_true(child >= 0);
    if (child == 0) {
        alarm(DEADLINE_S);
        if (is_planted) close(STDERR_FILENO); /* the report would only alarm who reads the log */
        make(is_planted);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void planted_mistakes_are_found(void **state)
{
    static const struct {
        const char *name;
        mistake *make;
    } cases[] = {
#ifdef __SANITIZE_THREAD__
        {"a short memcpy races",      short_memcpy_races   },
        {"a short memset races",      short_memset_races   },
        {"the copy of a shard races", copy_of_a_shard_races},
#else
        {"the CRC reads too far", crc_reads_too_far},
        {"the code reads too far", code_reads_too_far},
        {"the code writes too far", code_writes_too_far},
        {"a real does not fit", real_number_does_not_fit},
#endif
    };

    (void)state;
    for (size_t i = 0; i < LEN(cases); i++) {
        if (exit_code_of(cases[i].make, false) != 0) fail_msg("%s: not planted", cases[i].name);
        if (exit_code_of(cases[i].make, true) == 0) fail_msg("%s: not found", cases[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(planted_mistakes_are_found)};

    return cmocka_run_group_tests_name("sanitizers", tests, NULL, NULL);
}
