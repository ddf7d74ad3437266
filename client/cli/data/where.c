/* where.c - where, alloc. */
#include "client/cli/data/where.h"

#include "client/base/location_json.h"
#include "client/cli/commands.h"
#include "client/cli/session.h"

void cli_print_survival(const struct sherd_location *l)
{
    char text[CLI_COUNT_TEXT];

    if (l->survives < 0)
        puts("these are the shards of the entry that names the value, not of its chunks, which lie "
             "elsewhere");
    else
        printf("%u of %u shards held, %u needed: readable after the loss of %s\n", l->shards,
               l->slot_count, l->k, cli_show_count(text, (uint64_t)l->survives, "more node"));
}

static void print_slots(const struct sherd_location *l, bool is_write)
{
    puts("SLOT  KIND    NODE  LEVEL        STATE");
    for (const struct sherd_slot_info *slot = l->slots; slot < l->slots + l->slot_count; slot++) {
        char node[8] = "-";

        if (slot->state != SHERD_SLOT_VACANT) snprintf(node, sizeof(node), "%u", slot->node);
        printf("%-4u  %-6s  %-4s  %-11s  %s%s\n", slot->slot, sherd_location_kind(l, slot->slot),
               node, slot->level != SHERD_LEVEL_NONE ? sherd_level_name(slot->level) : "-",
               sherd_location_state(slot, is_write), slot->learner ? ", being rebuilt" : "");
    }
}

static int show(const struct cli *cli, struct sherd_bytes key, const struct sherd_location *l,
                bool is_write)
{
    if (cli->options.json) {
        json_t *out = sherd_location_json(l, is_write);

        json_object_set_new(out, "outcome", json_string(sherd_outcome_name(SHERD_OK)));
        cli_json_bytes(out, "key", key);
        return cli_print_json(out);
    }
    print_slots(l, is_write);
    if (is_write)
        printf("%u of %u nodes of partition %u are ready for a shard\n", l->shards, l->slot_count,
               l->partition);
    else
        cli_print_survival(l);
    return CLI_OK;
}

static int locate(const struct cli *cli, bool is_write)
{
    struct sherd_op op = {.kind = SHERD_OP_EXPLAIN};
    struct sherd_location location;
    struct cli_session session;
    int code = cli_key(cli, cli->words[0], &op.key);

    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    code = cli_session_run(cli, &session, &op);
    if (code == 0) {
        op.outcome = is_write ? sherd_alloc_of(&op, &location) : sherd_where_of(&op, &location);
        code = op.outcome == SHERD_OK ? show(cli, op.key, &location, is_write)
                                      : cli_session_fail(cli, &session, &op);
        sherd_value_fini(&op.result);
    }
    cli_session_close(&session);
    return code;
}

static int run_where(struct cli *cli) { return locate(cli, false); }

static int run_alloc(struct cli *cli) { return locate(cli, true); }

const struct cli_command cli_where = {
    .name = "where",
    .arguments = "KEY",
    .summary = "the node and level of each shard of a value",
    .help = "A level is disk, memory, or memory+disk for a hot shard. The last line says how many\n"
            "more nodes may be lost. Exit code 1: no value. Of a value above 4 MiB, the shards\n"
            "are those of the entry that names it.\n\n"
            "  sherd where photo\n"
            "  sherd where photo --json | jq '.slots[].level'\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_where,
};

const struct cli_command cli_alloc = {
    .name = "alloc",
    .arguments = "KEY",
    .summary = "the nodes that a write of a key would go to",
    .help = "It writes nothing and reserves no space. A node is 'ready' if it answers. The chunks\n"
            "of a value above 4 MiB are spread over all nodes of the namespace.\n\n"
            "  sherd alloc photo\n"
            "  sherd alloc photo --json | jq '.slots[].node'\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_alloc,
};
