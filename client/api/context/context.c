/* context.c - asks the nodes for their samples, and joins the answers into one JSON text. */
#include <errno.h>
#include <sherd/context.h>
#include <sherd/nodes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/nodes.h"
#include "coord/base/bytes.h"
#include "coord/wire/message.h"

/* NULL: no memory. */
static char *join(const struct sherd_question *list, size_t count)
{
    static const char frame[] = ",{\"id\":65535,\"up\":false,\"context\":null}";
    size_t size = sizeof("{\"nodes\":[]}"), at;
    char *text;

    for (size_t i = 0; i < count; i++)
        size += sizeof(frame) + (list[i].text ? strlen(list[i].text) : 0);
    text = malloc(size);
    if (!text) return NULL;
    at = (size_t)snprintf(text, size, "{\"nodes\":[");
    for (const struct sherd_question *q = list; q < list + count; q++)
        at += (size_t)snprintf(text + at, size - at, "%s{\"id\":%u,\"up\":%s,\"context\":%s}",
                               q > list ? "," : "", q->node, q->text ? "true" : "false",
                               q->text ? q->text : "null");
    snprintf(text + at, size - at, "]}");
    return text;
}

static int ask(struct sherd_client *c, struct sherd_question *list, size_t count, char **json)
{
    int rc = sherd_nodes_ask(c, list, count);

    for (size_t i = 0; i < count; i++)
        if (rc == 0 && list[i].outcome == SHERD_NO_MEMORY) rc = -ENOMEM;
    if (rc == 0) *json = join(list, count);
    for (size_t i = 0; i < count; i++)
        free(list[i].text);
    return rc == 0 && !*json ? -ENOMEM : rc;
}

int sherd_context_read(struct sherd_client *c, int node, uint64_t last_ms,
                       enum sherd_outcome *outcome, char **json)
{
    uint8_t body[sizeof(uint64_t)];
    struct sherd_cluster_info info;
    struct sherd_question *list;
    size_t count = 0;
    int rc;

    *json = NULL;
    *outcome = SHERD_BAD_ARGUMENT;
    if (last_ms > SHERD_CONTEXT_LAST_MS_MAX) return 0;
    rc = sherd_cluster_describe(c, outcome, &info);
    if (rc < 0 || *outcome != SHERD_OK) return rc;
    list = calloc(info.node_count, sizeof(*list));
    if (!list) return -ENOMEM;
    sherd_bytes_put_u64(body, last_ms);
    for (uint16_t id = 0; id < info.node_count; id++)
        if ((node == SHERD_CONTEXT_ALL_NODES || node == id) && !sherd_member_is_removed(c, id))
            list[count++] = (struct sherd_question){
                .node = id,
                .kind = SHERD_CONTEXT,
                .want = SHERD_RESULT,
                .body = {body, sizeof(body)}
            };
    if (count == 0)
        *outcome = SHERD_NOT_FOUND;
    else
        rc = ask(c, list, count, json);
    free(list);
    return rc;
}
