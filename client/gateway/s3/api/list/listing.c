#include "client/gateway/s3/api/list/listing.h"

#include <string.h>
#include <sys/param.h>

#include "client/base/utf8.h"
#include "client/gateway/s3/target.h"

enum { ENTRY_BYTES = 512 }; /* an estimate, for the limit on memory */

void s3_xml_etag(struct gateway_buffer *out, const char *etag)
{
    /* The gateway makes all ETags, of hexadecimal digits and a hyphen. */
    gateway_buffer_add_text(out, "<ETag>&quot;");
    gateway_buffer_add_text(out, etag);
    gateway_buffer_add_text(out, "&quot;</ETag>");
}

bool s3_listing_read_key(struct s3_request *r, const char *name, struct sherd_bytes *out)
{
    *out = s3_request_parameter(r, name);
    if (out->size == 0 || (sherd_is_utf8(*out) && !memchr(out->data, 0, out->size))) return true;
    return s3_fail_with(r, S3_INVALID_ARGUMENT, "The %s must be UTF-8 without a zero byte.", name);
}

bool s3_listing_init(struct s3_request *r, const struct s3_listing_form *form)
{
    struct s3_listing *l = r->state;
    struct sherd_bytes encoding = s3_request_parameter(r, "encoding-type");

    l->form = form;
    l->limit = S3_PAGE_MAX;
    l->is_encoded = encoding.size > 0;
    if (!s3_listing_read_key(r, "prefix", &l->prefix) ||
        !s3_listing_read_key(r, "delimiter", &l->delimiter) ||
        !s3_request_number(r, form->limit_parameter, 0, INT32_MAX, &l->limit))
        return false;
    if (l->is_encoded && !http_text_is(encoding, "url"))
        return s3_fail_with(r, S3_INVALID_ARGUMENT, "The only encoding-type is url.");
    if (l->delimiter.size > SHERD_LIST_DELIMITER_MAX)
        return s3_fail_with(r, S3_INVALID_ARGUMENT, "The limit for a delimiter is %d bytes.",
                            SHERD_LIST_DELIMITER_MAX);
    if (!s3_request_may(r, &r->bucket, SHERD_ROLE_READER, l->prefix))
        return s3_fail(r, S3_ACCESS_DENIED);
    return true;
}

void s3_listing_fini(struct s3_request *r)
{
    struct s3_listing *l = r->state;

    gateway_buffer_fini(&l->entries);
    gateway_buffer_fini(&l->prefixes);
}

static void reply(struct s3_request *r)
{
    struct s3_listing *l = r->state;
    struct gateway_buffer out = {0};

    s3_xml_begin(&out, l->form->root);
    s3_xml_text(&out, l->form->bucket_element, r->bucket.name);
    s3_xml_key(&out, "Prefix", l->prefix, l->is_encoded);
    l->form->add_markers(r, &out);
    s3_xml_number(&out, l->form->limit_element, l->limit);
    if (l->delimiter.size > 0) s3_xml_key(&out, "Delimiter", l->delimiter, l->is_encoded);
    if (l->is_encoded) s3_xml_text(&out, "EncodingType", "url");
    s3_xml_bool(&out, "IsTruncated", l->is_truncated);
    gateway_buffer_add(&out, l->entries.data, l->entries.size);
    gateway_buffer_add(&out, l->prefixes.data, l->prefixes.size);
    s3_xml_close(&out, l->form->root);
    out.has_failed |= l->entries.has_failed || l->prefixes.has_failed;
    s3_listing_fini(r);
    s3_reply_xml(r, &out);
}

static enum sherd_outcome visit(void *context, const struct s3_record *record)
{
    struct s3_request *r = context;
    struct s3_listing *l = r->state;

    l->count++;
    l->is_last_a_prefix = record->is_prefix;
    l->last.size = record->key.size;
    memcpy(l->last.data, record->key.data, record->key.size);
    if (!record->is_prefix) return l->form->add_entry(r, record);

    s3_xml_open(&l->prefixes, "CommonPrefixes");
    s3_xml_key(&l->prefixes, "Prefix", s3_listing_name(record->key), l->is_encoded);
    s3_xml_close(&l->prefixes, "CommonPrefixes");
    return SHERD_OK;
}

static void on_listed(void *context, enum sherd_outcome outcome, bool has_more)
{
    struct s3_request *r = context;
    struct s3_listing *l = r->state;

    l->is_truncated = has_more;
    if (outcome != SHERD_OK)
        s3_fail_outcome(r, outcome);
    else if (l->count == 0)
        s3_request_confirm_bucket(r, reply);
    else
        reply(r);
}

void s3_listing_run(struct s3_request *r, struct sherd_bytes after)
{
    const struct s3_listing *l = r->state;
    struct s3_key prefix;
    struct s3_records_query query = {
        .range = {.ns = r->bucket.ns, .after = after, .delimiter = l->delimiter},
        .limit = MIN(l->limit, S3_PAGE_MAX),
        .visit = visit,
        .done = on_listed,
        .context = r,
    };

    if (query.limit == 0 || l->prefix.size > S3_KEY_MAX) {
        s3_request_confirm_bucket(r, reply);
        return;
    }
    query.range.prefix = l->form->make_key(&prefix, r->bucket.id, l->prefix);
    if (s3_request_hold(r, S3_RECORDS_BYTES + query.limit * ENTRY_BYTES))
        s3_request_await(r, s3_records_list(r->client, &query));
}
