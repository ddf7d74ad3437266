#include "client/gateway/s3/bucket.h"

#include <arpa/inet.h>
#include <bsd/string.h>
#include <ctype.h>

#include "client/gateway/s3/store/fields.h"
#include "client/gateway/s3/store/keys.h"

enum { NAME_MIN = 3 };

bool s3_bucket_is_name(struct sherd_bytes name)
{
    const unsigned char *c = name.data;
    char text[S3_BUCKET_NAME_SIZE] = "";
    struct in_addr address;

    if (name.size < NAME_MIN || name.size >= sizeof(text)) return false;
    for (size_t i = 0; i < name.size; i++) {
        if (islower(c[i]) || isdigit(c[i])) continue;
        if ((c[i] != '.' && c[i] != '-') || i == 0 || i == name.size - 1) return false;
        if (c[i - 1] == '.' || (c[i - 1] == '-' && c[i] == '.')) return false;
    }
    memcpy(text, c, name.size);
    return !isdigit(*c) || inet_pton(AF_INET, text, &address) != 1;
}

void s3_bucket_encode(const struct s3_bucket *bucket, struct gateway_buffer *out)
{
    s3_field_add_number(out, S3_FORMAT, 1);
    s3_field_add_number(out, bucket->is_closing, 1);
    s3_field_add_number(out, bucket->id, sizeof(bucket->id));
    s3_field_add_number(out, bucket->created_ms, sizeof(bucket->created_ms));
    s3_field_add_text(out, bucket->ns_name);
}

bool s3_bucket_decode(struct sherd_bytes value, struct s3_bucket *out)
{
    struct s3_fields in = {.rest = value};

    if (s3_field_take_number(&in, 1) != S3_FORMAT) return false;
    out->is_closing = s3_field_take_number(&in, 1) != 0;
    out->id = s3_field_take_number(&in, sizeof(out->id));
    out->created_ms = s3_field_take_number(&in, sizeof(out->created_ms));

    const char *ns = s3_field_take_text(&in);
    return s3_fields_are_done(&in) &&
           strlcpy(out->ns_name, ns, sizeof(out->ns_name)) < sizeof(out->ns_name);
}
