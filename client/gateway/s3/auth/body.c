#include "client/gateway/s3/auth/body.h"

#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "client/gateway/s3/auth/text.h"

enum { BLANK_LINES_MAX = 8 };

static const struct s3_refusal incomplete = {
    400, "IncompleteBody", "The body does not have the size that its headers state."};
static const struct s3_refusal bad_chunk = {400, "InvalidRequest",
                                            "The body is not in the aws-chunked encoding."};
static const struct s3_refusal bad_trailer = {
    400, "MalformedTrailerError", "The trailer is not the one that x-amz-trailer announces."};
static const struct s3_refusal bad_signature = {
    403, "SignatureDoesNotMatch", "The signature of a chunk or of the trailer does not match."};
static const struct s3_refusal bad_checksum = {
    400, "InvalidRequest", "The value of an x-amz-checksum-* header is invalid."};
static const struct s3_refusal unknown_checksum = {
    400, "InvalidRequest", "The checksum must be CRC32, CRC32C, CRC64NVME, SHA1 or SHA256."};

/* The headers */

static struct sherd_bytes trimmed(const char *text) { return s3_span_trim(s3_span_of(text)); }

static const struct s3_refusal *parse_framing(struct s3_body *body, const char *header)
{
    struct sherd_bytes text = trimmed(header ? header : "UNSIGNED-PAYLOAD");
    bool is_unsigned_stream = s3_span_is(text, "STREAMING-UNSIGNED-PAYLOAD-TRAILER");
    bool has_signed_trailer = s3_span_is(text, "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER");

    body->has_trailer = is_unsigned_stream || has_signed_trailer;
    body->has_signed_chunks =
        has_signed_trailer || s3_span_is(text, "STREAMING-AWS4-HMAC-SHA256-PAYLOAD");
    body->has_sha256 = s3_span_to_binary(text, body->sha256, sizeof(body->sha256));
    if (body->has_trailer || body->has_signed_chunks)
        body->state = S3_BODY_CHUNK_SIZE;
    else if (!body->has_sha256 && !s3_span_is(text, "UNSIGNED-PAYLOAD"))
        S3_REFUSE(400, "InvalidArgument",
                  "x-amz-content-sha256 must be a SHA-256 in hexadecimal, UNSIGNED-PAYLOAD, "
                  "STREAMING-UNSIGNED-PAYLOAD-TRAILER, STREAMING-AWS4-HMAC-SHA256-PAYLOAD or "
                  "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER.");
    return NULL;
}

static const struct s3_refusal *parse_size(struct s3_body *body, const struct s3_message *message)
{
    const char *text = NULL;

    if (body->state != S3_BODY_PLAIN)
        text = s3_message_find(message, "x-amz-decoded-content-length");
    else if (!s3_message_find(message, "transfer-encoding"))
        text = s3_message_find(message, "content-length");
    if (text && !s3_span_to_number(trimmed(text), 10, &body->size))
        S3_REFUSE(400, "InvalidArgument", "The length of the body is not a number.");
    return NULL;
}

static const struct s3_refusal *parse_md5(struct s3_body *body, const char *header)
{
    struct s3_checksum md5;

    if (!header) return NULL;
    if (!s3_checksum_parse(S3_MD5, trimmed(header), &md5))
        S3_REFUSE(400, "InvalidDigest", "Content-MD5 is not an MD5 digest in base64.");
    memcpy(body->md5, md5.digest, sizeof(body->md5));
    body->has_content_md5 = true;
    return NULL;
}

static enum s3_algorithm algorithm_of_header(struct sherd_bytes name)
{
    for (enum s3_algorithm algorithm = S3_CRC32; algorithm < S3_MD5; algorithm++)
        if (s3_span_is_in_any_case(name, s3_algorithm_header(algorithm))) return algorithm;
    return S3_ALGORITHM_NONE;
}

/* True for algorithms that are unknown too, because such a checksum must not be ignored. */
static bool is_checksum_header(const char *name)
{
    size_t size = strlen("x-amz-checksum-");

    return strncasecmp(name, "x-amz-checksum-", size) == 0 &&
           strcasecmp(name + size, "mode") != 0 && strcasecmp(name + size, "type") != 0 &&
           strcasecmp(name + size, "algorithm") != 0;
}

static const struct s3_refusal *parse_checksum(struct s3_body *body, const struct s3_field *field,
                                               unsigned flags)
{
    bool is_trailer = strcasecmp(field->name, "x-amz-trailer") == 0;

    if (!is_trailer && ((flags & S3_BODY_IGNORES_CHECKSUM) || !is_checksum_header(field->name)))
        return NULL;
    if (body->has_checksum) S3_REFUSE(400, "InvalidRequest", "A request may have one checksum.");
    body->has_checksum = true;
    body->checksum.algorithm =
        algorithm_of_header(trimmed(is_trailer ? field->value : field->name));
    if (body->checksum.algorithm == S3_ALGORITHM_NONE) return &unknown_checksum;
    if (is_trailer ||
        s3_checksum_parse(body->checksum.algorithm, trimmed(field->value), &body->checksum))
        return NULL;
    return &bad_checksum;
}

static const struct s3_refusal *parse_checksums(struct s3_body *body,
                                                const struct s3_message *message, unsigned flags)
{
    const char *named = s3_message_find(message, "x-amz-sdk-checksum-algorithm");

    if (body->has_trailer != (s3_message_find(message, "x-amz-trailer") != NULL))
        S3_REFUSE(400, "InvalidRequest",
                  "x-amz-trailer and an x-amz-content-sha256 that ends in -TRAILER go together.");
    for (size_t i = 0; i < message->field_count; i++) {
        const struct s3_refusal *refusal = parse_checksum(body, &message->fields[i], flags);

        if (refusal) return refusal;
    }
    if (!named || (flags & S3_BODY_IGNORES_CHECKSUM)) return NULL;
    if (s3_algorithm_parse(named) == S3_ALGORITHM_NONE) return &unknown_checksum;
    if (s3_algorithm_parse(named) != body->checksum.algorithm)
        S3_REFUSE(400, "InvalidRequest",
                  "The request lacks the checksum that x-amz-sdk-checksum-algorithm names.");
    return NULL;
}

const struct s3_refusal *s3_body_init(struct s3_body *body, const struct s3_message *message,
                                      const struct s3_signature *signature, unsigned flags)
{
    *body = (struct s3_body){.size = S3_SIZE_UNKNOWN};

    const struct s3_refusal *refusal =
        parse_framing(body, s3_message_find(message, "x-amz-content-sha256"));
    if (!refusal) refusal = parse_size(body, message);
    if (!refusal) refusal = parse_md5(body, s3_message_find(message, "content-md5"));
    if (!refusal) refusal = parse_checksums(body, message, flags);
    if (refusal) return refusal;
    if (body->has_signed_chunks) {
        body->signature = *signature;
        body->signature.signed_headers = (struct sherd_bytes){0};
    }
    s3_hash_init(&body->md5_hash, S3_MD5);
    s3_hash_init(&body->checksum_hash, body->checksum.algorithm);
    if (body->has_sha256 || body->has_signed_chunks) s3_hash_init(&body->payload_hash, S3_SHA256);
    return NULL;
}

bool s3_body_want_checksum(struct s3_body *body, enum s3_algorithm algorithm)
{
    if (body->checksum.algorithm == S3_ALGORITHM_NONE) {
        body->checksum.algorithm = algorithm;
        s3_hash_init(&body->checksum_hash, algorithm);
    }
    return algorithm == S3_ALGORITHM_NONE || algorithm == body->checksum.algorithm;
}

void s3_body_lend_hashes(struct s3_body *body, struct s3_hashes *out, struct s3_chain *chain)
{
    *out = (struct s3_hashes){
        {[S3_HASH_ETAG] = body->md5_hash, [S3_HASH_CHECKSUM] = body->checksum_hash}
    };
    out->of[S3_HASH_PAYLOAD] = body->payload_hash;
    chain->signature = body->signature;
    if (body->has_signed_chunks) body->chain = chain;
    s3_body_return_hashes(body, &(struct s3_hashes){});
}

void s3_body_return_hashes(struct s3_body *body, const struct s3_hashes *hashes)
{
    body->md5_hash = hashes->of[S3_HASH_ETAG];
    body->checksum_hash = hashes->of[S3_HASH_CHECKSUM];
    if (body->has_sha256) body->payload_hash = hashes->of[S3_HASH_PAYLOAD];
}

/* The lines of aws-chunked */

/* Checks the signature in `sha256` against what was hashed since the last one. */
static const struct s3_refusal *check_signature(struct s3_body *body, bool is_trailer)
{
    if (!body->has_signed_chunks) return NULL;

    struct s3_checksum hash = s3_hash_end(&body->payload_hash);
    s3_hash_init(&body->payload_hash, S3_SHA256);
    if (s3_signature_chain(&body->signature, is_trailer, hash.digest, body->sha256)) return NULL;
    return &bad_signature;
}

/* What follows the last chunk is chained to the signature that the client has stated. */
static const struct s3_refusal *lend_chunk(struct s3_body *body)
{
    memcpy(body->signature.value, body->sha256, sizeof(body->sha256));
    if (!s3_chain_add(body->chain, body->received + body->chunk_left, body->sha256))
        S3_REFUSE(403, "InvalidChunkSizeError",
                  "All chunks but the last must have at least 8 KiB.");
    return body->chain->is_broken ? &bad_signature : NULL;
}

static const struct s3_refusal *take_chunk_size(struct s3_body *body, struct sherd_bytes line)
{
    if (!s3_span_to_number(s3_span_cut(&line, ';'), 16, &body->chunk_left)) return &bad_chunk;
    if (body->has_signed_chunks && !(s3_span_skip(&line, "chunk-signature=") &&
                                     s3_span_to_binary(line, body->sha256, sizeof(body->sha256))))
        return &bad_chunk;
    if (body->chunk_left > body->size - body->received) return &incomplete;
    if (body->chunk_left != 0) {
        body->state = S3_BODY_CHUNK_DATA;
        return body->chain ? lend_chunk(body) : NULL;
    }
    body->state = body->has_trailer ? S3_BODY_TRAILER : S3_BODY_DONE;
    return check_signature(body, false);
}

static const struct s3_refusal *take_trailer(struct s3_body *body, struct sherd_bytes line)
{
    enum s3_algorithm algorithm = body->checksum.algorithm;
    const char *name = s3_algorithm_header(algorithm);

    if (!s3_span_is_in_any_case(s3_span_cut(&line, ':'), name)) return &bad_trailer;
    line = s3_span_trim(line);
    if (!s3_checksum_parse(algorithm, line, &body->checksum)) return &bad_checksum;
    s3_hash_add(&body->payload_hash, name, strlen(name));
    s3_hash_add(&body->payload_hash, ":", 1);
    s3_hash_add(&body->payload_hash, line.data, line.size);
    s3_hash_add(&body->payload_hash, "\n", 1);
    body->state = body->has_signed_chunks ? S3_BODY_TRAILER_SIGNATURE : S3_BODY_DONE;
    return NULL;
}

static const struct s3_refusal *take_trailer_signature(struct s3_body *body,
                                                       struct sherd_bytes line)
{
    if (!s3_span_is_in_any_case(s3_span_cut(&line, ':'), "x-amz-trailer-signature") ||
        !s3_span_to_binary(s3_span_trim(line), body->sha256, sizeof(body->sha256)))
        return &bad_trailer;
    body->state = S3_BODY_DONE;
    return check_signature(body, true);
}

/* Clients differ in the blank lines and the line ends that they send after the last chunk. */
static const struct s3_refusal *take_line(struct s3_body *body, struct sherd_bytes line)
{
    if (body->state == S3_BODY_CHUNK_SIZE) return take_chunk_size(body, line);
    if (body->state == S3_BODY_CHUNK_END) {
        body->state = S3_BODY_CHUNK_SIZE;
        if (line.size != 0) return &bad_chunk;
        return body->chain ? NULL : check_signature(body, false);
    }
    if (line.size == 0) return ++body->blank_lines <= BLANK_LINES_MAX ? NULL : &bad_trailer;
    if (body->state == S3_BODY_TRAILER) return take_trailer(body, line);
    if (body->state == S3_BODY_TRAILER_SIGNATURE) return take_trailer_signature(body, line);
    return &bad_trailer;
}

static const struct s3_refusal *read_line(struct s3_body *body, struct sherd_bytes *input)
{
    size_t available = input->size;
    struct sherd_bytes part = s3_span_cut(input, '\n');

    if (part.size > sizeof(body->line) - body->line_size) return &bad_chunk;
    memcpy(body->line + body->line_size, part.data, part.size);
    body->line_size += part.size;
    if (part.size == available) return NULL;

    struct sherd_bytes line = {body->line, body->line_size};
    if (line.size != 0 && body->line[line.size - 1] == '\r') line.size--;
    body->line_size = 0;
    return take_line(body, line);
}

/* The payload */

const struct s3_refusal *s3_body_read(struct s3_body *body, struct sherd_bytes *input,
                                      struct sherd_bytes *data)
{
    size_t size = input->size;

    *data = (struct sherd_bytes){input->data, 0};
    if (body->state == S3_BODY_CHUNK_DATA) {
        size = (size_t)MIN(size, body->chunk_left);
        body->chunk_left -= size;
        if (body->chunk_left == 0) body->state = S3_BODY_CHUNK_END;
    } else if (body->state != S3_BODY_PLAIN) {
        return read_line(body, input);
    }
    if (size > body->size - body->received) return &incomplete;
    body->received += size;
    s3_hash_add(&body->md5_hash, input->data, size);
    if (!body->chain) s3_hash_add(&body->payload_hash, input->data, size);
    s3_hash_add(&body->checksum_hash, input->data, size);
    data->size = size;
    *input = (struct sherd_bytes){(const char *)input->data + size, input->size - size};
    return NULL;
}

static const struct s3_refusal *check_digests(struct s3_body *body)
{
    struct s3_checksum md5 = s3_hash_end(&body->md5_hash);
    struct s3_checksum checksum = s3_hash_end(&body->checksum_hash);

    if (body->has_sha256) {
        struct s3_checksum payload = s3_hash_end(&body->payload_hash);

        if (memcmp(payload.digest, body->sha256, sizeof(body->sha256)) != 0)
            S3_REFUSE(400, "XAmzContentSHA256Mismatch",
                      "The body does not match x-amz-content-sha256.");
    }
    if (body->has_content_md5 && memcmp(md5.digest, body->md5, sizeof(body->md5)) != 0)
        S3_REFUSE(400, "BadDigest", "The body does not match Content-MD5.");
    if (body->has_checksum && !s3_checksum_is_equal(&checksum, &body->checksum))
        S3_REFUSE(400, "BadDigest", "The body does not match its x-amz-checksum-* value.");
    memcpy(body->md5, md5.digest, sizeof(body->md5));
    body->checksum = checksum;
    return NULL;
}

const struct s3_refusal *s3_body_end(struct s3_body *body)
{
    if (body->state == S3_BODY_TRAILER || body->state == S3_BODY_TRAILER_SIGNATURE)
        return &bad_trailer;
    if ((body->state != S3_BODY_PLAIN && body->state != S3_BODY_DONE) || body->line_size != 0 ||
        (body->size != S3_SIZE_UNKNOWN && body->size != body->received))
        return &incomplete;
    body->size = body->received;
    if (body->chain && body->chain->is_broken) return &bad_signature;
    return check_digests(body);
}
