#include "client/gateway/s3/api/upload.h"

#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/store/claim.h"

enum { CONFLICTS_WITHIN_MS = 10000 };

static void reply_missing(struct s3_request *r) { s3_fail(r, S3_NO_SUCH_UPLOAD); }

void s3_upload_fail_missing(struct s3_request *r) { s3_request_confirm_bucket(r, reply_missing); }

static void try_change(struct s3_upload_state *u);

static void on_read(struct sherd_op *op)
{
    struct s3_upload_state *u = op->context;
    struct s3_request *r = u->request;

    if (op->outcome == SHERD_NOT_FOUND)
        u->on_missing(r);
    else if (op->outcome != SHERD_OK)
        s3_fail_outcome(r, op->outcome);
    else if (!s3_upload_decode((struct sherd_bytes){op->result.data, op->result.size}, &u->record))
        s3_fail_outcome(r, SHERD_BAD_VALUE);
    else if (u->change)
        try_change(u);
    else
        u->on_found(r);
}

static void read_record(struct s3_upload_state *u)
{
    sherd_value_fini(&u->read.result);
    u->read = (struct sherd_op){
        .kind = SHERD_OP_GET,
        .ns = u->place.ns,
        .key = s3_key_view(&u->key),
        .tell_deletion = true,
        .done = on_read,
        .context = u,
    };
    s3_request_await(u->request, sherd_submit(u->place.client, &u->read));
}

void s3_upload_find(struct s3_request *r, struct s3_upload_state *u, s3_step_fn *on_found,
                    s3_step_fn *on_missing)
{
    if (!s3_upload_id_parse(s3_request_parameter(r, "uploadId"), &u->group)) {
        s3_upload_fail_missing(r);
        return;
    }
    u->request = r;
    u->place = s3_object_place(r);
    u->on_found = on_found;
    u->on_missing = on_missing;
    s3_key_upload(&u->key, r->bucket.id, r->key, u->group);
    read_record(u);
}

void s3_upload_fini(struct s3_upload_state *u)
{
    sherd_txn_end(u->txn);
    sherd_value_fini(&u->read.result);
}

static void on_committed(void *context, enum sherd_outcome outcome)
{
    struct s3_upload_state *u = context;

    sherd_txn_end(u->txn);
    u->txn = NULL;
    if (outcome == SHERD_OK)
        u->on_changed(u->request);
    else if (outcome != SHERD_CONFLICT)
        s3_fail_outcome(u->request, outcome);
    else if (gateway_now_ms() < u->deadline_ms)
        read_record(u);
    else
        s3_fail(u->request, S3_SERVICE_UNAVAILABLE);
}

/* A client that has given up sends the part again, and this one must not replace that. */
static void withdraw(void *context)
{
    const struct s3_upload_state *u = context;

    if (u->txn) sherd_txn_withdraw(u->txn);
}

static void try_change(struct s3_upload_state *u)
{
    if (!s3_request_check_client(u->request)) return;

    int rc = sherd_txn_begin(u->place.client, 0, &u->txn);

    if (rc == 0) rc = sherd_txn_expect(u->txn, &u->read);
    if (rc == 0) rc = u->change(u->request, u->txn);
    if (rc == 0) rc = sherd_txn_submit(u->txn, on_committed, u);
    if (s3_request_await(u->request, rc)) web_request_on_hangup(&u->request->web, withdraw, u);
}

void s3_upload_change(struct s3_upload_state *u, s3_upload_change_fn *change, s3_step_fn *next)
{
    u->change = change;
    u->on_changed = next;
    u->deadline_ms = gateway_now_ms() + CONFLICTS_WITHIN_MS;
    try_change(u);
}

int s3_txn_abort_upload(struct sherd_txn *txn, const struct s3_place *place, struct s3_group group,
                        struct sherd_version version)
{
    struct s3_key key;
    int rc = s3_txn_consume(txn, place->ns, s3_key_upload(&key, place->bucket, place->key, group),
                            version);

    return rc != 0 ? rc : s3_txn_claim(txn, place, group, sherd_now_ms(place->client));
}

void s3_xml_checksum(struct gateway_buffer *out, const struct s3_checksum *checksum)
{
    char text[S3_CHECKSUM_TEXT_SIZE];

    if (checksum->algorithm == S3_ALGORITHM_NONE) return;
    s3_checksum_format(checksum, text);
    s3_xml_text(out, s3_algorithm_element(checksum->algorithm), text);
}

void s3_xml_upload(struct gateway_buffer *out, const struct s3_upload *upload)
{
    s3_xml_owner(out, "Initiator");
    s3_xml_owner(out, "Owner");
    s3_xml_text(out, "StorageClass", "STANDARD");
    if (upload->algorithm == S3_ALGORITHM_NONE) return;
    s3_xml_text(out, "ChecksumAlgorithm", s3_algorithm_name(upload->algorithm));
    s3_xml_text(out, "ChecksumType", s3_checksum_type_name(upload->is_full_object));
}
