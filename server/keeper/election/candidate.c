#include "server/keeper/election/candidate.h"

#include <bsd/string.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "server/keeper/election/lookout.h"
#include "server/keeper/keeper.h"
#include "server/keeper/thread.h"
#include "server/settings/reload.h"

enum {
    LOOK_MS = 200,
    YIELD_MS = 2000,    /* for which a badly connected server leaves a free lease to the others */
    UNHEARD_MS = 3000,  /* of silence, before a keeper is challenged and before it gives way */
    STAY_OUT_MS = 6000, /* after it has given way */
    RETRY_MS = 1000,    /* after it could not take office */
    FOUNDER_MS = 5000,  /* by which the server that has --init may start later than this one */
    QUIET_MS = 1000,    /* a problem that passes sooner is not logged */
};

struct sherd_candidate {
    const struct sherd_conf *conf; /* of the start */
    struct sherd_access *access;
    struct sherd_bulletin stats;
    int wake; /* an eventfd */
    _Atomic bool is_stopping, is_standing;
    _Atomic uint64_t node_cluster;

    /* While the thread runs. */
    bool is_running;
    pthread_t thread;
    void *zmq_context;
    const struct sherd_progress *progress;
    struct sherd_signals *signals;

    /* The thread's. */
    struct sherd_conf *reread; /* NULL, or `conf` with the nodes and etcd as read last */
    uint64_t reloads;          /* sherd_reload_count(), as handled */
    struct sherd_lookout lookout;
    struct sherd_office office; /* while `keeper` is set */
    struct sherd_keeper *keeper;
    bool was_eligible, has_seen_move;
    uint64_t term, term_ms;                  /* of the lease as seen last, and since when */
    uint64_t campaign_ms;                    /* there is no campaign before this */
    char failure[SHERD_KEEPER_PROBLEM_SIZE]; /* of the last attempt to take office, or "" */
    char logged[SHERD_KEEPER_PROBLEM_SIZE];
    uint64_t untroubled_ms;
};

static uint64_t now_ms(void) { return sherd_clock_now_us() / 1000; }

/* The configuration */

static void free_conf(struct sherd_conf *conf)
{
    sherd_conf_fini(conf);
    free(conf);
}

/* Returns NULL if the file cannot be used. Only its nodes and etcd count without a restart. */
static struct sherd_conf *read_conf(const struct sherd_candidate *c,
                                    int (*source)(struct sherd_conf *out))
{
    struct sherd_conf *conf = malloc(sizeof(*conf));
    struct sherd_conf file;

    if (!conf || source(&file) < 0) {
        free(conf);
        return NULL;
    }
    *conf = *c->conf;
    conf->etcd = file.etcd;
    conf->nodes = file.nodes;
    conf->node_count = file.node_count;
    file.nodes = NULL;
    sherd_conf_fini(&file);
    return conf;
}

/* The keeper must not use the old one any more. */
static void take_conf(struct sherd_candidate *c, struct sherd_conf *conf)
{
    free_conf(c->reread);
    c->lookout.conf = c->reread = conf;
}

/* In office */

static void leave_office(struct sherd_candidate *c)
{
    if (!c->keeper) return;
    sherd_keeper_stop(c->keeper);
    c->keeper = NULL;
    sherd_office_end(&c->office);
    c->lookout.view = (struct sherd_lease_view){0};
    c->lookout.prospect = SHERD_PROSPECT_UNKNOWN;
    log_info("keeper: this server is the keeper no more");
}

static int start_keeper(struct sherd_candidate *c)
{
    struct sherd_conf *conf = read_conf(c, sherd_reload_read);

    if (conf) {
        conf->etcd = c->lookout.conf->etcd; /* with which the lease was opened */
        take_conf(c, conf);
    }

    const struct sherd_keeper_config config = {.conf = c->lookout.conf,
                                               .node_endpoint = c->lookout.node_endpoint,
                                               .origin = c->lookout.origin,
                                               .office = &c->office,
                                               .access = c->access,
                                               .zmq_context = c->zmq_context,
                                               .sightings = &c->signals->sightings,
                                               .stats = &c->stats};
    return sherd_keeper_start(&config, &c->keeper, c->failure);
}

static void take_office(struct sherd_candidate *c)
{
    struct sherd_lookout *l = &c->lookout;
    int rc = sherd_office_begin(&c->office, l->lease, (uint16_t)l->conf->self);

    c->failure[0] = '\0';
    if (rc == -EBUSY) return;
    c->campaign_ms = now_ms() + RETRY_MS;
    if (rc < 0) {
        snprintf(c->failure, sizeof(c->failure), "the lease cannot be taken: %.400s",
                 sherd_lease_error(l->lease));
        return;
    }
    sherd_lookout_judge(l); /* The map may have changed hands since the look. */
    if (!sherd_lookout_may_campaign(l) || start_keeper(c) < 0) {
        sherd_office_end(&c->office);
        return;
    }
    log_info("keeper: this server is the keeper, at %s, with its state in %s",
             sherd_keeper_endpoint(c->keeper), sherd_lease_place(l->lease));
}

static bool is_stuck(const struct sherd_candidate *c)
{
    return c->progress->stuck_ms >= SHERD_STUCK_MS;
}

static void hold_office(struct sherd_candidate *c)
{
    struct sherd_lease_view view;

    if (!sherd_office_renew(&c->office)) {
        leave_office(c);
        return;
    }

    bool is_cut_off = sherd_keeper_heard_most_ms(c->keeper) + UNHEARD_MS <= now_ms();
    if (!is_cut_off && !is_stuck(c) && c->lookout.prospect == SHERD_PROSPECT_OURS) return;

    int rc = sherd_lease_look(sherd_office_lock(&c->office), &view);
    if (rc == 0 && view.has_map && c->lookout.prospect != SHERD_PROSPECT_OURS)
        sherd_lookout_judge(&c->lookout); /* The keeper has stored its first map. */
    sherd_office_unlock(&c->office);
    if (rc < 0 || !view.is_challenged || (!is_cut_off && !is_stuck(c))) return;
    log_warn("keeper: gives way to a better connected server, because %s",
             is_cut_off ? "it hears at most half of the nodes" : "its node serves no requests");
    leave_office(c);
    c->campaign_ms = now_ms() + STAY_OUT_MS;
}

/* Out of office */

static bool is_well_connected(const struct sherd_candidate *c)
{
    const struct sherd_conf *conf = c->conf;
    uint64_t now = now_ms();
    size_t members = 0, reached = 0;

    for (size_t i = 0; i < SHERD_NODES_MAX; i++) {
        if (!sherd_progress_counts_node(c->progress, conf->node_count, i)) continue;
        members++;
        reached +=
            (int)i == conf->self || sherd_progress_is_recent(c->progress->reached_ms[i], now);
    }
    return 2 * reached > members && !is_stuck(c);
}

static void challenge_if_unheard(struct sherd_candidate *c)
{
    uint64_t heard_ms = c->progress->keeper_heard_ms;

    if (c->lookout.view.is_challenged || !is_well_connected(c)) return;
    if (now_ms() < (heard_ms > c->term_ms ? heard_ms : c->term_ms) + UNHEARD_MS) return;
    if (sherd_lease_challenge(c->lookout.lease, c->term) == 0)
        log_warn("keeper: node %u holds the lease but does not answer, and is asked to give way",
                 c->lookout.view.node);
}

static void watch(struct sherd_candidate *c)
{
    struct sherd_lookout *l = &c->lookout;
    bool is_standing = c->is_standing;
    uint64_t cluster = atomic_exchange(&c->node_cluster, 0);

    if (cluster != 0 && cluster != l->cluster) {
        l->cluster = cluster;
        l->prospect = SHERD_PROSPECT_UNKNOWN;
    }
    sherd_lookout_look(l);

    bool is_eligible = is_standing && sherd_lookout_may_campaign(l);
    if (l->view.term != c->term || !c->was_eligible) c->term_ms = now_ms();
    c->term = l->view.term;
    c->was_eligible = is_eligible;
    if (c->term != 0) c->failure[0] = '\0';
    if (!is_eligible || now_ms() < c->campaign_ms) return;
    if (c->term != 0)
        challenge_if_unheard(c);
    else if (is_well_connected(c) || now_ms() >= c->term_ms + YIELD_MS)
        take_office(c);
}

/* The thread */

static void reconfigure(struct sherd_candidate *c, struct sherd_conf *conf)
{
    struct sherd_lookout *l = &c->lookout;
    bool is_etcd_new = memcmp(&conf->etcd, &l->conf->etcd, sizeof(conf->etcd)) != 0;

    if (is_etcd_new && l->lease == l->etcd) leave_office(c);
    if (c->keeper) sherd_keeper_reconfigure(c->keeper, conf);
    take_conf(c, conf);
    if (is_etcd_new || !l->etcd) sherd_lookout_open_etcd(l);
}

/* A server that finds its folder moved to etcd need not wait for a signal to learn where that is.
 */
static void follow_file(struct sherd_candidate *c)
{
    uint64_t reloads = sherd_reload_count();
    struct sherd_conf *conf = NULL;

    if (reloads != c->reloads) {
        conf = read_conf(c, sherd_reload_copy);
        c->reloads = reloads;
    } else if (c->lookout.view.has_moved && !c->has_seen_move) {
        conf = read_conf(c, sherd_reload_read);
        c->has_seen_move = true;
    }
    if (conf) reconfigure(c, conf);
}

static void log_problem(struct sherd_candidate *c, const char *problem)
{
    bool is_empty = c->lookout.prospect == SHERD_PROSPECT_EMPTY;
    uint64_t quiet_ms = is_empty ? FOUNDER_MS : QUIET_MS;

    if (!problem[0]) c->untroubled_ms = now_ms();
    if (problem[0] && now_ms() < c->untroubled_ms + quiet_ms) return;
    if (problem[0] && strcmp(problem, c->logged) != 0) {
        /* A node that knows no cluster may just have started before the one that has --init. */
        if (is_empty && c->lookout.cluster == 0)
            log_warn("keeper: %s", problem);
        else
            log_error("keeper: %s", problem);
    }
    strlcpy(c->logged, problem, sizeof(c->logged));
}

/* The advice for an empty back end would be wrong while a keeper works, as before a migration. */
static const char *problem_of(const struct sherd_candidate *c)
{
    const struct sherd_lookout *l = &c->lookout;

    if (!l->problem[0]) return c->failure;
    if (l->prospect != SHERD_PROSPECT_EMPTY || now_ms() >= c->progress->keeper_heard_ms + QUIET_MS)
        return l->problem;
    return l->etcd ? "the keeper has its state elsewhere than in this server's etcd; 'sherd keeper "
                     "migrate' moves it there from a folder"
                   : "the keeper has its state elsewhere than in this server's keeper_dir";
}

static void post(struct sherd_candidate *c)
{
    static const struct sherd_conf_etcd no_etcd;
    const struct sherd_lookout *l = &c->lookout;
    struct sherd_keeper_news news = {0};

    if (l->lease ? l->lease == l->etcd : l->conf->etcd.urls[0] != '\0')
        news.backend = SHERD_BACKEND_ETCD;
    else if (l->conf->keeper_dir[0])
        news.backend = SHERD_BACKEND_FOLDER;
    if (c->keeper) {
        news.term = c->office.term;
        news.node = (uint16_t)l->conf->self;
        strlcpy(news.endpoint, sherd_keeper_endpoint(c->keeper), sizeof(news.endpoint));
    } else {
        strlcpy(news.problem, problem_of(c), sizeof(news.problem));
    }
    if (!c->keeper && l->view.term != 0 && l->prospect != SHERD_PROSPECT_FOREIGN &&
        l->prospect != SHERD_PROSPECT_UNKNOWN) {
        news.term = l->view.term;
        news.node = l->view.node;
        memcpy(news.endpoint, l->view.endpoint, sizeof(news.endpoint));
    }
    if (l->prospect == SHERD_PROSPECT_OURS && l->lease == l->etcd && l->lease)
        sherd_keeper_post_set_etcd(&c->signals->keeper, &l->conf->etcd);
    else if (l->prospect == SHERD_PROSPECT_EMPTY || l->prospect == SHERD_PROSPECT_FOREIGN)
        sherd_keeper_post_set_etcd(&c->signals->keeper, &no_etcd);
    sherd_keeper_post_set(&c->signals->keeper, &news);
    log_problem(c, news.problem);
}

/* A campaign is about to be decided, or its winner is about to announce itself. */
static bool is_election_under_way(const struct sherd_candidate *c)
{
    const struct sherd_lookout *l = &c->lookout;

    return !c->keeper && l->lease && !l->view.endpoint[0] && now_ms() < c->term_ms + YIELD_MS &&
           (l->view.term != 0 || c->was_eligible);
}

static void *run(void *context)
{
    struct sherd_candidate *c = context;
    struct pollfd wake = {.fd = c->wake, .events = POLLIN};

    while (!c->is_stopping) {
        eventfd_t count;

        follow_file(c);
        if (c->keeper)
            hold_office(c);
        else
            watch(c);
        post(c);
        if (poll(&wake, 1, is_election_under_way(c) ? LOOK_MS / 4 : LOOK_MS) > 0)
            eventfd_read(c->wake, &count);
    }
    leave_office(c);
    return NULL;
}

/* The owner's calls */

/* A missing folder is most likely a disk that is not mounted, unless the server that has --init is
 * about to make it. */
static int look_first(struct sherd_candidate *c)
{
    struct sherd_lookout *l = &c->lookout;
    int rc = sherd_lookout_open_etcd(l);

    if (rc < 0 || !l->conf->keeper_dir[0] || l->etcd) return rc;
    for (uint64_t end_ms = now_ms() + FOUNDER_MS;; usleep(LOOK_MS / 10 * 1000)) {
        sherd_lookout_look(l);
        if (l->folder || l->prospect != SHERD_PROSPECT_EMPTY || now_ms() >= end_ms) break;
    }
    if (l->folder && l->prospect != SHERD_PROSPECT_UNUSABLE) return 0;
    if (l->folder_error < 0) return l->folder_error;
    log_error("keeper: %s", l->problem);
    return -EINVAL;
}

int sherd_candidate_open(const struct sherd_conf *conf, struct sherd_access *access, bool init,
                         struct sherd_candidate **out)
{
    struct sherd_candidate *c = calloc(1, sizeof(*c));

    if (!c) {
        log_error("keeper: no memory left");
        return -ENOMEM;
    }
    c->conf = conf;
    c->access = access;
    c->untroubled_ms = now_ms();
    c->lookout.conf = conf;
    c->lookout.node_endpoint = conf->nodes[conf->self].endpoint;
    c->lookout.users_name = sherd_users_record_name(access->users);
    if (init) c->lookout.origin = SHERD_KEEPER_INIT;
    if (conf->is_keeper_lost) c->lookout.origin = SHERD_KEEPER_TAKEOVER;
    c->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

    int rc = c->wake < 0 ? -errno : 0;
    if (rc < 0) log_error("keeper: %s", strerror(-rc));
    if (rc == 0) rc = look_first(c);
    if (rc < 0) {
        sherd_candidate_close(c);
        return rc;
    }
    *out = c;
    return 0;
}

void sherd_candidate_close(struct sherd_candidate *c)
{
    if (!c) return;
    sherd_lookout_fini(&c->lookout);
    free_conf(c->reread);
    free(sherd_bulletin_take(&c->stats));
    if (c->wake >= 0) close(c->wake);
    free(c);
}

bool sherd_candidate_fetch_users(struct sherd_candidate *c)
{
    struct sherd_lookout *l = &c->lookout;
    uint8_t *bytes = NULL;
    size_t size = 0;

    sherd_lookout_look(l);
    log_problem(c, l->problem);
    if (!sherd_lookout_may_campaign(l) || l->origin == SHERD_KEEPER_TAKEOVER) return false;

    int rc = sherd_lease_read(l->lease, SHERD_RECORD_USERS, &bytes, &size, NULL);
    if (rc == 0) rc = sherd_users_merge(c->access->users, (struct sherd_bytes){bytes, size});
    free(bytes);
    return rc == 0 || rc == -ENOENT;
}

int sherd_candidate_start(struct sherd_candidate *c, void *zmq_context,
                          const struct sherd_progress *progress, struct sherd_signals *signals)
{
    c->zmq_context = zmq_context;
    c->progress = progress;
    c->signals = signals;
    c->is_stopping = c->is_standing = false;

    int rc = sherd_keeper_thread_start(&c->thread, run, c);
    c->is_running = rc == 0;
    return rc;
}

void sherd_candidate_stand(struct sherd_candidate *c, uint64_t cluster)
{
    c->node_cluster = cluster;
    c->is_standing = true;
    eventfd_write(c->wake, 1);
}

void sherd_candidate_stop(struct sherd_candidate *c)
{
    if (!c->is_running) return;
    c->is_stopping = true;
    eventfd_write(c->wake, 1);
    pthread_join(c->thread, NULL);
    c->is_running = false;
}

struct sherd_bulletin *sherd_candidate_bulletin(struct sherd_candidate *c) { return &c->stats; }
