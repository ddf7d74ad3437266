/* The thread sanitizer, as it is built in and set up, finds races that are planted here. Wrong
 * options make it blind without a word, and then every other test passes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "coord/prefetch.h"

enum { FOUND_EXIT_CODE = 66 /* the sanitizer's */, DEADLINE_S = 60, FEW_BYTES = 24 };

static uint8_t shared[SHERD_COPY_AHEAD_MIN], source[SHERD_COPY_AHEAD_MIN];
static atomic_bool has_written; /* relaxed: it orders the threads in time, but not their memory */

typedef void writer(void);

static void write_nothing(void) {}
static void copy_few(void) { memcpy(shared, source, FEW_BYTES); }
static void fill_few(void) { memset(shared, 1, FEW_BYTES); }
static void copy_shard(void) { sherd_copy_uncached(shared, source, sizeof(shared)); }

static void *run(void *context)
{
    writer **write_shared = context;

    (*write_shared)();
    atomic_store_explicit(&has_written, true, memory_order_relaxed);
    return NULL;
}

/* The exit code of a process in which one thread reads what another has written with this. */
static int race_with(writer *write_shared)
{
    pid_t child = fork();
    pthread_t thread;
    int status = 0;

    if (child == 0) {
        alarm(DEADLINE_S);
        close(STDERR_FILENO); /* the report would only alarm who reads the log */
        if (pthread_create(&thread, NULL, run, &write_shared) != 0) _exit(EXIT_FAILURE);
        while (!atomic_load_explicit(&has_written, memory_order_relaxed))
            sched_yield();
        (void)*(volatile uint8_t *)shared;
        pthread_join(thread, NULL);
        _exit(EXIT_SUCCESS);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void races_of_copies_are_found(void **state)
{
    (void)state;
    assert_int_equal(race_with(write_nothing), EXIT_SUCCESS);
    assert_int_equal(race_with(copy_few), FOUND_EXIT_CODE);
    assert_int_equal(race_with(fill_few), FOUND_EXIT_CODE);
    assert_int_equal(race_with(copy_shard), FOUND_EXIT_CODE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(races_of_copies_are_found)};

    return cmocka_run_group_tests_name("races", tests, NULL, NULL);
}
