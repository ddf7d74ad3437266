/* receipt.h - makes a write with an id take effect at most once, across all gateways.
 *
 * A receipt is a reserved key, named by the request's user, namespace and id. The gateway that adds
 * it may write, and then stores the outcome in it. Any other delivery of the request repeats that
 * outcome. This needs no transaction, so it also works in Raft namespaces and with origins. If a
 * gateway dies between the two steps, the others answer UNCERTAIN. */
#ifndef SHERD_CLIENT_GATEWAY_MQTT_RECEIPT_H
#define SHERD_CLIENT_GATEWAY_MQTT_RECEIPT_H

#include "client/gateway/mqtt/message.h"

enum { MQTT_DIGEST_BYTES = 16 };

/* What a receipt holds. It is stored as it is, so it has only bytes. */
struct mqtt_receipt_record {
    uint8_t request[MQTT_DIGEST_BYTES]; /* tells another request with the same id */
    uint8_t owner[MQTT_DIGEST_BYTES];   /* random; tells whose uncertain add took effect */
    uint8_t is_settled, outcome;
    char version[SHERD_VERSION_TEXT_SIZE];
};

enum mqtt_receipt_result {
    MQTT_RECEIPT_CLAIMED, /* write, and then call mqtt_receipt_settle() */
    MQTT_RECEIPT_BUSY,    /* claim again soon, or give up with `reply` */
    MQTT_RECEIPT_ANSWER,  /* send `reply` */
};

struct mqtt_receipt {
    /* Called once after each claim and settle, maybe before that call returns. */
    void (*done)(struct mqtt_receipt *receipt, enum mqtt_receipt_result result);
    void *context;
    struct mqtt_reply reply;

    /* For receipt.c. */
    struct sherd_client *client;
    struct sherd_op op;
    uint32_t home; /* the namespace of the receipts */
    struct sherd_version claim;
    uint8_t key[1 + MQTT_DIGEST_BYTES];
    struct mqtt_receipt_record record;
};

/* The caller then sets `done` and `context`. */
void mqtt_receipt_init(struct mqtt_receipt *receipt, struct sherd_client *client, const char *user,
                       const struct mqtt_message *m);

void mqtt_receipt_claim(struct mqtt_receipt *receipt);

/* Stores the reply of the write. If the write has failed without effect, the receipt is deleted
 * instead, so that the request can be sent again. */
void mqtt_receipt_settle(struct mqtt_receipt *receipt, const struct mqtt_reply *reply);

#endif
