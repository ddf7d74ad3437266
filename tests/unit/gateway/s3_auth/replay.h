/* replay.h - runs the text of an HTTP request through s3/auth, for its unit test and its fuzzer. */
#ifndef SHERD_TESTS_UNIT_GATEWAY_S3_AUTH_REPLAY_H
#define SHERD_TESTS_UNIT_GATEWAY_S3_AUTH_REPLAY_H

#include <string.h>
#include <sys/param.h>

#include "client/gateway/s3/auth/body.h"
#include "client/gateway/s3/auth/text.h"
#include "coord/base/assert.h"

/* Those of make_vectors.py. */
#define REPLAY_SECRET "0123456789abcdefghijABCDEFGHIJ0123456789"
enum { REPLAY_NOW_S = 1772366400, REPLAY_FIELDS_MAX = 64 };

struct replay {
    struct s3_field fields[REPLAY_FIELDS_MAX];
    struct s3_message message;
    struct sherd_bytes input;
    struct s3_signature signature;
    struct s3_body body;
};

static inline char *replay_cut(char **rest, const char *separator)
{
    char *start = *rest, *end = strstr(start, separator);

    *rest = end ? end + strlen(separator) : start + strlen(start);
    if (end) *end = '\0';
    return start;
}

/* The text is followed by a zero, and is modified. */
static inline void replay_parse(struct replay *r, char *text, size_t size)
{
    char *rest = text, *line = replay_cut(&rest, "\r\n");

    *r = (struct replay){.message.fields = r->fields};
    r->message.method = replay_cut(&line, " ");
    r->message.target = replay_cut(&line, " ");
    while (*(line = replay_cut(&rest, "\r\n")) && r->message.field_count < REPLAY_FIELDS_MAX) {
        const char *name = replay_cut(&line, ": ");

        r->fields[r->message.field_count++] = (struct s3_field){name, line};
    }
    r->input = (struct sherd_bytes){rest, size - (size_t)(rest - text)};
}

static inline const struct s3_refusal *replay_head(struct replay *r, struct s3_verifier *verifier,
                                                   const char *secret, int64_t now_s)
{
    const struct s3_refusal *refusal = s3_signature_parse(&r->message, now_s, &r->signature);

    return refusal ? refusal : s3_signature_verify(&r->signature, &r->message, secret, verifier);
}

/* Feeds the body `step` bytes at a time. If it is accepted, its MD5 is that of what came out. */
static inline const struct s3_refusal *replay_body(struct replay *r, size_t step)
{
    const struct s3_refusal *refusal = s3_body_init(&r->body, &r->message, &r->signature, 0);
    struct s3_hash hash;
    uint64_t size = 0;

    s3_hash_init(&hash, S3_MD5);
    for (size_t at = 0; !refusal && at < r->input.size;) {
        size_t given = MIN(step, r->input.size - at);
        struct sherd_bytes input = {(const char *)r->input.data + at, given}, data;

        refusal = s3_body_read(&r->body, &input, &data);
        SHERD_ASSERT(refusal || (input.size < given && data.size <= given - input.size));
        s3_hash_add(&hash, data.data, data.size);
        size += data.size;
        at += given - input.size;
    }
    if (!refusal) refusal = s3_body_end(&r->body);

    struct s3_checksum md5 = s3_hash_end(&hash);
    SHERD_ASSERT(refusal ||
                 (r->body.size == size && !memcmp(md5.digest, r->body.md5, S3_MD5_SIZE)));
    return refusal;
}

#endif
