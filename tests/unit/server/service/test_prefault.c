/* Which new pages of the heap are resident before they are written. The test moves the break. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/upkeep/prefault.h"

enum { PAGES = 16, AHEAD_PAGES = 8 };

static intptr_t page;

/* By so many pages; returns where the heap ended. */
static char *grow(intptr_t pages)
{
    char *first = sbrk(pages * page);

    assert_true((intptr_t)first != -1);
    return first;
}

/* As bits. */
static unsigned resident(char *first)
{
    unsigned char pages[PAGES];
    unsigned bits = 0;

    assert_int_equal(mincore(first, (size_t)(PAGES * page), pages), 0);
    for (unsigned i = 0; i < PAGES; i++)
        bits |= (pages[i] & 1U) << i;
    return bits;
}

static void the_end_of_what_is_new_comes_step_by_step(void **state)
{
    struct sherd_prefault p;
    char *first;

    (void)state;
    if (madvise(NULL, 0, MADV_POPULATE_WRITE) != 0) skip();
    prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL); /* as in a server */
    page = sysconf(_SC_PAGESIZE);
    sbrk(-(intptr_t)sbrk(0) & (page - 1)); /* to the end of its page */
    sherd_prefault_init(&p, (size_t)(AHEAD_PAGES * page));
    for (int again = 0; again < 2; again++) { /* also when it had shrunk */
        first = grow(PAGES);
        sherd_prefault_step(&p, (size_t)(3 * page));
        assert_int_equal(resident(first), 0x0700);
        sherd_prefault_step(&p, SIZE_MAX);
        assert_int_equal(resident(first), 0xff00);
        grow(-PAGES);
        sherd_prefault_step(&p, SIZE_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_end_of_what_is_new_comes_step_by_step)};

    return cmocka_run_group_tests_name("prefault", tests, NULL, NULL);
}
