/* AbortMultipartUpload. */
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/upload.h"

static void reply(struct s3_request *r) { s3_reply_empty(r, MHD_HTTP_NO_CONTENT); }

static int add_abort(struct s3_request *r, struct sherd_txn *txn)
{
    const struct s3_upload_state *u = r->state;

    return s3_txn_abort_upload(txn, &u->place, u->group, u->read.result.version);
}

static void on_found(struct s3_request *r) { s3_upload_change(r->state, add_abort, reply); }

static void run(struct s3_request *r)
{
    s3_upload_find(r, r->state, on_found, s3_upload_fail_missing);
}

static void fini(struct s3_request *r) { s3_upload_fini(r->state); }

const struct s3_handler s3_abort_multipart_upload = {
    .state_size = sizeof(struct s3_upload_state),
    .run = run,
    .fini = fini,
};
