#include "server/accounts/accountant.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/base/log.h"
#include "server/accounts/assignments.h"
#include "server/accounts/commands.h"
#include "server/accounts/history.h"
#include "server/accounts/meters.h"
#include "server/accounts/references.h"
#include "server/accounts/views.h"

enum {
    ROUND_US = 1000000,
    BUSY_BLOCK_US = 3000000,   /* between blocks while tenants make requests, or look at accounts */
    QUIET_BLOCK_US = 60000000, /* between blocks while only time passes */
    WARN_US = 60000000,
    OPERATION_MS = 2000,
    ROUND_PATIENCE_MS = 250, /* for the slowest node */
    COMMAND_PATIENCE_MS = 1000,
};

struct sherd_accountant {
    struct sherd_accountant_config config;
    struct sherd_desk_map map; /* the keeper's newest */
    bool is_map_new;

    struct sherd_client *client; /* NULL until there is a ledger, or one is to be created */
    struct sherd_meters *meters;
    struct sherd_ledger_store store;
    struct sherd_journal journal;

    bool is_at_rest;               /* accounting is off, and nothing is left to do */
    uint64_t round_us, warning_us; /* when the next may be */
    uint64_t block_us, priced_us;  /* when use was last entered at all, and when all of it was */
    bool are_users_limited;        /* as of this generation: */
    uint64_t users_generation;
};

int sherd_accountant_new(const struct sherd_accountant_config *config,
                         struct sherd_accountant **out)
{
    struct sherd_accountant *a = calloc(1, sizeof(*a));

    if (!a) return -ENOMEM;
    a->config = *config;
    a->store.is_stopping = &config->desk->is_stopping;
    if (sherd_journal_init(&a->journal, &a->store, config->node) < 0) {
        sherd_accountant_free(a);
        return -ENOMEM;
    }
    *out = a;
    return 0;
}

void sherd_accountant_free(struct sherd_accountant *a)
{
    if (!a) return;
    sherd_journal_fini(&a->journal);
    free(a->map.bytes);
    free(a);
}

static void warn(struct sherd_accountant *a, const char *what, const char *why)
{
    if (sherd_clock_now_us() < a->warning_us || atomic_load(a->store.is_stopping)) return;
    a->warning_us = sherd_clock_now_us() + WARN_US;
    log_warn("accountant: %s: %s", what, why);
}

/* The client */

static const struct sherd_map *map_of(const struct sherd_accountant *a)
{
    return sherd_engine_map(a->store.engine);
}

static void disconnect(struct sherd_accountant *a)
{
    sherd_meters_free(a->meters);
    sherd_close(a->client);
    a->meters = NULL;
    a->client = NULL;
    a->store.engine = NULL;
}

static int take_map(struct sherd_accountant *a)
{
    int rc =
        sherd_engine_take_map(a->store.engine, (struct sherd_bytes){a->map.bytes, a->map.size});

    if (rc == 0) a->is_map_new = false;
    return rc;
}

static int connect_to_cluster(struct sherd_accountant *a)
{
    const struct sherd_engine_config config = {.zmq_context = a->config.zmq_context,
                                               .keeper = a->config.keeper_endpoint,
                                               .self_node = -1,
                                               .timeout_ms = OPERATION_MS,
                                               .keys = sherd_access_keys(a->config.access)};

    if (a->client) return a->is_map_new ? take_map(a) : 0;

    int rc = sherd_client_open(&config, &a->client);

    if (rc < 0) return rc;
    a->store.engine = sherd_client_engine(a->client);
    rc = take_map(a);
    if (rc == 0) rc = sherd_meters_new(a->store.engine, a->store.is_stopping, &a->meters);
    if (rc < 0) disconnect(a);
    return rc;
}

/* Points the store at the ledger's namespace. NO_NAMESPACE: the cluster has no ledger. */
static enum sherd_outcome find_ledger(struct sherd_accountant *a)
{
    static const char name[SHERD_NAMESPACE_BYTES_MAX] = SHERD_LEDGER_NAMESPACE;

    if (!a->client && !a->map.has_ledger) return SHERD_NO_NAMESPACE;
    if (connect_to_cluster(a) < 0) return SHERD_NO_MEMORY;

    const struct sherd_namespace *ns = sherd_namespaces_named(&map_of(a)->namespaces, name);
    uint16_t id = ns ? ns->id : 0;

    if (id != a->store.ns) sherd_journal_forget(&a->journal);
    a->store.ns = id;
    return ns ? SHERD_OK : SHERD_NO_NAMESPACE;
}

static enum sherd_outcome open_books(struct sherd_accountant *a)
{
    enum sherd_outcome outcome = find_ledger(a);

    if (outcome != SHERD_OK || a->journal.is_loaded) return outcome;
    outcome = sherd_journal_load(&a->journal);
    sherd_meters_forget(a->meters);
    a->are_users_limited = a->is_at_rest = false;
    a->priced_us = sherd_clock_now_us();
    if (outcome == SHERD_OK) atomic_store(&a->config.desk->is_ledger_abandoned, false);
    if (outcome == SHERD_LOST && !a->journal.is_being_restored)
        warn(a, "the ledger is damaged", a->journal.damage);
    return outcome;
}

/* Use and budgets */

static struct sherd_draft *draft_use(struct sherd_accountant *a, enum sherd_charges_scope scope)
{
    struct sherd_draft *draft = sherd_journal_begin(&a->journal);
    struct sherd_cluster_use use = sherd_meters_use(a->meters);

    sherd_charges_enter(draft, &use, scope);
    return draft;
}

static enum sherd_outcome commit(struct sherd_accountant *a, enum sherd_charges_scope scope)
{
    bool is_empty = a->journal.draft.entry_count == 0;
    uint64_t now_us = sherd_clock_now_us();
    enum sherd_outcome outcome = sherd_journal_commit(&a->journal);

    if (outcome != SHERD_OK) {
        if (outcome != SHERD_CONFLICT)
            warn(a, "a block was not stored", sherd_outcome_text(outcome));
        a->is_at_rest = false;
        return outcome;
    }
    sherd_meters_note_entered(a->meters);
    if (!is_empty) a->block_us = now_us;
    if (scope >= SHERD_CHARGES_PRICED) a->priced_us = now_us;
    return SHERD_OK;
}

static void enter_use(struct sherd_accountant *a, enum sherd_charges_scope scope)
{
    draft_use(a, scope);
    commit(a, scope);
}

/* Budgets count all use, also what no block has yet. */
static void grant_budgets(struct sherd_accountant *a, uint32_t patience_ms)
{
    sherd_meters_grant(a->meters, draft_use(a, SHERD_CHARGES_PRICED)->books, patience_ms);
}

static enum sherd_outcome update_assignments(struct sherd_accountant *a)
{
    uint64_t generation = sherd_users_generation(a->config.access->users);
    enum sherd_outcome outcome = sherd_assignments_update_map(a->client, a->journal.books);

    if (outcome != SHERD_OK || (a->are_users_limited && generation == a->users_generation))
        return outcome;
    outcome = sherd_assignments_update_users(a->client, a->journal.books);
    a->are_users_limited = outcome == SHERD_OK;
    a->users_generation = generation;
    return outcome;
}

static void run_round(struct sherd_accountant *a)
{
    enum sherd_outcome outcome = open_books(a);
    uint64_t now_us = sherd_clock_now_us();

    a->round_us = now_us + ROUND_US;
    a->is_at_rest = outcome == SHERD_NO_NAMESPACE;
    if (outcome != SHERD_OK) return;
    sherd_meters_read(a->meters, a->journal.books, ROUND_PATIENCE_MS);
    grant_budgets(a, 0);
    if (now_us >= a->priced_us + QUIET_BLOCK_US)
        enter_use(a, SHERD_CHARGES_PRICED);
    else if (now_us >= a->block_us + BUSY_BLOCK_US)
        enter_use(a, SHERD_CHARGES_ACTIVITY);
    a->is_at_rest = a->journal.is_loaded && update_assignments(a) == SHERD_OK &&
                    !a->journal.books->terms.is_on && !sherd_journal_owes_block(&a->journal);
}

/* Commands */

static bool changes_lists(const struct sherd_account_job *job)
{
    return job->request.action == SHERD_ACCOUNT_CREATE || job->request.action == SHERD_ACCOUNT_SET;
}

/* The block has all use so far before the command, so that it is charged on the old terms. */
static bool store_command(struct sherd_accountant *a, struct sherd_account_job *job)
{
    struct sherd_draft *draft = draft_use(a, SHERD_CHARGES_ALL);
    struct sherd_cluster_use use = sherd_meters_use(a->meters);

    if (!sherd_commands_enter(draft, map_of(a), job)) return false;
    sherd_charges_enter(draft, &use, SHERD_CHARGES_ESCROW);
    if (changes_lists(job)) {
        uint16_t tenant = sherd_commands_find_tenant(draft->books, &job->request);

        a->are_users_limited = false;
        if (!sherd_assignments_prepare_users(a->client, a->journal.books, draft->books, tenant,
                                             job))
            return false;
    }

    enum sherd_outcome outcome = commit(a, SHERD_CHARGES_ALL);

    return outcome == SHERD_OK || sherd_account_job_fail_storage(job, outcome);
}

/* Budgets go first, because the writes of a tenant wait until it has one. */
static bool put_into_force(struct sherd_accountant *a, struct sherd_account_job *job)
{
    bool changes_map = changes_lists(job) || job->request.action == SHERD_ACCOUNT_ON ||
                       job->request.action == SHERD_ACCOUNT_OFF ||
                       job->request.action == SHERD_ACCOUNT_END_RESTORE;

    a->is_at_rest = false;
    grant_budgets(a, COMMAND_PATIENCE_MS);
    return !changes_map || update_assignments(a) == SHERD_OK ||
           sherd_account_job_fail(job, SHERD_UNCERTAIN,
                                  "the command is in the ledger, and takes effect as soon as the "
                                  "keeper can change the map");
}

static bool carry_out(struct sherd_accountant *a, struct sherd_account_job *job)
{
    const struct sherd_account_request *request = &job->request;
    const struct sherd_books *books = a->journal.books;
    bool is_done = sherd_books_has_command(books, request->id) ||
                   (request->action == SHERD_ACCOUNT_OFF && books->blocks == 0);

    if (request->action == SHERD_ACCOUNT_CREDIT && request->reference.size != 0 &&
        !sherd_references_claim(&a->journal, job, &is_done))
        return false;
    sherd_meters_read(a->meters, books, COMMAND_PATIENCE_MS);
    return (is_done || store_command(a, job)) && put_into_force(a, job);
}

static enum sherd_outcome create_ledger(struct sherd_accountant *a, struct sherd_account_job *job)
{
    enum sherd_outcome outcome =
        connect_to_cluster(a) < 0 ? SHERD_NO_MEMORY : sherd_assignments_create_ledger(a->client);

    if (outcome == SHERD_BAD_ARGUMENT && find_ledger(a) == SHERD_NO_NAMESPACE)
        sherd_account_job_fail(job, SHERD_CONFLICT,
                               "the ledger needs a namespace of its own, with the code of default; "
                               "either too few nodes are up, or there are too many namespaces");
    outcome = open_books(a);
    return outcome == SHERD_NO_NAMESPACE ? SHERD_TIMEOUT : outcome;
}

/* Without books nobody gets a budget, so this is the only way to let tenants write again. */
static void turn_off_without_books(struct sherd_accountant *a, struct sherd_account_job *job)
{
    sherd_journal_forget(&a->journal);
    if (sherd_assignments_update_map(a->client, NULL) != SHERD_OK) {
        sherd_account_job_fail(job, SHERD_UNCERTAIN, "the keeper cannot change the map at present");
        return;
    }
    atomic_store(&a->config.desk->is_ledger_abandoned, true);
    sherd_views_answer(a->journal.books, NULL, job);
}

/* Restores. `opened` is what open_books() has said. */

static void begin_restore(struct sherd_accountant *a, struct sherd_account_job *job,
                          enum sherd_outcome opened)
{
    if (opened == SHERD_LOST && a->journal.is_being_restored)
        opened = SHERD_OK;
    else if (opened == SHERD_LOST || (opened == SHERD_OK && a->journal.books->blocks != 0))
        sherd_account_job_fail(job, SHERD_CONFLICT, "this cluster has a ledger of its own");
    else if (opened == SHERD_OK)
        opened = sherd_journal_begin_restore(&a->journal);
    if (job->outcome != SHERD_OK) return;
    if (opened == SHERD_OK)
        sherd_views_answer(a->journal.books, NULL, job);
    else
        sherd_account_job_fail_storage(job, opened);
}

static enum sherd_outcome adopt_ledger(struct sherd_accountant *a, struct sherd_account_job *job)
{
    enum sherd_outcome outcome = sherd_journal_load_restored(&a->journal);
    const struct sherd_books *books = a->journal.books;

    /* A damaged ledger is then dealt with like any other. */
    if (outcome == SHERD_LOST) sherd_journal_end_restore(&a->journal);
    if (outcome == SHERD_OK && books->blocks != 0 &&
        !sherd_books_has_command(books, job->request.id)) {
        sherd_meters_read(a->meters, books, COMMAND_PATIENCE_MS);

        struct sherd_cluster_use use = sherd_meters_use(a->meters);

        if (!sherd_commands_adopt(sherd_journal_begin(&a->journal), map_of(a), &use, job))
            return job->outcome;
        outcome = commit(a, SHERD_CHARGES_ALL);
    }
    return outcome == SHERD_OK ? sherd_journal_end_restore(&a->journal) : outcome;
}

static void end_restore(struct sherd_accountant *a, struct sherd_account_job *job,
                        enum sherd_outcome opened)
{
    if (opened == SHERD_LOST && a->journal.is_being_restored) opened = adopt_ledger(a, job);
    if (opened == SHERD_OK) {
        atomic_store(&a->config.desk->is_ledger_abandoned, false);
        if (put_into_force(a, job)) sherd_views_answer(a->journal.books, NULL, job);
        return;
    }
    sherd_journal_forget(&a->journal);
    if (job->outcome == SHERD_OK) sherd_account_job_fail_storage(job, opened);
}

/* Jobs */

static bool is_permitted(struct sherd_account_job *job)
{
    if (sherd_account_is_command(job->request.action) && job->rights.role < SHERD_ROLE_ADMIN)
        return sherd_account_job_fail(job, SHERD_DENIED, "only an administrator may do this");
    if (job->request.action == SHERD_ACCOUNT_BLOCKS && job->rights.role < SHERD_ROLE_GATEWAY)
        return sherd_account_job_fail(job, SHERD_DENIED,
                                      "only administrators and gateways may read the whole ledger");
    return true;
}

static void serve_blocks(struct sherd_accountant *a, struct sherd_account_job *job)
{
    enum sherd_outcome outcome = find_ledger(a);

    if (outcome == SHERD_OK)
        sherd_history_answer_blocks(&a->store, job);
    else if (outcome == SHERD_NO_NAMESPACE)
        sherd_account_job_fail(job, SHERD_NOT_FOUND,
                               "there is no ledger; `sherd accounting on` starts one");
    else
        sherd_account_job_fail_storage(job, outcome);
}

static bool asks_for_account(const struct sherd_account_job *job)
{
    return job->request.action == SHERD_ACCOUNT_TENANTS ||
           job->request.action == SHERD_ACCOUNT_STATEMENT;
}

static bool fits_terms(const struct sherd_books *books, struct sherd_account_job *job)
{
    uint8_t action = job->request.action;

    return books->terms.is_on || action == SHERD_ACCOUNT_STATE || action == SHERD_ACCOUNT_ON ||
           action == SHERD_ACCOUNT_OFF || (asks_for_account(job) && books->blocks != 0) ||
           sherd_account_job_fail(job, SHERD_CONFLICT,
                                  "accounting is off; `sherd accounting on` turns it on");
}

/* Answers show only what the ledger has, so no crash can take anything back. */
static void serve_from_books(struct sherd_accountant *a, struct sherd_account_job *job)
{
    if (sherd_account_is_command(job->request.action) && a->journal.is_loaded && !carry_out(a, job))
        return;
    if (asks_for_account(job) && a->journal.books->terms.is_on &&
        sherd_clock_now_us() >= a->priced_us + BUSY_BLOCK_US) {
        a->priced_us = sherd_clock_now_us(); /* also after a failure, which takes long */
        sherd_meters_read(a->meters, a->journal.books, ROUND_PATIENCE_MS);
        enter_use(a, SHERD_CHARGES_PRICED);
        grant_budgets(a, ROUND_PATIENCE_MS); /* Earnings that are shown can be spent at once. */
    }
    if (job->request.action == SHERD_ACCOUNT_STATEMENT)
        sherd_history_answer_statement(&a->store, a->journal.books, job);
    else
        sherd_views_answer(a->journal.books, a->client ? &map_of(a)->namespaces : NULL, job);
}

static void serve(struct sherd_accountant *a, struct sherd_account_job *job)
{
    uint8_t action = job->request.action;

    if (!is_permitted(job)) return;
    if (action == SHERD_ACCOUNT_BLOCKS) {
        serve_blocks(a, job);
        return;
    }

    enum sherd_outcome outcome = open_books(a);

    if (outcome == SHERD_NO_NAMESPACE &&
        (action == SHERD_ACCOUNT_ON || action == SHERD_ACCOUNT_BEGIN_RESTORE))
        outcome = create_ledger(a, job);
    if (job->outcome != SHERD_OK) return;
    if (action == SHERD_ACCOUNT_BEGIN_RESTORE)
        begin_restore(a, job, outcome);
    else if (action == SHERD_ACCOUNT_END_RESTORE)
        end_restore(a, job, outcome);
    else if (outcome == SHERD_LOST && action == SHERD_ACCOUNT_OFF)
        turn_off_without_books(a, job);
    else if (outcome == SHERD_LOST && a->journal.is_being_restored)
        sherd_account_job_fail(job, SHERD_CONFLICT,
                               "the ledger is being restored; if that restore has failed, run it "
                               "again");
    else if (outcome != SHERD_OK && outcome != SHERD_NO_NAMESPACE)
        sherd_account_job_fail_storage(job, outcome);
    else if (fits_terms(a->journal.books, job))
        serve_from_books(a, job);
}

/* The thread */

/* The storage audit runs from the engine's alarms, so the engine is polled between rounds too. */
static void wait_for_work(struct sherd_accountant *a)
{
    struct sherd_engine *engine = a->is_at_rest ? NULL : a->store.engine;
    struct pollfd fds[] = {
        {.fd = a->config.desk->accountant_fd,         .events = POLLIN},
        {.fd = engine ? sherd_engine_fd(engine) : -1, .events = POLLIN},
    };
    int timeout_ms = a->is_at_rest ? -1 : (int)sherd_clock_ms_until(a->round_us);
    int engine_ms = engine ? sherd_engine_next_timeout_ms(engine) : -1;

    /* Taking a job may have cleared the signal to stop. */
    if (atomic_load(a->store.is_stopping)) return;
    poll(fds, 2, engine_ms >= 0 ? MIN(engine_ms, timeout_ms) : timeout_ms);
    if (engine) sherd_engine_poll(engine, 0);
}

void *sherd_accountant_run(void *accountant)
{
    struct sherd_accountant *a = accountant;

    while (!atomic_load(a->store.is_stopping)) {
        struct sherd_account_job *job = sherd_desk_take(a->config.desk, &a->map, &a->is_map_new);

        if (a->map.has_ledger && a->is_map_new) a->is_at_rest = false;
        if (job) {
            serve(a, job);
            sherd_desk_finish(a->config.desk, job);
        }
        if (!a->is_at_rest && sherd_clock_now_us() >= a->round_us) run_round(a);
        wait_for_work(a);
    }
    disconnect(a);
    return NULL;
}
