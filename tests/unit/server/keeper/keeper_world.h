/* keeper_world.h - a keeper's thread, with nodes that are only sockets. Whatever is waited for has
 * a deadline; nothing sleeps. Include after cmocka.h. */
#ifndef SHERD_TESTS_UNIT_SERVER_KEEPER_KEEPER_WORLD_H
#define SHERD_TESTS_UNIT_SERVER_KEEPER_KEEPER_WORLD_H

#include "coord/map/map.h"
#include "coord/wire/message.h"
#include "server/keeper/keeper.h"

enum { NODES = 3, MAP_BYTES_MAX = 1 << 16, DEADLINE_MS = 10000, POLL_MS = 5 };
enum { CALL_ID = 7, BEAT_ID = 8 };

struct node {
    void *socket;
    bool is_unseen; /* at its endpoint */
    uint16_t id;
    uint64_t incarnation, endpoint, cluster, version, live;
    uint8_t map[MAP_BYTES_MAX]; /* as pushed last */
    size_t map_size;
    uint64_t answers; /* to calls; the rest is of the last answer to anything */
    uint8_t answer_kind, answer_reason;
    uint64_t answer_version;
    char text[MAP_BYTES_MAX]; /* body of the last answer */
    size_t text_size;
};

struct world {
    char directory[64];
    struct sherd_conf conf;
    struct sherd_conf_node conf_nodes[NODES + 1];
    struct sherd_access access;
    void *zmq_context;
    struct sherd_lease *lease;
    struct sherd_office office; /* while `keeper` is set */
    struct sherd_keeper *keeper;
    struct sherd_bulletin stats;
    struct sherd_sightings sightings;
    struct node nodes[NODES + 1];
};

#define WITH_WORLD(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

void path_of(const struct world *w, const char *name, char out[128]);

/* A new connection, as after the keeper or the node was started anew. */
void connect_node(struct world *w, struct node *n);
void connect_to(struct world *w, struct node *n, const char *endpoint);

int setup(void **state);
int teardown(void **state);
void send_request(struct node *n, const struct sherd_request *r);
void ask(struct node *n, enum sherd_message_kind kind);
void beat(struct node *n);
struct sherd_map *decode(const void *data, size_t size);
void take_messages(struct node *n, long wait_ms);

/* Beats the first `count` nodes until all of them know that `version` is live; or, for version 0,
 * for a while in which nothing of that kind may happen. */
void run_until_live(struct world *w, uint16_t count, uint64_t version);

/* Waits for the next answer to `kind`. */
void call(struct node *n, enum sherd_message_kind kind);

int start(struct world *w, bool init);
void start_cluster(struct world *w);
void stop(struct world *w);
void restart(struct world *w, bool init);

/* A new life: nothing is known of any map. */
void wipe(struct world *w, struct node *n);

#endif
