#include "server/embed/configure.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "server/join.h"

/* Returns the value in the last "name=value" of this name, or NULL. */
static const char *value_of(const char *const *settings, const char *name)
{
    size_t size = strlen(name);
    const char *value = NULL;

    for (; settings && *settings; settings++)
        if (strncmp(*settings, name, size) == 0 && (*settings)[size] == '=')
            value = *settings + size + 1;
    return value;
}

static bool is_setting(const char *text)
{
    const char *const alone[] = {text, NULL};
    const char *name;

    for (size_t i = 0; (name = sherd_conf_setting_at(i)); i++)
        if (value_of(alone, name)) return true;
    return false;
}

static int load(const struct sherd_embedded_options *options, struct sherd_conf *out, char *error,
                size_t error_size)
{
    struct sherd_conf_override overrides[SHERD_CONF_SETTINGS_MAX];
    struct sherd_conf_source source = {
        .path = options->conf, .overrides = overrides, .is_partial = options->join != NULL};
    const char *name;

    for (size_t i = 0; (name = sherd_conf_setting_at(i)); i++) {
        const char *value = value_of(options->settings, name);

        if (options->join && strcmp(name, "self") == 0) value = "0"; /* until the cluster tells */
        if (value)
            overrides[source.override_count++] = (struct sherd_conf_override){name, value, name};
    }

    int rc = sherd_conf_load_from(&source, out, error, error_size);
    return rc == -EDOM ? -EINVAL : rc;
}

/* These two return what is wrong, or NULL. */
static const char *check_options(const struct sherd_embedded_options *options)
{
    bool has_nodes = value_of(options->settings, "nodes") != NULL;

    if (!options->join) return options->conf || has_nodes ? NULL : "give a file, or set `nodes`";
    if (options->init) return "`join` is for a cluster that exists, `init` for a new one";
    if (!sherd_join_are_seeds(options->join))
        return "`join` must be HOST:PORT, or a list with commas";
    return has_nodes ? NULL : "with `join`, set `nodes` to this node's endpoint";
}

static const char *check_conf(const struct sherd_embedded_options *options,
                              const struct sherd_conf *conf)
{
    if (options->join && conf->node_count != 1)
        return "with `join`, `nodes` is this node's endpoint alone";
    if (conf->self == SHERD_CONF_NO_SELF) return "which node is this? Set `self`";
    if (conf->is_store_unchosen)
        return "set `state_dir` to keep the data on disk, or `store` to memory to lose it at the "
               "stop";
    return NULL;
}

int sherd_embed_configure(const struct sherd_embedded_options *options, struct sherd_conf *out,
                          char *error, size_t error_size)
{
    for (const char *const *text = options->settings; text && *text; text++) {
        if (is_setting(*text)) continue;
        /* The value may be a secret. */
        (void)snprintf(error, error_size, "'%.*s' is not a setting, written as name=value",
                       (int)strcspn(*text, "=\r\n"), *text);
        return -EINVAL;
    }

    const char *problem = check_options(options);
    if (!problem) {
        int rc = load(options, out, error, error_size);

        if (rc < 0) return rc;
        problem = check_conf(options, out);
    }
    if (!problem) return sherd_conf_prepare_server(out, error, error_size);
    (void)snprintf(error, error_size, "%s", problem);
    return -EINVAL;
}
