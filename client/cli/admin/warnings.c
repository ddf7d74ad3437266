#include "client/cli/admin/warnings.h"

#include "client/cli/probe.h"
#include "client/report/warnings.h"

enum { KEY_SHOWN_MAX = 80 };

bool cli_warnings_is_exposed(const struct report_health *h, const struct cli_session *s)
{
    for (size_t i = 0; i < h->count && cli_session_credential(s) == NULL; i++)
        if (h->nodes[i].stats != NULL && !cli_probe_is_loopback(h->nodes[i].info.endpoint))
            return true;
    return false;
}

/* Ends the line with the keys that the node's store names under `field`. */
static void print_keys(const struct report_node *node, const char *field)
{
    const json_t *keys =
        json_object_get(json_object_get(json_object_get(node->stats, "store"), field), "keys");
    char shown[CLI_SHOWN_SIZE];
    const json_t *key;
    size_t i;

    json_array_foreach(keys, i, key)
    {
        struct sherd_bytes bytes = {json_string_value(key), json_string_length(key)};
        printf("%s %s", i > 0 ? "," : "", cli_show(shown, bytes, KEY_SHOWN_MAX));
    }
    putchar('\n');
}

/* Damage is no problem once it is repaired; but somebody should look for its cause. */
void cli_warnings_print_damage(const struct report_node *node, size_t id)
{
    char text[CLI_COUNT_TEXT];

    if (node->disowned > 0)
        printf("node %zu lost %s to damage since it started, and rebuilds or has rebuilt them\n",
               id, cli_show_count(text, node->disowned, "partition"));
    if (node->came_damaged > 0)
        printf("node %zu refused %s that came damaged since it started: look at the network, and "
               "at the senders' memory\n",
               id, cli_show_count(text, node->came_damaged, "shard"));
    if (node->damaged > 0) {
        printf("node %zu found %s since it started; the latest keys:", id,
               cli_show_count(text, node->damaged, "damaged shard"));
        print_keys(node, "damaged");
    }
    if (node->suspected > 0) {
        printf("node %zu had a wrong shard left out of %s since it started (test its memory, and "
               "the clients'); the latest keys:",
               id, cli_show_count(text, node->suspected, "read"));
        print_keys(node, "suspect");
    }
}

void cli_warnings_print(const struct report_health *h, const struct cli_session *s)
{
    struct report_space spaces[SHERD_NS_MAX];

    report_warnings_print(stdout, h, spaces, report_space_sum(h, spaces));
    if (cli_warnings_is_exposed(h, s))
        puts("warning: the cluster has no keys and listens beyond loopback, so whoever reaches it "
             "can read and delete everything; 'sherd cluster init --from FILE' makes keys");
}
