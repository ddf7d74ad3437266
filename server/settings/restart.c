#include "server/settings/restart.h"

#include <stdio.h>
#include <string.h>

/* Texts are compared with their padding, which is zero in a loaded configuration. */
#define FIELD(name, member) \
    {name, offsetof(struct sherd_conf, member), sizeof(((struct sherd_conf *)0)->member)}

static const struct {
    const char *name;
    size_t offset, size;
} fields[] = {
    FIELD("keeper", keeper),
    FIELD("straggler_ms", straggler_ms),
    FIELD("security", is_security_none),
    FIELD("credential", credential),
    FIELD("metrics_port", metrics.port),
    FIELD("metrics_address", metrics.address),
    FIELD("log_format", is_log_json),
    FIELD("keeper_dir", keeper_dir),
    FIELD("origin_dirs", origin.dirs),
    FIELD("origin_credentials", origin.credentials),
    FIELD("state_dir", state_dir),
    FIELD("store", store),
    FIELD("save_memory", saves_memory),
    FIELD("sync", sync_ms),
    FIELD("vacate_after_ms", vacate_after_ms),
};

static void append(char *out, size_t size, const char *name)
{
    size_t used = strlen(out);

    (void)snprintf(out + used, size - used, "%s%s", used > 0 ? ", " : "", name);
}

bool sherd_restart_list_changes(const struct sherd_conf *started, const struct sherd_conf *reread,
                                char *out, size_t size)
{
    out[0] = '\0';
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
        if (memcmp((const char *)started + fields[i].offset,
                   (const char *)reread + fields[i].offset, fields[i].size) != 0)
            append(out, size, fields[i].name);
    if (strcmp(started->nodes[started->self].endpoint, reread->nodes[reread->self].endpoint) != 0)
        append(out, size, "the endpoint of this node");
    return out[0] != '\0';
}
