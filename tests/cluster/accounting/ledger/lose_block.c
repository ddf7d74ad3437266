/* lose_block HEIGHT - deletes a block from the ledger of the test's cluster, which SHERD_CONF
 * names, as its administrator. HEIGHT is one digit. */
#include <err.h>
#include <sherd/sherd.h>
#include <stdlib.h>
#include <string.h>

#include "coord/wire/account.h"

int main(int argc, char **argv)
{
    const struct sherd_options options = {.conf = getenv("SHERD_CONF")};
    char key[] = "block/0000000000000000", error[256];
    struct sherd_op op = {
        .kind = SHERD_OP_DELETE, .key = {key, strlen(key)}
    };
    struct sherd_client *client = NULL;

    if (argc != 2 || !options.conf) errx(2, "usage: SHERD_CONF=FILE lose_block HEIGHT");
    key[strlen(key) - 1] = argv[1][0];
    if (sherd_open(&options, &client, error, sizeof(error)) < 0) errx(2, "%s", error);

    int rc = sherd_ns_find(client, SHERD_LEDGER_NAMESPACE, &op.ns, &op.outcome);
    op.ns += SHERD_NS_RESERVED;
    if (rc == 0 && op.outcome == SHERD_OK) rc = sherd_run(client, &op);
    sherd_close(client);
    if (rc != 0 || op.outcome != SHERD_OK) errx(1, "%d, %s", rc, sherd_outcome_name(op.outcome));
    return 0;
}
