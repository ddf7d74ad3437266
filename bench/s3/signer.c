/* signer.c - Signature Version 4. */
#include "bench/s3/signer.h"

#include <stdio.h>
#include <string.h>

#include "bench/bench.h"

#define ALGORITHM "AWS4-HMAC-SHA256"

enum { DAY_DIGITS = 8, INNER_PAD = 0x36, OUTER_PAD = 0x5c };

static void add(SHA2_CTX *hash, const void *bytes, size_t size) { SHA256Update(hash, bytes, size); }

static void add_all(SHA2_CTX *hash, const char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        add(hash, texts[i], strlen(texts[i]));
}

static void begin_padded(SHA2_CTX *hash, const unsigned char *block, unsigned char pad)
{
    unsigned char padded[SHA256_BLOCK_LENGTH];

    for (size_t i = 0; i < sizeof(padded); i++)
        padded[i] = block[i] ^ pad;
    SHA256Init(hash);
    add(hash, padded, sizeof(padded));
}

/* RFC 2104. `out` may be `key`. */
static void hmac(const void *key, size_t key_size, const char *text, unsigned char *out)
{
    unsigned char block[SHA256_BLOCK_LENGTH] = {0};
    SHA2_CTX hash;

    if (key_size > sizeof(block)) {
        SHA256Init(&hash);
        add(&hash, key, key_size);
        SHA256Final(block, &hash);
    } else {
        memcpy(block, key, key_size);
    }
    begin_padded(&hash, block, INNER_PAD);
    add(&hash, text, strlen(text));
    SHA256Final(out, &hash);
    begin_padded(&hash, block, OUTER_PAD);
    add(&hash, out, SHA256_DIGEST_LENGTH);
    SHA256Final(out, &hash);
}

static void set_time(struct bench_s3_signer *s, time_t now)
{
    char first[BENCH_S3_NAME_MAX + sizeof("AWS4")], day[DAY_DIGITS + 1] = "";
    const char *const parts[] = {s->region, "s3", "aws4_request"};
    struct tm utc;

    s->second = now;
    strftime(s->stamp, sizeof(s->stamp), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
    memcpy(day, s->stamp, DAY_DIGITS);
    snprintf(s->scope, sizeof(s->scope), "%s/%s/s3/aws4_request", day, s->region);
    snprintf(first, sizeof(first), "AWS4%s", s->secret);
    hmac(first, strlen(first), day, s->key);
    for (size_t i = 0; i < LEN(parts); i++)
        hmac(s->key, sizeof(s->key), parts[i], s->key);
}

static const char *header_names(const struct bench_s3_signer *s)
{
    return s->token != NULL ? "host;x-amz-content-sha256;x-amz-date;x-amz-security-token"
                            : "host;x-amz-content-sha256;x-amz-date";
}

static void hash_request(const struct bench_s3_signer *s, const char *method, const char *target,
                         char out[SHA256_DIGEST_STRING_LENGTH])
{
    size_t path = strcspn(target, "?");
    const char *query = target[path] == '?' ? target + path + 1 : "";
    const char *const first[] = {method, "\n"};
    const char *const middle[] = {"\n",
                                  query,
                                  "\nhost:",
                                  s->host,
                                  "\nx-amz-content-sha256:",
                                  BENCH_S3_PAYLOAD,
                                  "\nx-amz-date:",
                                  s->stamp};
    const char *const token[] = {"\nx-amz-security-token:", s->token};
    const char *const last[] = {"\n\n", header_names(s), "\n", BENCH_S3_PAYLOAD};
    SHA2_CTX hash;

    SHA256Init(&hash);
    add_all(&hash, first, LEN(first));
    add(&hash, target, path);
    add_all(&hash, middle, LEN(middle));
    if (s->token != NULL) add_all(&hash, token, LEN(token));
    add_all(&hash, last, LEN(last));
    SHA256End(&hash, out);
}

void bench_s3_sign(struct bench_s3_signer *signer, const char *method, const char *target,
                   struct bench_s3_signature *out)
{
    static const char digits[] = "0123456789abcdef";
    char hex[SHA256_DIGEST_STRING_LENGTH], text[sizeof(signer->scope) + 128];
    unsigned char mac[SHA256_DIGEST_LENGTH];
    time_t now = time(NULL);

    if (now != signer->second) set_time(signer, now);
    hash_request(signer, method, target, hex);
    snprintf(text, sizeof(text), ALGORITHM "\n%s\n%s\n%s", signer->stamp, signer->scope, hex);
    hmac(signer->key, sizeof(signer->key), text, mac);
    for (size_t i = 0; i < sizeof(mac); i++) {
        hex[2 * i] = digits[mac[i] >> 4];
        hex[2 * i + 1] = digits[mac[i] & 0xf];
    }
    snprintf(out->date, sizeof(out->date), "x-amz-date: %s", signer->stamp);
    snprintf(out->authorization, sizeof(out->authorization),
             "Authorization: " ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s",
             signer->access_key, signer->scope, header_names(signer), hex);
}
