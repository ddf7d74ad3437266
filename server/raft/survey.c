#include "server/raft/survey.h"

#include <bsd/string.h>

#include "client/base/clock.h"
#include "server/raft/versions.h"

static constexpr uint64_t PAUSE_US = 1'000'000;
static constexpr uint32_t TIMEOUT_MS = 3000; /* longer than an election */

static void on_status(void *context, const struct sherd_etcd_status *status)
{
    struct sherd_surveyed_url *url = context;

    url->survey->pending--;
    strlcpy(url->problem, status ? "" : sherd_etcd_error(url->survey->etcd), sizeof(url->problem));
    if (status) url->status = *status;
}

static void on_list(void *context, int status, json_t *reply)
{
    struct sherd_raft_survey *s = context;

    s->pending--;
    if (status != 0) return;
    json_decref(s->list);
    s->list = json_incref(json_object_get(reply, "members"));
}

static void on_write(void *context, int status, json_t *)
{
    struct sherd_raft_survey *s = context;

    s->pending--;
    if (status != 0) strlcpy(s->write_problem, sherd_etcd_error(s->etcd), sizeof(s->write_problem));
}

void sherd_raft_survey_init(struct sherd_raft_survey *s, struct sherd_etcd *etcd,
                            struct sherd_raft_space *space)
{
    *s = (struct sherd_raft_survey){.etcd = etcd, .space = space};
    for (size_t i = 0; i < sherd_etcd_member_count(etcd); i++)
        s->urls[i] = (struct sherd_surveyed_url){
            .survey = s, .call = {etcd, i, TIMEOUT_MS, on_status, &s->urls[i]}
        };
}

void sherd_raft_survey_fini(struct sherd_raft_survey *s) { json_decref(s->list); }

static void ask(struct sherd_raft_survey *s, const char *method, json_t *body,
                sherd_etcd_done *done)
{
    const struct sherd_etcd_request request = {method, body, true, TIMEOUT_MS};

    s->pending += sherd_etcd_start(s->etcd, request, done, s) == 0;
}

/* The write has a condition that never holds. etcd still passes it through its log, and checks the
 * user's rights and its own quota. */
void sherd_raft_survey_begin(struct sherd_raft_survey *s, uint64_t cluster, bool tries_write)
{
    const struct sherd_raft_keyspace space = {sherd_etcd_prefix(s->etcd), cluster, 0};
    const struct sherd_raft_second never = {.revision = INT64_MAX};

    s->has_begun = true;
    s->tries_write = tries_write;
    s->write_problem[0] = '\0';
    for (size_t i = 0; i < sherd_etcd_member_count(s->etcd); i++)
        s->pending += sherd_etcd_status_start(&s->urls[i].call) == 0;
    ask(s, "cluster/member/list", json_object(), on_list);
    if (!tries_write) return;
    sherd_raft_space_check(s->space, sherd_clock_now_us());
    ask(s, "kv/txn", sherd_raft_second_guard(&space, never, sherd_raft_second_put_step(&space, 0)),
        on_write);
}

static bool advertises(const json_t *member, const char *url)
{
    const json_t *urls = json_object_get(member, "clientURLs");

    for (size_t i = 0; i < json_array_size(urls); i++) {
        const char *text = json_string_value(json_array_get(urls, i));

        if (text && strcmp(text, url) == 0) return true;
    }
    return false;
}

/* A URL that fails is taken for the member that advertises it, or else that last answered there. */
static const json_t *member_at(const struct sherd_raft_survey *s, size_t place)
{
    const struct sherd_surveyed_url *url = &s->urls[place];
    char text[SHERD_ETCD_URL_SIZE];
    const json_t *found = nullptr;

    sherd_etcd_member_url(s->etcd, place, text);
    for (size_t i = 0; i < json_array_size(s->list); i++) {
        const json_t *member = json_array_get(s->list, i);

        if (url->problem[0] != '\0' && advertises(member, text)) return member;
        if (sherd_etcd_id_of(member, "ID") == url->status.member_id) found = member;
    }
    return found;
}

static json_t *describe(const json_t *member, const char *url, const char *state,
                        const char *problem)
{
    return json_pack("{s:s?, s:s?, s:s, s:o?}", "name",
                     json_string_value(json_object_get(member, "name")), "url", url, "state", state,
                     "problem", problem[0] ? json_string(problem) : nullptr);
}

static json_t *describe_members(const struct sherd_raft_survey *s)
{
    size_t count = sherd_etcd_member_count(s->etcd);
    json_t *members = json_array();

    for (size_t i = 0; i < count; i++) {
        const struct sherd_surveyed_url *url = &s->urls[i];
        const char *role = url->status.is_leader ? "leader" : "follower";
        char text[SHERD_ETCD_URL_SIZE];

        sherd_etcd_member_url(s->etcd, i, text);
        json_array_append_new(members, describe(member_at(s, i), text,
                                                url->problem[0] ? "down" : role, url->problem));
    }
    for (size_t i = 0; i < json_array_size(s->list); i++) {
        const json_t *member = json_array_get(s->list, i);
        size_t place = 0;

        while (place < count && member_at(s, place) != member)
            place++;
        if (place == count)
            json_array_append_new(members, describe(member, nullptr, "unknown", ""));
    }
    return members;
}

json_t *sherd_raft_survey_take(struct sherd_raft_survey *s)
{
    if (!s->has_begun || s->pending != 0) return nullptr;

    const char *problem =
        s->write_problem[0] != '\0' ? s->write_problem : sherd_raft_space_problem(s->space);

    s->has_begun = false;
    s->due_us = sherd_clock_now_us() + PAUSE_US;
    return json_pack("{s:o, s:o?}", "members", describe_members(s), "raft_problem",
                     s->tries_write ? json_string(problem) : nullptr);
}
