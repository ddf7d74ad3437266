#include "client/gateway/mqtt/receipt.h"

#include <bsd/stdlib.h>
#include <sherd/async.h>
#include <sodium/crypto_generichash.h>
#include <string.h>

/* Backups and meters know this letter too (coord/wire/receipt.h). */
enum { RECEIPT_KIND = 'm', RECEIPT_TTL_MS = 10 * 60 * 1000 };

/* Not the request's own namespace: a cache would evict receipts, and a namespace without credit or
 * capacity could refuse the receipt of a delete. */
static const char home_name[] = "default";

static void digest(uint8_t out[MQTT_DIGEST_BYTES], const struct sherd_bytes *parts, size_t count)
{
    crypto_generichash_state state;

    crypto_generichash_init(&state, NULL, 0, MQTT_DIGEST_BYTES);
    for (size_t i = 0; i < count; i++) {
        uint64_t size = htole64(parts[i].size);

        crypto_generichash_update(&state, (const uint8_t *)&size, sizeof(size));
        if (size != 0) crypto_generichash_update(&state, parts[i].data, parts[i].size);
    }
    crypto_generichash_final(&state, out, MQTT_DIGEST_BYTES);
}

void mqtt_receipt_init(struct mqtt_receipt *receipt, struct sherd_client *client, const char *user,
                       const struct mqtt_message *m)
{
    const struct sherd_bytes name[] = {mqtt_text(user), mqtt_text(m->ns),
                                       mqtt_text(m->fields[MQTT_ID])};
    const struct sherd_bytes request[] = {
        mqtt_text(mqtt_verb_names[m->verb]), mqtt_text(m->key), mqtt_text(m->fields[MQTT_TTL]),
        mqtt_text(m->content_type), (struct sherd_bytes){m->value, m->value_size}
    };

    *receipt = (struct mqtt_receipt){.client = client, .key = {RECEIPT_KIND}};
    digest(receipt->key + 1, name, sizeof(name) / sizeof(name[0]));
    digest(receipt->record.request, request, sizeof(request) / sizeof(request[0]));
    arc4random_buf(receipt->record.owner, sizeof(receipt->record.owner));
}

static void submit(struct mqtt_receipt *receipt, enum sherd_op_kind kind,
                   void (*done)(struct sherd_op *op))
{
    struct sherd_op *op = &receipt->op;

    *op = (struct sherd_op){
        .kind = kind,
        .ns = receipt->home | SHERD_NS_RESERVED,
        .key = {receipt->key, sizeof(receipt->key)},
        .near_use = SHERD_NEAR_BYPASS,
        .done = done,
        .context = receipt
    };
    if (kind == SHERD_OP_ADD || kind == SHERD_OP_CAS) {
        op->value = (struct sherd_bytes){&receipt->record, sizeof(receipt->record)};
        op->ttl_ms = RECEIPT_TTL_MS;
    }
    op->use_expect = kind == SHERD_OP_CAS || kind == SHERD_OP_REMOVE;
    if (op->use_expect) op->expect = receipt->claim;
    if (sherd_submit(receipt->client, op) == 0) return;
    op->outcome = SHERD_NO_MEMORY;
    done(op);
}

static enum mqtt_receipt_result fail(struct mqtt_receipt *receipt, enum sherd_outcome outcome)
{
    receipt->reply = (struct mqtt_reply){
        .outcome = outcome,
        .text = "the id cannot be recorded in the namespace 'default'; this delivery did nothing"};
    return MQTT_RECEIPT_ANSWER;
}

static enum mqtt_receipt_result judge(struct mqtt_receipt *receipt, const struct sherd_value *found)
{
    struct mqtt_receipt_record record;
    struct mqtt_reply *reply = &receipt->reply;

    if (found->size != sizeof(record)) return fail(receipt, SHERD_INCOMPATIBLE);
    memcpy(&record, found->data, sizeof(record));
    if (memcmp(record.owner, receipt->record.owner, sizeof(record.owner)) == 0) {
        receipt->claim = found->version;
        return MQTT_RECEIPT_CLAIMED;
    }
    if (memcmp(record.request, receipt->record.request, sizeof(record.request)) != 0) {
        *reply = (struct mqtt_reply){.outcome = SHERD_CONFLICT,
                                     .text = "nothing changed: another request has used this id"};
        return MQTT_RECEIPT_ANSWER;
    }
    *reply = (struct mqtt_reply){.outcome = SHERD_UNCERTAIN, .is_duplicate = true};
    if (!record.is_settled) return MQTT_RECEIPT_BUSY;
    if (record.outcome < SHERD_OUTCOME_COUNT) reply->outcome = record.outcome;
    record.version[sizeof(record.version) - 1] = '\0';
    sherd_version_parse(record.version, &reply->version);
    return MQTT_RECEIPT_ANSWER;
}

static void on_read(struct sherd_op *op)
{
    struct mqtt_receipt *receipt = op->context;
    enum mqtt_receipt_result result = MQTT_RECEIPT_BUSY;

    if (op->outcome == SHERD_OK)
        result = judge(receipt, &op->result);
    else if (op->outcome == SHERD_NOT_FOUND) /* its owner has failed, and has deleted it */
        fail(receipt, SHERD_TIMEOUT);
    else
        result = fail(receipt, op->outcome);
    sherd_value_fini(&op->result);
    receipt->done(receipt, result);
}

static void on_added(struct sherd_op *op)
{
    struct mqtt_receipt *receipt = op->context;

    receipt->claim = op->result.version;
    sherd_value_fini(&op->result);
    if (op->outcome == SHERD_OK)
        receipt->done(receipt, MQTT_RECEIPT_CLAIMED);
    else if (op->outcome == SHERD_CONFLICT || op->outcome == SHERD_UNCERTAIN)
        submit(receipt, SHERD_OP_GET, on_read);
    else
        receipt->done(receipt, fail(receipt, op->outcome));
}

static void on_home_found(void *context, enum sherd_outcome outcome)
{
    struct mqtt_receipt *receipt = context;

    if (outcome == SHERD_OK)
        submit(receipt, SHERD_OP_ADD, on_added);
    else
        receipt->done(receipt, fail(receipt, outcome));
}

void mqtt_receipt_claim(struct mqtt_receipt *receipt)
{
    if (sherd_ns_find_submit(receipt->client, home_name, &receipt->home, on_home_found, receipt) <
        0)
        on_home_found(receipt, SHERD_NO_MEMORY);
}

/* If this has failed, the receipt stays unsettled, and further deliveries end UNCERTAIN. */
static void on_settled(struct sherd_op *op)
{
    struct mqtt_receipt *receipt = op->context;

    sherd_value_fini(&op->result);
    receipt->done(receipt, MQTT_RECEIPT_ANSWER);
}

void mqtt_receipt_settle(struct mqtt_receipt *receipt, const struct mqtt_reply *reply)
{
    /* A delete that has found nothing counts, or its repetition could delete a later value. */
    bool is_final = reply->outcome == SHERD_OK || reply->outcome == SHERD_UNCERTAIN ||
                    reply->outcome == SHERD_NOT_FOUND;

    receipt->reply = *reply;
    receipt->record.is_settled = true;
    receipt->record.outcome = (uint8_t)reply->outcome;
    sherd_version_format(reply->version, receipt->record.version);
    submit(receipt, is_final ? SHERD_OP_CAS : SHERD_OP_REMOVE, on_settled);
}
