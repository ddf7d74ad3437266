/* member.h - a node as the cluster map has it, in the words and the JSON of `sherd node`. */
#ifndef SHERD_CLIENT_REPORT_MEMBER_H
#define SHERD_CLIENT_REPORT_MEMBER_H

#include <jansson.h>
#include <sherd/nodes.h>

#include "client/report/text.h"

static inline const char *report_member_state(const struct sherd_member_info *info)
{
    if (info->state == SHERD_MEMBER_REMOVED) return "removed";
    if (info->state == SHERD_MEMBER_DRAINING) return info->slots > 0 ? "draining" : "drained";
    return info->has_started ? "active" : "new";
}

static inline json_t *report_member_json(uint16_t node, const struct sherd_member_info *info)
{
    return json_pack("{s:i, s:o, s:o, s:i, s:s, s:I}", "node", (int)node, "endpoint",
                     report_json_text(info->endpoint), "zone", report_json_text(info->zone),
                     "weight", (int)info->weight, "state", report_member_state(info), "slots",
                     (json_int_t)info->slots);
}

#endif
