#include "server/keeper/accounts/relay.h"

#include <stdlib.h>

#include "server/keeper/thread.h"

/* The thread */

static bool has_ledger(const struct sherd_map *map)
{
    static const char name[SHERD_NAMESPACE_BYTES_MAX] = SHERD_LEDGER_NAMESPACE;

    return sherd_namespaces_named(&map->namespaces, name) != NULL;
}

static bool has_own_map(const struct sherd_keeper_authority *a)
{
    return a->bytes && a->membership.map->version != 0 && !a->membership.config.provisional;
}

static bool post_map(struct sherd_account_relay *relay)
{
    const struct sherd_keeper_authority *a = relay->peers->authority;
    const struct sherd_map *map = a->membership.map;

    if (map->version == relay->map_version) return true;
    if (!sherd_desk_post_map(&relay->desk, (struct sherd_bytes){a->bytes, a->size},
                             has_ledger(map)))
        return false;
    relay->map_version = map->version;
    return true;
}

static void close_desk(struct sherd_account_relay *relay)
{
    sherd_accountant_free(relay->accountant);
    sherd_desk_close(&relay->desk);
    relay->accountant = NULL;
    relay->map_version = 0;
}

/* Returns whether the accountant runs, and has the newest map. */
static bool prepare(struct sherd_account_relay *relay)
{
    const struct sherd_keeper_authority *a = relay->peers->authority;

    if (!has_own_map(a) || a->now_ms < relay->retry_ms) return false;
    if (relay->accountant) return post_map(relay);
    relay->config.desk = &relay->desk;
    if (sherd_desk_open(&relay->desk) == 0 && post_map(relay) &&
        sherd_accountant_new(&relay->config, &relay->accountant) == 0 &&
        sherd_keeper_thread_start(&relay->thread, sherd_accountant_run, relay->accountant) == 0)
        return true;
    log_error("keeper: the accountant cannot start, for lack of memory, descriptors or threads");
    close_desk(relay);
    relay->retry_ms = a->now_ms + SHERD_KEEPER_RETRY_MS;
    return false;
}

void sherd_account_relay_fini(struct sherd_account_relay *relay)
{
    if (!relay->accountant) return;
    sherd_desk_ask_to_stop(&relay->desk);
    pthread_join(relay->thread, NULL);
    close_desk(relay);
}

bool sherd_account_relay_may_drop(const struct sherd_account_relay *relay,
                                  const struct sherd_namespace_change *change)
{
    return relay->accountant && atomic_load(&relay->desk.is_ledger_abandoned) &&
           change->action == SHERD_NAMESPACE_DROP &&
           strncmp(change->ns.name, SHERD_LEDGER_NAMESPACE, sizeof(change->ns.name)) == 0;
}

int sherd_account_relay_fd(const struct sherd_account_relay *relay)
{
    return relay->accountant ? relay->desk.keeper_fd : -1;
}

/* Jobs */

/* An answer that cannot be sent is dropped, and its client asks again. This frees the job. */
static void answer(struct sherd_keeper_peers *peers, struct sherd_account_job *job)
{
    struct sherd_account_answer result = {
        job->outcome, {job->content, job->content_size}
    };
    struct sherd_envelope envelope = sherd_keeper_peers_envelope(peers, SHERD_ANSWERS);
    struct sherd_answer a = {.kind = SHERD_RESULT, .id = job->request_id, .slot = job->slot};
    struct sherd_router_reply reply = {0};

    if (job->outcome != SHERD_OK) result.content = (struct sherd_bytes){job->why, strlen(job->why)};

    uint8_t *body = malloc(sherd_account_answer_bytes(&result));

    if (body) sherd_account_answer_encode(&result, body);
    a.body = (struct sherd_bytes){body, sherd_account_answer_bytes(&result)};
    envelope.session = job->session;
    if (!body || sherd_router_begin(&reply, &envelope) < 0 ||
        sherd_router_add_answer(&reply, &a, NULL) < 0 ||
        !sherd_unread_add(peers->unread, job->connection, &reply) ||
        sherd_router_send(peers->socket, &job->identity, &reply) < 0)
        peers->counters->messages_dropped++;
    sherd_router_reply_fini(&reply);
    free(body);
    sherd_account_job_free(job);
}

void sherd_account_relay_submit(struct sherd_account_relay *relay, const struct sherd_request *r,
                                const struct sherd_rights *rights, uint64_t session,
                                struct sherd_router_message *in)
{
    struct sherd_account_job *job = r->id != 0 ? sherd_account_job_new(r->body, rights) : NULL;

    if (!job) return;
    zmq_msg_copy(&job->identity, &in->identity);
    job->connection = sherd_router_connection(in);
    job->session = session;
    job->request_id = r->id;
    job->slot = r->slot;
    if (job->outcome == SHERD_OK) {
        if (prepare(relay) && sherd_desk_submit(&relay->desk, job)) return;
        sherd_account_job_fail(job, SHERD_TIMEOUT, "the accountant is busy, or is starting");
    }
    answer(relay->peers, job);
}

void sherd_account_relay_turn(struct sherd_account_relay *relay)
{
    struct sherd_account_job *job;

    if (relay->accountant || has_ledger(relay->peers->authority->membership.map)) prepare(relay);
    while (relay->accountant && (job = sherd_desk_take_finished(&relay->desk)))
        answer(relay->peers, job);
}
