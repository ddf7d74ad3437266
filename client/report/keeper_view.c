#include "client/report/keeper_view.h"

#include <string.h>

enum { WHO_SIZE = 64 };

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

/* It is no object unless the node answers and is a candidate. */
static const json_t *lease_of(const struct report_health *h, size_t node)
{
    return json_object_get(h->nodes[node].stats, "lease");
}

static const char *obstacle_of(const struct report_health *h, size_t node)
{
    return text_of(lease_of(h, node), "problem");
}

/* The lease as the first node sees it that knows the keeper's endpoint, or NULL. */
static const json_t *held_lease(const struct report_health *h)
{
    for (size_t i = 0; i < h->count; i++)
        if (text_of(lease_of(h, i), "endpoint")[0] != '\0') return lease_of(h, i);
    return NULL;
}

const char *report_keeper_view_endpoint(const struct report_health *h)
{
    const char *endpoint = text_of(h->keeper != NULL ? h->keeper : held_lease(h), "endpoint");

    return endpoint[0] != '\0' ? endpoint : h->source.conf->keeper;
}

/* Names the nodes that report the same obstacle as this one. Returns false if it has none, or if an
 * earlier node has the same, so that each obstacle is told once. */
static bool name_hindered(const struct report_health *h, size_t node, char who[WHO_SIZE])
{
    unsigned long long id = report_stats_number(h->nodes[node].stats, NULL, "node");
    const char *obstacle = obstacle_of(h, node);
    size_t others = 0;

    if (obstacle[0] == '\0') return false;
    for (size_t i = 0; i < h->count; i++) {
        if (strcmp(obstacle_of(h, i), obstacle) != 0) continue;
        if (i < node) return false;
        others += i > node;
    }
    if (others == 0)
        snprintf(who, WHO_SIZE, "node %llu", id);
    else
        snprintf(who, WHO_SIZE, "node %llu and %zu more", id, others);
    return true;
}

static enum report_problem kind_of_absence(const struct report_health *h)
{
    const json_t *holder = json_object_get(held_lease(h), "holder");
    enum report_problem kind = REPORT_PROBLEM_KEEPER_UNREACHABLE;

    for (size_t i = 0; i < h->count; i++) {
        if (!json_is_object(lease_of(h, i))) continue;
        if (obstacle_of(h, i)[0] != '\0') {
            if (holder == NULL) kind = REPORT_PROBLEM_NO_CANDIDATE;
        } else if (!json_equal(holder, json_object_get(h->nodes[i].stats, "node"))) {
            return REPORT_PROBLEM_KEEPER_CHANGES;
        }
    }
    return kind;
}

void report_keeper_view_judge_absence(struct report_health *h)
{
    const char *endpoint = report_keeper_view_endpoint(h);
    const char *effect =
        h->has_info ? "so no node can be marked out or rebuilt" : "and the first map comes from it";
    enum report_problem kind = kind_of_absence(h);
    char who[WHO_SIZE];

    if (h->keeper != NULL || (!h->has_info && h->silent == h->members)) return;
    if (endpoint[0] != '\0')
        report_problems_add(&h->problems, kind, "the keeper (%s) does not answer, %s", endpoint,
                            effect);
    else
        report_problems_add(&h->problems, kind, "the keeper does not answer, %s", effect);
    for (size_t i = 0; i < h->count; i++)
        if (name_hindered(h, i, who))
            report_problems_add(&h->problems, kind, "%s cannot become the keeper: %s", who,
                                obstacle_of(h, i));
}

static bool is_on_etcd(const json_t *keeper)
{
    return strcmp(text_of(keeper, "backend"), "etcd") == 0;
}

void report_keeper_view_print(FILE *out, const struct report_health *h)
{
    char count[REPORT_COUNT_TEXT];

    if (h->keeper == NULL) return;
    fprintf(out, "keeper on node %llu (%s), %s; its state is in %s %s\n",
            (unsigned long long)report_stats_number(h->keeper, NULL, "node"),
            text_of(h->keeper, "endpoint"),
            report_show_count(count, json_array_size(json_object_get(h->keeper, "candidates")),
                              "candidate"),
            is_on_etcd(h->keeper) ? "etcd, under" : "the folder", text_of(h->keeper, "place"));
}

/* Only warnings, because a cluster with a single keeper works as it was set up to. */
void report_keeper_view_print_warnings(FILE *out, const struct report_health *h)
{
    char who[WHO_SIZE];

    if (h->keeper == NULL) return;
    if (json_is_false(json_object_get(h->keeper, "can_fail_over")))
        fprintf(out,
                "warning: the keeper cannot fail over, so nothing is rebuilt while node %llu is "
                "down; %s\n",
                (unsigned long long)report_stats_number(h->keeper, NULL, "node"),
                is_on_etcd(h->keeper)
                    ? "set 'etcd' in the other servers' files, and check that they reach it"
                    : "move it to etcd with 'sherd keeper migrate', or on one machine give all "
                      "servers the same keeper_dir");
    for (size_t i = 0; i < h->count; i++)
        if (name_hindered(h, i, who))
            fprintf(out, "warning: %s cannot become the keeper: %s\n", who, obstacle_of(h, i));
}

json_t *report_keeper_view_etcd(const struct report_health *h)
{
    const json_t *keeper_node = json_object_get(h->keeper, "node");
    json_t *found = nullptr;

    for (size_t i = 0; i < h->count; i++) {
        json_t *view = json_object_get(h->nodes[i].stats, "etcd");

        if (!json_is_object(view)) continue;
        if (!found || json_equal(keeper_node, json_object_get(h->nodes[i].stats, "node")))
            found = view;
    }
    return found;
}

/* A member that has never answered is known only by its address. */
static const char *name_of(const json_t *member)
{
    return text_of(member, text_of(member, "name")[0] != '\0' ? "name" : "url");
}

void report_keeper_view_judge_etcd(struct report_health *h)
{
    const json_t *view = report_keeper_view_etcd(h), *members = json_object_get(view, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (text_of(member, "problem")[0] != '\0')
            report_problems_add(&h->problems, REPORT_PROBLEM_ETCD_MEMBER,
                                "etcd's member %s is down (%s)", name_of(member),
                                text_of(member, "problem"));
    }
    if (text_of(view, "raft_problem")[0] != '\0')
        report_problems_add(&h->problems, REPORT_PROBLEM_RAFT,
                            "Raft namespaces cannot be written: %s", text_of(view, "raft_problem"));
}

void report_keeper_view_print_etcd(FILE *out, const struct report_health *h)
{
    const json_t *members = json_object_get(report_keeper_view_etcd(h), "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        fprintf(out, "%s%s (%s)", i == 0 ? "etcd members: " : ", ", name_of(member),
                text_of(member, "state"));
    }
    if (json_array_size(members) > 0) fputc('\n', out);
}
