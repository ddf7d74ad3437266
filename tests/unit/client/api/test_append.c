/* What an append does with the old value, which it has read: it copies it, and lets it go. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "client/value/compute.h"
#include "tests/support/client_fixture.h"

static const char old_text[] = "the old value";
static struct fixture *fixture;
static struct sherd_op append;
static bool is_computed, pauses_nodes;
/* As the client has decoded it; NULL: freed. The nodes' thread calls free() too. */
static _Thread_local const void *old_value;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
__typeof__(sherd_compute) __real_sherd_compute, __wrap_sherd_compute;
void __real_free(void *p);
void __wrap_free(void *p);

enum sherd_outcome __wrap_sherd_compute(const struct sherd_op *op,
                                        const struct sherd_current *current, uint64_t wall_ms,
                                        struct sherd_new_value *out)
{
    if (op == &append) {
        is_computed = true;
        old_value = current->bytes.data;
        if (append.value.size == 0) append.value.data = old_value; /* as by chance */
        if (pauses_nodes) set_modes(fixture, FAKE_PAUSED);
    }
    return __real_sherd_compute(op, current, wall_ms, out);
}

void __wrap_free(void *p)
{
    if (p && p == old_value) {
        explicit_bzero(p, strlen(old_text));
        old_value = NULL;
    }
    __real_free(p);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void prepare(struct fixture *f, const char *tail)
{
    fixture = f;
    is_computed = pauses_nodes = false;
    append = (struct sherd_op){.kind = SHERD_OP_APPEND, .key = TEXT("k"), .value = TEXT(tail)};
    assert_int_equal(set(f, "k", TEXT(old_text)), SHERD_OK);
}

static void the_old_value_is_not_held_while_the_new_one_is_written(void **state)
{
    struct fixture *f = *state;

    prepare(f, ", and more");
    pauses_nodes = true;
    assert_int_equal(sherd_submit(f->client, &append), 0);
    POLL_UNTIL(sherd_client_engine(f->client), is_computed);
    assert_null(old_value);
    set_modes(f, FAKE_GOOD);
    POLL_UNTIL(sherd_client_engine(f->client), !append.internal);
    check_value(f, "k", TEXT("the old value, and more"));
}

static void an_empty_append_may_point_to_where_the_old_value_lies(void **state)
{
    struct fixture *f = *state;

    prepare(f, "");
    run(f, &append);
    assert_true(is_computed);
    assert_int_equal(append.outcome, SHERD_OK);
    check_value(f, "k", TEXT(old_text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(the_old_value_is_not_held_while_the_new_one_is_written),
        ON_CLUSTER(an_empty_append_may_point_to_where_the_old_value_lies),
    };

    return cmocka_run_group_tests_name("append", tests, NULL, NULL);
}
