/* faults.c - what happens to nodes of a local cluster while a benchmark runs. */
#include "bench/load/faults.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "bench/cluster/cluster.h"
#include "bench/cluster/node.h"
#include "bench/loopback.h"

enum {
    NODES_MAX = 256,
    MILLION = 1000000,          /* of a run: all of it */
    WARMUP = -1,                /* ... and what comes before it */
    LOOK_EVERY_MS = 20,         /* of what is due */
    LOOK_UNDER_LOAD_MS = 200,   /* at the nodes: that takes from the operations that are measured */
    WELL_FOR_MS = 1000,         /* who was paused needs a moment to learn what he missed */
    TELL_AFTER_NS = 2000000000, /* the end of the run */
    GIVE_UP_MS = 120000,
    LET_GO_NS = 1000000,
};

enum what { KILL, START, START_EMPTY, PAUSE, SLOW };

struct fault {
    const char *text;
    int when; /* millionths of the run */
    enum what what;
    unsigned node;
    uint64_t ms; /* PAUSE, SLOW */
};

struct bench_faults {
    const struct bench_options *options;
    struct sherd_client *client;
    unsigned node_count;
    struct bench_node before[NODES_MAX];
    bool dead[NODES_MAX];
    uint64_t paused_until_ns[NODES_MAX];
    struct fault list[BENCH_FAULTS_MAX]; /* in the order in which they happen */
    size_t count;
    pid_t slow[BENCH_FAULTS_MAX]; /* who holds nodes back */
    size_t slow_count;
    atomic_int done; /* millionths of the run */
    atomic_bool ended, failed;
    pthread_t thread;
    int code;
    struct bench_faults_report report;
};

/* ---- What was asked for ---- */

static bool parse_when(const char *text, int *out)
{
    char *end = NULL;
    double percent = strtod(text, &end);

    if (strcmp(text, "warmup") == 0) {
        *out = WARMUP;
        return true;
    }
    if (end == text || strcmp(end, "%") != 0 || !(percent >= 0 && percent <= 100)) return false;
    *out = (int)(percent * MILLION / 100);
    return true;
}

static bool parse_what(const struct bench_faults *f, const char *text, struct fault *out)
{
    static const char *const names[] = {"kill", "start", "start-empty", "pause", "slow"};
    size_t size = strcspn(text, ":");
    char *end = NULL;
    unsigned long node;
    unsigned what = 0;

    while (what < LEN(names) &&
           (strlen(names[what]) != size || memcmp(names[what], text, size) != 0))
        what++;
    if (what == LEN(names) || text[size] != ':' || text[size + 1] < '0' || text[size + 1] > '9')
        return false;
    node = strtoul(text + size + 1, &end, 10);
    out->what = (enum what)what;
    out->node = (unsigned)node;
    if (node >= f->node_count) return false;
    return what >= PAUSE ? *end == ':' && bench_parse_ms(end + 1, &out->ms) : *end == '\0';
}

/* Behind those that are due before it, or at the same time and were named before it. */
static void insert(struct bench_faults *f, const struct fault *fault)
{
    size_t at = f->count++;

    for (; at > 0 && f->list[at - 1].when > fault->when; at--)
        f->list[at] = f->list[at - 1];
    f->list[at] = *fault;
}

static int parse_all(struct bench_faults *f)
{
    const struct bench_options *o = f->options;

    for (size_t i = 0; i < o->fault_count; i++) {
        struct fault fault = {.text = o->faults[i]};
        if (!parse_when(o->at[i], &fault.when))
            return bench_fail(
                BENCH_USAGE, "--at must be a share of the run such as 33%%, or warmup, not '%.60s'",
                o->at[i]);
        if (!parse_what(f, fault.text, &fault))
            return bench_fail(
                BENCH_USAGE,
                "no fault '%.60s': kill:N, start:N, start-empty:N, pause:N:5s or slow:N:50ms, "
                "with a node below %u",
                fault.text, f->node_count);
        insert(f, &fault);
    }
    return 0;
}

/* A fault that cannot be done would end the run without a result. Who holds a slow node back would
 * end its pause at once, and knows nothing of its next process. */
static int check_order(const struct bench_faults *f)
{
    bool dead[NODES_MAX] = {0}, slow[NODES_MAX] = {0};

    for (const struct fault *fault = f->list; fault < f->list + f->count; fault++) {
        bool is_dead = dead[fault->node];
        if (slow[fault->node] && fault->what != KILL)
            return bench_fail(BENCH_USAGE, "%.60s: the node is slow then", fault->text);
        if (is_dead ? fault->what >= PAUSE : fault->what == START)
            return bench_fail(BENCH_USAGE, "%.60s: the node is %s then", fault->text,
                              is_dead ? "dead" : "running");
        dead[fault->node] = fault->what == KILL;
        slow[fault->node] |= fault->what == SLOW;
    }
    return 0;
}

/* ---- Doing it ---- */

/* The server's process; 0: it does not run. While it does, there is a lock on the file that `sherd
 * cluster` reads; else the number may be anybody's by now. */
static pid_t process_of(const struct bench_faults *f, unsigned node)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    char path[BENCH_PATH_SIZE];
    int pid = 0;
    FILE *in;

    snprintf(path, sizeof(path), "%s/node-%u.pid", f->options->dir, node);
    in = fopen(path, "re");
    if (in == NULL) return 0;
    if (fscanf(in, "%d", &pid) != 1 || fcntl(fileno(in), F_OFD_GETLK, &lock) < 0 ||
        lock.l_type == F_UNLCK)
        pid = 0;
    fclose(in);
    return pid;
}

/* Only what may follow a fork is called here. */
static _Noreturn void resume_later(pid_t server, uint64_t ms)
{
    struct timespec left = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};

    if (fork() != 0) _exit(0); /* nobody has to wait for the other one */
    setsid();                  /* nor does it end with us */
    while (nanosleep(&left, &left) < 0 && errno == EINTR)
        continue;
    kill(server, SIGCONT);
    _exit(0);
}

static int pause_node(struct bench_faults *f, const struct fault *fault)
{
    pid_t server = process_of(f, fault->node), child;

    if (server == 0 || kill(server, SIGSTOP) < 0)
        return bench_fail(BENCH_ENVIRONMENT, "node %u does not run", fault->node);
    f->paused_until_ns[fault->node] = bench_now_ns() + fault->ms * 1000000;
    child = fork();
    if (child == 0) resume_later(server, fault->ms);
    if (child > 0 && waitpid(child, NULL, 0) == child) return 0;
    kill(server, SIGCONT);
    return bench_fail(BENCH_ENVIRONMENT, "cannot pause a node: %s", strerror(errno));
}

/* The same again and again, until SIGTERM. */
static _Noreturn void hold_back(pid_t parent, pid_t server, uint64_t ms)
{
    const struct timespec held = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000},
                          let_go = {0, LET_GO_NS};
    sigset_t end;
    int told = 0;

    setsid(); /* Ctrl-C must not end it between stop and go */
    sigemptyset(&end);
    sigaddset(&end, SIGTERM);
    sigprocmask(SIG_BLOCK, &end, NULL);
    bench_end_with(parent, SIGTERM);
    while (told != SIGTERM && kill(server, SIGSTOP) == 0) {
        told = sigtimedwait(&end, NULL, &held);
        kill(server, SIGCONT);
        if (told != SIGTERM) told = sigtimedwait(&end, NULL, &let_go);
    }
    _exit(0);
}

static int slow_node(struct bench_faults *f, const struct fault *fault)
{
    pid_t server = process_of(f, fault->node), self = getpid(), child;

    if (server == 0) return bench_fail(BENCH_ENVIRONMENT, "node %u does not run", fault->node);
    child = fork();
    if (child == 0) hold_back(self, server, fault->ms);
    if (child < 0) return bench_fail(BENCH_ENVIRONMENT, "cannot fork: %s", strerror(errno));
    f->slow[f->slow_count++] = child;
    return 0;
}

/* They are slow until the run is over. */
static void end_slow(struct bench_faults *f)
{
    while (!atomic_load(&f->ended))
        bench_sleep_ms(LOOK_EVERY_MS);
    for (size_t i = 0; i < f->slow_count; i++) {
        kill(f->slow[i], SIGTERM);
        waitpid(f->slow[i], NULL, 0);
    }
}

/* No operation would meet it, and the run would seem to have survived it. */
static int check_in_time(const struct bench_faults *f, const struct fault *fault)
{
    if (atomic_load(&f->done) < MILLION || fault->when == MILLION) return 0;
    return bench_fail(BENCH_FAILED, "the run was over before %s", fault->text);
}

/* `how`: kill or wipe. That takes a moment, in which a short run may end. */
static int end_node(struct bench_faults *f, const struct fault *fault, const char *how)
{
    int code = bench_cluster_run(f->options, how, fault->node);

    if (code != 0) return code;
    f->dead[fault->node] = true;
    f->paused_until_ns[fault->node] = 0;
    return check_in_time(f, fault);
}

static int start_node(struct bench_faults *f, const struct fault *fault)
{
    int code = bench_cluster_run(f->options, "start", fault->node);

    if (code == 0) f->dead[fault->node] = false;
    return code;
}

static int do_fault(struct bench_faults *f, const struct fault *fault)
{
    int code = check_in_time(f, fault);

    if (code != 0) return code;
    /* Whichever ended first would end both. */
    if (fault->what >= PAUSE && bench_now_ns() < f->paused_until_ns[fault->node])
        return bench_fail(BENCH_FAILED, "%.60s: the node is still paused", fault->text);
    switch (fault->what) {
    case KILL: return end_node(f, fault, "kill");
    case START: return start_node(f, fault);
    case START_EMPTY:
        code = end_node(f, fault, "wipe");
        return code != 0 ? code : start_node(f, fault);
    case PAUSE: return pause_node(f, fault);
    case SLOW: break;
    }
    return slow_node(f, fault);
}

/* Who is paused does not answer. Votes count together: slots may have gone to a spare. */
static bool is_protected(struct bench_faults *f)
{
    uint64_t voting = 0, voting_before = 0;

    for (unsigned i = 0; i < f->node_count; i++) {
        struct bench_node now = {0};
        if (bench_node_look(f->client, i, &now) != 0) return false;
        if (now.learning + now.sealing + now.unclean + now.to_repair > 0) return false;
        voting += now.voting;
        voting_before += f->before[i].voting;
    }
    return voting >= voting_before;
}

/* From `since_ns` until all is well, and stays so for a moment. */
static double wait_for_protection(struct bench_faults *f, uint64_t since_ns)
{
    uint64_t well_ns = 0, now = bench_now_ns(), end = now + GIVE_UP_MS * UINT64_C(1000000);
    uint64_t tell_ns = now + TELL_AFTER_NS;

    for (; now < end && !atomic_load(&f->failed); now = bench_now_ns()) {
        if (!atomic_load(&f->ended)) { /* a rebuild gives way to the load: its time counts after */
            tell_ns = now + TELL_AFTER_NS;
            end = now + GIVE_UP_MS * UINT64_C(1000000);
        }
        if (now >= tell_ns) {
            fprintf(stderr,
                    "sherd-bench: waiting until all is protected again, %.0f s more at most\n",
                    (double)(end - now) / 1e9);
            tell_ns = UINT64_MAX;
        }
        if (!is_protected(f))
            well_ns = 0;
        else if (well_ns == 0)
            well_ns = bench_now_ns(); /* the look may have waited for a node */
        else if (now - well_ns >= WELL_FOR_MS * UINT64_C(1000000))
            return (double)(well_ns - since_ns) / 1e9;
        bench_sleep_ms(atomic_load(&f->ended) ? LOOK_EVERY_MS : LOOK_UNDER_LOAD_MS);
    }
    f->code = BENCH_FAILED;
    return -1;
}

/* False: the run failed before. */
static bool wait_until_due(const struct bench_faults *f, const struct fault *fault)
{
    for (;;) {
        if (atomic_load(&f->failed)) return false;
        if (atomic_load(&f->done) >= fault->when) return true;
        bench_sleep_ms(LOOK_EVERY_MS);
    }
}

static void *run_faults(void *context)
{
    struct bench_faults *f = context;
    uint64_t last_ns = 0;

    for (size_t i = 0; i < f->count && f->code == 0 && wait_until_due(f, &f->list[i]); i++) {
        last_ns = bench_now_ns();
        f->code = do_fault(f, &f->list[i]);
    }
    if (f->slow_count > 0) {
        end_slow(f);
        f->report.was_slow = true;
        last_ns = bench_now_ns();
    }
    for (unsigned i = 0; i < f->node_count; i++)
        f->report.dead += f->dead[i];
    if (f->code == 0 && f->report.dead == 0) f->report.protect_s = wait_for_protection(f, last_ns);
    return NULL;
}

/* ---- Its life ---- */

static void free_faults(struct bench_faults *f)
{
    sherd_close(f->client);
    free(f);
}

/* How many nodes there are, and what each votes in. */
static int look_at_all(struct bench_faults *f, const char *conf)
{
    struct sherd_cluster_info info = {0};
    int code = bench_node_client(conf, &f->client);

    if (code == 0) code = bench_node_map(f->client, &info);
    if (code != 0) return code;
    f->node_count = info.node_count < NODES_MAX ? info.node_count : NODES_MAX;
    for (unsigned i = 0; i < f->node_count; i++) {
        if (bench_node_look(f->client, i, &f->before[i]) != 0)
            return bench_fail(BENCH_ENVIRONMENT,
                              "node %u does not answer: --at needs all nodes up at the start", i);
    }
    return 0;
}

int bench_faults_begin(const struct bench_options *o, const char *conf, struct bench_faults **out)
{
    struct bench_faults *f = NULL;
    int code;

    if (o->fault_count == 0) return 0;
    if (o->dir == NULL)
        return bench_fail(BENCH_USAGE,
                          "--at needs --dir: only nodes of a local cluster are harmed");
    f = calloc(1, sizeof(*f));
    if (f == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    f->options = o;
    f->report.protect_s = -1;
    atomic_store(&f->done, WARMUP);
    code = look_at_all(f, conf);
    if (code == 0) code = parse_all(f);
    if (code == 0) code = check_order(f);
    if (code == 0 && pthread_create(&f->thread, NULL, run_faults, f) != 0)
        code = bench_fail(BENCH_ENVIRONMENT, "cannot start a thread");
    if (code == 0)
        *out = f;
    else
        free_faults(f);
    return code;
}

void bench_faults_tell(struct bench_faults *f, double done)
{
    if (f != NULL) atomic_store(&f->done, done < 1 ? (int)(done * MILLION) : MILLION);
}

int bench_faults_end(struct bench_faults *f, bool run_is_good, struct bench_faults_report *out)
{
    int code;

    atomic_store(&f->failed, !run_is_good);
    atomic_store(&f->ended, true);
    bench_faults_tell(f, 1);
    pthread_join(f->thread, NULL);
    *out = f->report;
    code = f->code;
    free_faults(f);
    return code;
}
