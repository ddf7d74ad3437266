/* uncertain.c - preloaded into a program that uses libsherd, it reports the first successful set as
 * UNCERTAIN, as if the servers' answers had been lost. The set itself takes effect. A program that
 * repeats the set sees it succeed the second time. */
#include <dlfcn.h>
#include <sherd/sherd.h>

/* Sets `pointer` to the library's own function of that name. */
#define FIND_REAL(pointer, name) (*(void **)&(pointer) = dlsym(RTLD_NEXT, name))

static void lose_first_answer(struct sherd_op *op)
{
    static bool has_lost;

    if (has_lost || op->kind != SHERD_OP_SET || op->outcome != SHERD_OK) return;
    has_lost = true;
    op->outcome = SHERD_UNCERTAIN;
}

int sherd_run(struct sherd_client *c, struct sherd_op *op)
{
    typeof(sherd_run) *real;
    int rc;

    FIND_REAL(real, "sherd_run");
    rc = real(c, op);
    if (rc == 0) lose_first_answer(op);
    return rc;
}

int sherd_run_all(struct sherd_client *c, struct sherd_op *ops, size_t count)
{
    typeof(sherd_run_all) *real;
    int rc;

    FIND_REAL(real, "sherd_run_all");
    rc = real(c, ops, count);
    if (rc == 0 && count > 0) lose_first_answer(&ops[0]);
    return rc;
}

int sherd_put_commit(struct sherd_upload *u, struct sherd_op *result)
{
    typeof(sherd_put_commit) *real;
    int rc;

    FIND_REAL(real, "sherd_put_commit");
    rc = real(u, result);
    if (rc == 0) lose_first_answer(result);
    return rc;
}

/* The callback of the first set that was submitted. */
static void (*first_done)(struct sherd_op *op);

static void on_first_done(struct sherd_op *op)
{
    lose_first_answer(op);
    op->done = first_done;
    op->done(op);
}

int sherd_submit(struct sherd_client *c, struct sherd_op *op)
{
    typeof(sherd_submit) *real;

    FIND_REAL(real, "sherd_submit");
    if (first_done == NULL && op->kind == SHERD_OP_SET && op->done != NULL) {
        first_done = op->done;
        op->done = on_first_done;
    }
    return real(c, op);
}
