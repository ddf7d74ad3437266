/* users.c - reads the users from the nodes, and changes them through the keeper. */
#include <bsd/stdlib.h>
#include <errno.h>
#include <sherd/nodes.h>
#include <sherd/users.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/access/roster.h"
#include "client/api/client.h"
#include "client/base/clock.h"

enum {
    LIST_SOURCES = 3,     /* nodes that are asked at once, because any one may be behind */
    LIST_LATE_US = 50000, /* after this time more nodes are asked, or the slower ones are left */
};

/* The requests to one node, or to the keeper. */
struct source {
    uint16_t node;
    struct sherd_roster *roster; /* answers are merged into it; NULL: only `name` is of interest */
    const char *name;
    uint64_t changed_ms; /* of that user, in the last answer */
    enum { SOURCE_IDLE, SOURCE_ASKED, SOURCE_ANSWERED, SOURCE_REFUSED, SOURCE_SILENT } state;
    uint8_t reason;  /* of a refusal */
    uint64_t digest; /* of the roster that it sent last; 0: it has sent none */
    bool has_news;   /* an answer has changed `roster` */
    int error;       /* an answer could not be merged */
};

static int take_roster(struct source *source, struct sherd_bytes encoded)
{
    if (source->roster) return sherd_roster_merge(source->roster, encoded);

    struct sherd_roster roster = {0};
    int rc = sherd_roster_merge(&roster, encoded);
    const struct sherd_user *user = sherd_roster_find(&roster, source->name);

    if (user) source->changed_ms = user->changed_ms;
    sherd_roster_fini(&roster);
    return rc;
}

static void on_answer(void *context, const struct sherd_answer *answer)
{
    struct source *source = context;

    if (!answer) {
        source->state = SOURCE_SILENT;
    } else if (answer->kind == SHERD_STALE && answer->reason == SHERD_REASON_SESSION) {
        source->state = SOURCE_IDLE; /* the node had forgotten this client, and did nothing */
    } else if (answer->kind != SHERD_USERS) {
        source->state = SOURCE_REFUSED;
        source->reason = answer->reason;
    } else if (answer->body.size == 0) {
        source->state = SOURCE_ANSWERED;
    } else {
        int rc = take_roster(source, answer->body);

        source->state = rc < 0 ? SOURCE_SILENT : SOURCE_ANSWERED;
        source->has_news = source->has_news || rc > 0;
        if (rc >= 0) source->digest = sherd_roster_digest(answer->body);
        if (rc == -ENOMEM) source->error = rc;
    }
}

/* A source that is not connected yet becomes idle. */
static int ask(struct sherd_engine *engine, struct source *source,
               const struct sherd_request *request, uint64_t end_us)
{
    int rc = sherd_engine_call(engine, source->node, request, sherd_clock_ms_until(end_us),
                               on_answer, source);

    source->state = rc == 0 ? SOURCE_ASKED : SOURCE_IDLE;
    if (rc == -ENOTCONN && sherd_engine_node_refusal(engine, source->node) == SHERD_DENIED) {
        source->state = SOURCE_REFUSED;
        source->reason = SHERD_REASON_DENIED;
    }
    return rc == -ENOTCONN ? 0 : rc;
}

static struct sherd_request get_users(uint64_t known_digest)
{
    return (struct sherd_request){
        .kind = SHERD_GET_USERS, .since = known_digest, .shard_frame = -1};
}

static bool is_denied(const struct source *source)
{
    return source->state == SOURCE_REFUSED && source->reason == SHERD_REASON_DENIED;
}

static int poll_once(struct sherd_engine *engine)
{
    int rc = sherd_engine_poll(engine, SHERD_POLL_MS);

    return MIN(rc, 0);
}

static uint64_t deadline_us(uint32_t timeout_ms)
{
    return sherd_clock_now_us() + timeout_ms * UINT64_C(1000);
}

/* Returns NULL if there is no memory. */
static struct source *sources_new(size_t count, struct sherd_roster *roster)
{
    struct source *sources = calloc(count, sizeof(*sources));

    for (size_t i = 0; sources && i < count; i++)
        sources[i] = (struct source){.node = (uint16_t)i, .roster = roster};
    return sources;
}

/* Returns `rc`, or else the first error of a source. */
static int sources_free(struct sherd_engine *engine, struct source *sources, size_t count, int rc)
{
    for (size_t i = 0; i < count; i++) {
        sherd_engine_cancel(engine, &sources[i]);
        if (rc == 0) rc = sources[i].error;
    }
    free(sources);
    return rc;
}

/* Listing */

struct tally {
    size_t asked, answered, denied;
};

static struct tally tally_of(const struct source *sources, size_t count)
{
    struct tally tally = {0};

    for (size_t i = 0; i < count; i++) {
        tally.asked += sources[i].state == SOURCE_ASKED;
        tally.answered += sources[i].state == SOURCE_ANSWERED;
        tally.denied += is_denied(&sources[i]);
    }
    return tally;
}

/* Asks up to `wanted` more nodes, beginning with a random one. */
static int ask_some(struct sherd_engine *engine, struct source *sources, size_t count,
                    size_t wanted, const struct sherd_request *request, uint64_t end_us)
{
    size_t first = arc4random_uniform((uint32_t)count);
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < count && wanted > 0; i++) {
        struct source *source = &sources[(first + i) % count];

        if (source->state == SOURCE_ASKED || source->state == SOURCE_REFUSED) continue;
        rc = ask(engine, source, request, end_us);
        wanted -= source->state == SOURCE_ASKED;
    }
    return rc;
}

static int pull(struct sherd_engine *engine, struct source *sources, size_t count,
                uint64_t known_digest, uint64_t end_us, enum sherd_outcome *outcome)
{
    struct sherd_request request = get_users(known_digest);
    uint64_t late_us = 0;
    int rc = 0;

    while (rc == 0) {
        struct tally tally = tally_of(sources, count);
        uint64_t now_us = sherd_clock_now_us();
        bool is_late = tally.asked == 0 || now_us >= late_us;

        if (tally.answered != 0)
            *outcome = SHERD_OK;
        else
            *outcome = tally.denied == count ? SHERD_DENIED : SHERD_NO_QUORUM;
        if (*outcome == SHERD_NO_QUORUM && sherd_engine_refusal(engine) != SHERD_OK)
            *outcome = sherd_engine_refusal(engine);
        if (now_us >= end_us || (is_late && *outcome != SHERD_NO_QUORUM)) break;
        if (is_late) {
            late_us = now_us + LIST_LATE_US;
            rc = ask_some(engine, sources, count, LIST_SOURCES, &request, end_us);
        }
        if (rc == 0) rc = poll_once(engine);
    }
    return rc;
}

static int digest_of(const struct sherd_roster *roster, uint64_t *out)
{
    void *encoded = NULL;
    size_t size = 0;
    int rc = sherd_roster_encode(roster->users, roster->count, &encoded, &size);

    *out = rc == 0 ? sherd_roster_digest((struct sherd_bytes){encoded, size}) : 0;
    free(encoded);
    return rc;
}

int sherd_user_list_update(struct sherd_client *c, struct sherd_user_list *list,
                           enum sherd_outcome *outcome)
{
    struct sherd_engine *engine = sherd_client_engine(c);
    uint64_t end_us = deadline_us(sherd_client_timeout_ms(c));
    struct sherd_roster roster = {list->users, list->count};
    struct sherd_cluster_info cluster;
    int rc = sherd_cluster_describe(c, outcome, &cluster);

    if (rc < 0 || *outcome != SHERD_OK) return rc;

    struct source *sources = sources_new(cluster.node_count, &roster);
    if (!sources) return -ENOMEM;
    rc = pull(engine, sources, cluster.node_count, list->digest, end_us, outcome);

    bool needs_digest = list->digest == 0 && *outcome == SHERD_OK;
    for (size_t i = 0; i < cluster.node_count; i++)
        needs_digest = needs_digest || sources[i].has_news;
    list->users = roster.users;
    list->count = roster.count;
    if (needs_digest && digest_of(&roster, &list->digest) < 0) rc = -ENOMEM;
    return sources_free(engine, sources, cluster.node_count, rc);
}

/* Storing */

/* Repeats the request until the keeper answers or the time is over. Sets *was_lost if a request
 * went out whose answer did not come. */
static int ask_keeper(struct sherd_engine *engine, struct source *keeper,
                      const struct sherd_request *request, uint64_t end_us, bool *was_lost)
{
    int rc = 0;

    keeper->state = SOURCE_IDLE;
    while (rc == 0 && keeper->state != SOURCE_ANSWERED && keeper->state != SOURCE_REFUSED) {
        if (keeper->state == SOURCE_SILENT) *was_lost = true;
        if (keeper->state != SOURCE_ASKED) {
            if (sherd_clock_now_us() >= end_us) break;
            rc = ask(engine, keeper, request, end_us);
        }
        if (rc == 0) rc = poll_once(engine);
        if (sherd_engine_node_refusal(engine, SHERD_KEEPER) == SHERD_INCOMPATIBLE) break;
    }
    sherd_engine_cancel(engine, keeper);
    return rc;
}

/* Whether the keeper has shown the record that storing `user` makes. */
static bool is_stored(const struct sherd_roster *shown, struct sherd_user *user)
{
    const struct sherd_user *present = sherd_roster_find(shown, user->name);
    struct sherd_user wanted = *user;

    if (!present || present->changed_ms <= user->changed_ms) return false;
    wanted.changed_ms = present->changed_ms;
    if (sherd_roster_compare(&wanted, present) != 0) return false;
    *user = wanted;
    return true;
}

static enum sherd_outcome outcome_of_failure(const struct source *keeper)
{
    if (keeper->state == SOURCE_ANSWERED) return SHERD_UNCERTAIN;
    if (keeper->state != SOURCE_REFUSED) return SHERD_NO_QUORUM;
    switch (keeper->reason) {
    case SHERD_REASON_DENIED: return SHERD_DENIED;
    case SHERD_REASON_EXISTS: return SHERD_CONFLICT;
    case SHERD_REASON_FULL: return SHERD_FULL;
    case SHERD_REASON_STORE_FULL: return SHERD_UNCERTAIN; /* its file may hold the record */
    case SHERD_REASON_MISSING: return SHERD_BAD_ARGUMENT;
    default: return SHERD_NO_QUORUM;
    }
}

/* The request is conditional, so it can be repeated after a lost answer. The repeat may then
 * conflict with the first attempt, which the keeper's roster reveals. */
int sherd_user_store(struct sherd_client *c, struct sherd_user *user, enum sherd_outcome *outcome)
{
    struct sherd_engine *engine = sherd_client_engine(c);
    uint64_t end_us = deadline_us(sherd_client_timeout_ms(c));
    struct sherd_roster shown = {0};
    struct source keeper = {.node = SHERD_KEEPER, .roster = &shown};
    struct sherd_request request = {.kind = SHERD_SET_USER, .shard_frame = -1};
    void *body = NULL;
    bool was_lost = false;
    int rc = sherd_engine_check_poll(engine);

    *outcome = SHERD_BAD_ARGUMENT;
    if (rc < 0 || sherd_user_fault(user)) return rc;
    rc = sherd_roster_encode(user, 1, &body, &request.body.size);
    request.body.data = body;
    if (rc == 0) rc = ask_keeper(engine, &keeper, &request, end_us, &was_lost);
    *outcome = was_lost ? SHERD_UNCERTAIN : outcome_of_failure(&keeper);
    if (rc == 0 && was_lost && keeper.state == SOURCE_REFUSED) {
        request = get_users(0);
        rc = ask_keeper(engine, &keeper, &request, end_us, &was_lost);
    }
    if (sherd_engine_node_refusal(engine, SHERD_KEEPER) == SHERD_INCOMPATIBLE)
        *outcome = SHERD_INCOMPATIBLE;
    if (is_stored(&shown, user)) *outcome = SHERD_OK;
    sherd_roster_fini(&shown);
    free(body);
    return rc;
}

/* Waiting for the nodes */

/* A caller that has revoked or replaced its own key is denied by the keeper, and by exactly those
 * nodes that no longer accept that key. */
static bool knows(const struct source *source, const struct source *keeper,
                  const struct sherd_user *user)
{
    return source->changed_ms >= user->changed_ms || (is_denied(source) && is_denied(keeper));
}

/* Asks the nodes that are behind, and also the keeper if one of them denies the caller. */
static int ask_again(struct sherd_engine *engine, struct source *sources, size_t count,
                     const bool *is_behind, uint64_t end_us)
{
    bool is_any_denied = tally_of(sources, count).denied != 0;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i <= count; i++) {
        struct sherd_request request = get_users(sources[i].digest);
        bool is_wanted = i < count ? is_behind[i] : is_any_denied && !is_denied(&sources[i]);

        if (is_wanted && sources[i].state != SOURCE_ASKED)
            rc = ask(engine, &sources[i], &request, end_us);
    }
    return rc;
}

int sherd_user_await(struct sherd_client *c, const struct sherd_user *user, uint32_t timeout_ms,
                     bool *is_behind, size_t count)
{
    struct sherd_engine *engine = sherd_client_engine(c);
    uint64_t end_us = deadline_us(timeout_ms);
    uint64_t ask_us = 0;
    size_t behind = count;
    int rc = count <= SHERD_NODES_MAX ? sherd_engine_check_poll(engine) : -EINVAL;

    if (rc < 0) return rc;

    struct source *sources = sources_new(count + 1, NULL); /* the nodes, and then the keeper */
    if (!sources) return -ENOMEM;
    sources[count].node = SHERD_KEEPER;
    for (size_t i = 0; i <= count; i++)
        sources[i].name = user->name;
    for (size_t i = 0; i < count; i++) {
        is_behind[i] = !sherd_member_is_removed(c, (uint16_t)i);
        behind -= !is_behind[i];
    }
    while (rc == 0 && behind != 0 && sherd_clock_now_us() < end_us) {
        if (sherd_clock_now_us() >= ask_us) {
            ask_us = deadline_us(SHERD_POLL_MS);
            rc = ask_again(engine, sources, count, is_behind, end_us);
        }
        if (rc == 0) rc = poll_once(engine);
        for (size_t i = 0; i < count; i++) {
            if (!is_behind[i] || !knows(&sources[i], &sources[count], user)) continue;
            is_behind[i] = false;
            behind--;
        }
    }
    return sources_free(engine, sources, count + 1, rc);
}
