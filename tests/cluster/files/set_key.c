/* set_key.c - set_key CONF: stores a value under the key on standard input, which may have bytes
 * that a command line cannot hold. */
#include <sherd/sherd.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    char key[SHERD_KEY_MAX], error[256];
    struct sherd_bytes bytes = {key, fread(key, 1, sizeof(key), stdin)};
    struct sherd_options options = {.conf = argv[argc - 1]};
    struct sherd_client *client = NULL;
    enum sherd_outcome outcome = SHERD_OK;

    if (sherd_open(&options, &client, error, sizeof(error)) < 0) {
        (void)fprintf(stderr, "%s\n", error);
        return 1;
    }

    int rc = sherd_set(client, bytes, bytes, &outcome);

    sherd_close(client);
    return rc != 0 || outcome != SHERD_OK;
}
