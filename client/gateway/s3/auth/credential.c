/* Parses the Authorization header and the parameters of a presigned URL (signature.h). */
#include <string.h>
#include <time.h>

#include "client/gateway/s3/auth/signature.h"
#include "client/gateway/s3/auth/text.h"

enum { DATE_DIGITS = 8 };

enum parameter { ALGORITHM, CREDENTIAL, DATE, EXPIRES, SIGNED_HEADERS, SIGNATURE, V2_KEY, COUNT };

static const char algorithm[] = "AWS4-HMAC-SHA256";

static const struct s3_refusal unsupported = {
    400, "InvalidRequest",
    "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256. "
    "That is Signature Version 4; in boto3, set signature_version to s3v4."};

/* Returns false if the text does not fit, or holds a zero. */
static bool copy(struct sherd_bytes text, char *out, size_t capacity)
{
    if (text.size >= capacity || memchr(text.data, '\0', text.size)) return false;
    memcpy(out, text.data, text.size);
    out[text.size] = '\0';
    return true;
}

/* Returns an empty text if it does not fit. */
static struct sherd_bytes unescape(struct sherd_bytes text, char *out, size_t capacity)
{
    size_t size = 0;

    while (text.size != 0 && size < capacity)
        out[size++] = (char)s3_span_unescape_next(&text, true);
    return (struct sherd_bytes){out, text.size == 0 ? size : 0};
}

static bool parse_field(const char *text, size_t digits, uint64_t max, int *out)
{
    uint64_t number;

    if (!s3_span_to_number((struct sherd_bytes){text, digits}, 10, &number)) return false;
    *out = (int)number;
    return number <= max;
}

/* 20130524T000000Z */
static bool parse_time(struct sherd_bytes span, struct s3_signature *out, int64_t *time_s)
{
    const char *text = out->time;
    struct tm t = {0};

    if (span.size != S3_TIME_SIZE - 1 || !copy(span, out->time, sizeof(out->time)) ||
        !parse_field(text, 4, 9999, &t.tm_year) || !parse_field(text + 4, 2, 12, &t.tm_mon) ||
        !parse_field(text + 6, 2, 31, &t.tm_mday) || text[8] != 'T' ||
        !parse_field(text + 9, 2, 23, &t.tm_hour) || !parse_field(text + 11, 2, 59, &t.tm_min) ||
        !parse_field(text + 13, 2, 60, &t.tm_sec) || text[15] != 'Z' || t.tm_mon == 0 ||
        t.tm_mday == 0)
        return false;
    t.tm_year -= 1900;
    t.tm_mon -= 1;
    *time_s = timegm(&t);
    return true;
}

/* Without x-amz-date, the Date header counts. It may be in HTTP's format. */
static bool parse_time_header(const struct s3_message *message, struct s3_signature *out,
                              int64_t *time_s)
{
    const char *text = s3_message_find(message, "x-amz-date");
    char converted[S3_TIME_SIZE];
    struct tm t = {0};

    if (!text) {
        text = s3_message_find(message, "date");
        if (!text) return false;
        if (strptime(text, "%a, %d %b %Y %H:%M:%S", &t) &&
            strftime(converted, sizeof(converted), "%Y%m%dT%H%M%SZ", &t) != 0)
            text = converted;
    }
    return parse_time(s3_span_trim(s3_span_of(text)), out, time_s);
}

/* KEY/DATE/REGION/s3/aws4_request, with the date of out->time. */
static bool parse_credential(struct sherd_bytes text, struct s3_signature *out)
{
    struct sherd_bytes key = s3_span_cut(&text, '/');

    if (key.size == 0 || !copy(key, out->access_key, sizeof(out->access_key)) ||
        !copy(text, out->scope, sizeof(out->scope)))
        return false;

    struct sherd_bytes date = s3_span_cut(&text, '/');
    s3_span_cut(&text, '/');
    return date.size == DATE_DIGITS && memcmp(date.data, out->time, DATE_DIGITS) == 0 &&
           s3_span_is(text, "s3/aws4_request");
}

static bool parse_components(struct sherd_bytes text, struct s3_signature *out)
{
    bool has_credential = false, has_value = false;

    while (text.size != 0) {
        struct sherd_bytes part = s3_span_trim(s3_span_cut(&text, ','));

        if (!has_credential && s3_span_skip(&part, "Credential=") && parse_credential(part, out))
            has_credential = true;
        else if (!has_value && s3_span_skip(&part, "Signature=") &&
                 s3_span_to_binary(part, out->value, sizeof(out->value)))
            has_value = true;
        else if (out->signed_headers.size == 0 && s3_span_skip(&part, "SignedHeaders="))
            out->signed_headers = part;
        else
            return false;
    }
    return has_credential && has_value && out->signed_headers.size != 0;
}

static const struct s3_refusal *parse_header(const struct s3_message *message, const char *header,
                                             int64_t now_s, struct s3_signature *out)
{
    struct sherd_bytes text = s3_span_trim(s3_span_of(header));
    int64_t time_s;

    if (!s3_span_is(s3_span_cut(&text, ' '), algorithm)) return &unsupported;
    if (!parse_time_header(message, out, &time_s))
        S3_REFUSE(403, "AccessDenied", "The request needs a valid x-amz-date or Date header.");
    if (!parse_components(text, out))
        S3_REFUSE(400, "AuthorizationHeaderMalformed",
                  "The Authorization header needs Credential=KEY/DATE/REGION/s3/aws4_request with "
                  "the date of the request, SignedHeaders and Signature.");
    if (!s3_message_find(message, "x-amz-content-sha256"))
        S3_REFUSE(400, "InvalidRequest", "The request needs the header x-amz-content-sha256.");
    if (time_s > now_s + S3_CLOCK_SKEW_MAX_S || time_s < now_s - S3_CLOCK_SKEW_MAX_S)
        S3_REFUSE(403, "RequestTimeTooSkewed",
                  "The time of the request is more than 15 minutes from the gateway's clock.");
    return NULL;
}

static const struct s3_refusal *parse_presigned(const struct sherd_bytes found[COUNT],
                                                int64_t now_s, struct s3_signature *out)
{
    char text[2 * S3_CREDENTIAL_SIZE];
    uint64_t expires_s;
    int64_t time_s;

    out->is_presigned = true;
    out->signed_headers = found[SIGNED_HEADERS];
    if (!s3_span_is(found[ALGORITHM], algorithm) || !parse_time(found[DATE], out, &time_s) ||
        !parse_credential(unescape(found[CREDENTIAL], text, sizeof(text)), out) ||
        !s3_span_to_binary(found[SIGNATURE], out->value, sizeof(out->value)) ||
        out->signed_headers.size == 0)
        S3_REFUSE(400, "AuthorizationQueryParametersError",
                  "A presigned URL needs X-Amz-Algorithm=AWS4-HMAC-SHA256, and a valid "
                  "X-Amz-Credential, X-Amz-Date, X-Amz-SignedHeaders and X-Amz-Signature.");
    if (!s3_span_to_number(found[EXPIRES], 10, &expires_s) || expires_s > S3_EXPIRES_MAX_S)
        S3_REFUSE(400, "AuthorizationQueryParametersError",
                  "X-Amz-Expires must be a number of seconds, and at most 604800.");
    if (time_s > now_s + S3_CLOCK_SKEW_MAX_S)
        S3_REFUSE(403, "AccessDenied", "Request is not valid yet");
    if (now_s > time_s + (int64_t)expires_s) S3_REFUSE(403, "AccessDenied", "Request has expired");
    return NULL;
}

/* A parameter that is absent is empty. */
static void find_parameters(const char *target, struct sherd_bytes found[COUNT])
{
    static const char *const names[COUNT] = {
        [ALGORITHM] = "X-Amz-Algorithm",
        [CREDENTIAL] = "X-Amz-Credential",
        [DATE] = "X-Amz-Date",
        [EXPIRES] = "X-Amz-Expires",
        [SIGNED_HEADERS] = "X-Amz-SignedHeaders",
        [SIGNATURE] = "X-Amz-Signature",
        [V2_KEY] = "AWSAccessKeyId",
    };
    struct sherd_bytes query = s3_span_of(target);

    for (size_t i = 0; i < COUNT; i++)
        found[i] = s3_span_of("");
    for (s3_span_cut(&query, '?'); query.size != 0;) {
        struct sherd_bytes value = s3_span_cut(&query, '&'), name = s3_span_cut(&value, '=');

        for (size_t i = 0; i < COUNT; i++)
            if (s3_span_is(name, names[i])) found[i] = value;
    }
}

const struct s3_refusal *s3_signature_parse(const struct s3_message *message, int64_t now_s,
                                            struct s3_signature *out)
{
    const char *header = s3_message_find(message, "authorization");
    struct sherd_bytes found[COUNT];

    *out = (struct s3_signature){0};
    find_parameters(message->target, found);

    bool is_presigned = found[ALGORITHM].size + found[CREDENTIAL].size + found[SIGNATURE].size != 0;
    if (header && is_presigned)
        S3_REFUSE(400, "InvalidArgument",
                  "A request may be signed in its Authorization header or in its URL, not both.");
    if (header) return parse_header(message, header, now_s, out);
    if (is_presigned) return parse_presigned(found, now_s, out);
    if (found[V2_KEY].size != 0) return &unsupported;
    S3_REFUSE(403, "AccessDenied",
              "The request is not signed. 'sherd user add NAME --s3' makes an access key.");
}
