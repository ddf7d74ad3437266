/* other_release - plays a program that speaks other wire versions than this build.
 *
 *   other_release ask CONF LOWEST HIGHEST        asks node 0 and the keeper for their statistics
 *   other_release serve ENDPOINT LOWEST HIGHEST  answers each message with its versions
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/client.h"
#include "client/engine/inspect.h"

static int ask(const char *conf, struct sherd_wire_versions versions)
{
    static const uint16_t servers[] = {0, SHERD_KEEPER};
    const struct sherd_options options = {.conf = conf, .timeout_ms = 60000};
    struct sherd_client *client;
    const char *text;

    if (sherd_open(&options, &client, NULL, 0) < 0) return 1;
    sherd_engine_peers(sherd_client_engine(client))->versions = versions;
    for (size_t i = 0; i < sizeof(servers) / sizeof(servers[0]); i++) {
        enum sherd_outcome outcome = SHERD_NO_MEMORY;
        char *json = NULL;

        sherd_node_stats(client, servers[i], &outcome, &json);
        printf("%s ", sherd_outcome_name(outcome));
        free(json);
    }
    text = sherd_refusal_text(client);
    puts(text ? text : "");
    sherd_close(client);
    return 0;
}

/* It runs until it is killed. */
static int serve(const char *endpoint, struct sherd_wire_versions versions)
{
    void *socket = zmq_socket(zmq_ctx_new(), ZMQ_ROUTER);
    struct sherd_incoming in = {0};
    uint8_t frame[SHERD_WIRE_VERSIONS_BYTES];

    sherd_wire_put_versions(frame, versions);
    if (zmq_bind(socket, endpoint) < 0) return 1;
    while (zmq_poll(&(zmq_pollitem_t){.socket = socket, .events = ZMQ_POLLIN}, 1, -1) >= 0) {
        if (sherd_incoming_receive(&in, socket) < 0) continue;
        zmq_send(socket, in.views[0].data, in.views[0].size, ZMQ_SNDMORE);
        zmq_send(socket, frame, sizeof(frame), 0);
    }
    return 1;
}

int main(int argc, char **argv)
{
    if (argc != 5) return 2;

    const struct sherd_wire_versions versions = {(uint8_t)strtoul(argv[3], NULL, 10),
                                                 (uint8_t)strtoul(argv[4], NULL, 10)};

    return strcmp(argv[1], "ask") == 0 ? ask(argv[2], versions) : serve(argv[2], versions);
}
