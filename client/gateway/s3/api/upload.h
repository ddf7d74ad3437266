/* upload.h - the multipart upload that a request names.
 *
 * The functions here reply to failures themselves, and then call no further step. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_UPLOAD_H
#define SHERD_CLIENT_GATEWAY_S3_API_UPLOAD_H

#include "client/gateway/s3/api/upload_record.h"
#include "client/gateway/s3/request.h"

/* Adds to a transaction. Returns 0 or a negative errno. */
typedef int s3_upload_change_fn(struct s3_request *r, struct sherd_txn *txn);

/* Zero it first. */
struct s3_upload_state {
    struct s3_place place;
    struct s3_group group;
    struct s3_key key;
    struct sherd_op read; /* of the record */
    struct s3_upload record;

    /* The rest is private. */
    struct s3_request *request;
    s3_step_fn *on_found, *on_missing, *on_changed;
    s3_upload_change_fn *change;
    struct sherd_txn *txn;
    uint64_t deadline_ms;
};

/* Reads the record of the upload. The request waits when `on_found` is called. */
void s3_upload_find(struct s3_request *r, struct s3_upload_state *u, s3_step_fn *on_found,
                    s3_step_fn *on_missing);
void s3_upload_fini(struct s3_upload_state *u);

/* Replies that there is no such upload, or no such bucket. */
void s3_upload_fail_missing(struct s3_request *r);

/* Commits a transaction on the condition that the upload, which was found before, still exists.
 * `change` is called again after each conflict. */
void s3_upload_change(struct s3_upload_state *u, s3_upload_change_fn *change, s3_step_fn *next);

/* Adds the abort of an upload to a transaction. Returns 0 or a negative errno. */
int s3_txn_abort_upload(struct sherd_txn *txn, const struct s3_place *place, struct s3_group group,
                        struct sherd_version version);

static inline const char *s3_checksum_type_name(bool is_full_object)
{
    return is_full_object ? "FULL_OBJECT" : "COMPOSITE";
}

/* Writes the elements that describe an upload in both of the listings. */
void s3_xml_upload(struct gateway_buffer *out, const struct s3_upload *upload);

/* Writes the element for a checksum, unless it has no algorithm. */
void s3_xml_checksum(struct gateway_buffer *out, const struct s3_checksum *checksum);

#endif
