#include "client/gateway/s3/api/multipart_assembly.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/syntax.h"

/* Clients send ETags with or without quotes, and may indent their XML. */
static struct sherd_bytes trim(struct sherd_bytes text)
{
    static const char blanks[] = " \t\r\n\"";
    const char *first = text.data, *end = first + text.size;

    while (first < end && strchr(blanks, *first))
        first++;
    while (first < end && strchr(blanks, end[-1]))
        end--;
    return (struct sherd_bytes){first, (size_t)(end - first)};
}

static bool parse_etag(struct sherd_bytes text, uint8_t md5[S3_MD5_SIZE])
{
    return text.size == S3_ETAG_SIZE - 1 &&
           sodium_hex2bin(md5, S3_MD5_SIZE, text.data, text.size, NULL, NULL, NULL) == 0;
}

static bool parse_checksum(const struct s3_xml *part, struct s3_checksum *out)
{
    for (enum s3_algorithm algorithm = S3_CRC32; algorithm < S3_MD5; algorithm++) {
        const struct s3_xml *e = s3_xml_find(part, s3_algorithm_element(algorithm));

        if (!e || e->text.size == 0) continue;
        if (out->algorithm != S3_ALGORITHM_NONE) return false;
        if (!s3_checksum_parse(algorithm, trim(e->text), out)) return false;
    }
    return true;
}

static enum s3_error parse_part(const struct s3_xml *part, uint16_t previous, struct s3_part *out)
{
    const struct s3_xml *number = s3_xml_find(part, "PartNumber");
    const struct s3_xml *etag = s3_xml_find(part, "ETag");
    uint64_t value;

    if (strcmp(part->name, "Part") != 0 || !number || !etag ||
        !http_parse_number(trim(number->text), &value))
        return S3_MALFORMED_XML;
    if (value == 0 || value > S3_BLOBS_MAX) return S3_INVALID_PART;
    if (value <= previous) return S3_INVALID_PART_ORDER;
    out->number = (uint16_t)value;
    if (!parse_etag(trim(etag->text), out->md5) || !parse_checksum(part, &out->checksum))
        return S3_INVALID_PART;
    return S3_OK;
}

static void add_count(char *text, size_t count)
{
    (void)snprintf(text + strlen(text), S3_COUNT_SUFFIX_MAX + 1, "-%u", (uint16_t)count);
}

static void make_etag(struct s3_assembly *a)
{
    struct s3_checksum md5;
    struct s3_hash hash;

    s3_hash_init(&hash, S3_MD5);
    for (size_t i = 0; i < a->count; i++)
        s3_hash_add(&hash, a->named[i].md5, S3_MD5_SIZE);
    md5 = s3_hash_end(&hash);
    s3_object_format_etag(md5.digest, a->etag);
    add_count(a->etag, a->count);
}

enum s3_error s3_assembly_parse(struct s3_assembly *a, const struct s3_xml *root)
{
    const struct s3_xml *part = root ? root->child : NULL;

    *a = (struct s3_assembly){0};
    for (const struct s3_xml *e = part; e; e = e->next)
        a->count++;
    if (a->count == 0 || a->count > S3_BLOBS_MAX) return S3_MALFORMED_XML;
    a->named = calloc(a->count, sizeof *a->named);
    if (!a->named) return S3_SLOW_DOWN;

    for (size_t i = 0; part; i++, part = part->next) {
        enum s3_error error = parse_part(part, i > 0 ? a->named[i - 1].number : 0, &a->named[i]);

        if (error != S3_OK) return error;
    }
    make_etag(a);
    return S3_OK;
}

void s3_assembly_fini(struct s3_assembly *a)
{
    free(a->named);
    gateway_buffer_fini(&a->manifest);
}

void s3_assembly_begin(struct s3_assembly *a, enum s3_algorithm algorithm, bool is_full_object)
{
    a->is_full_object = is_full_object;
    a->whole.algorithm = algorithm;
    s3_hash_init(&a->composite, algorithm);
}

static bool is_same(const struct s3_part *named, const struct s3_part *stored)
{
    return named->number == stored->number && memcmp(named->md5, stored->md5, S3_MD5_SIZE) == 0 &&
           (named->checksum.algorithm == S3_ALGORITHM_NONE ||
            s3_checksum_is_equal(&named->checksum, &stored->checksum));
}

void s3_assembly_offer(struct s3_assembly *a, const struct s3_part *stored)
{
    const enum s3_algorithm algorithm = a->whole.algorithm;

    if (a->matched == a->count || !is_same(&a->named[a->matched], stored)) return;
    if (algorithm != S3_ALGORITHM_NONE && algorithm != stored->checksum.algorithm) return;

    a->matched++;
    a->has_small_part |= a->matched < a->count && stored->blob.size < S3_PART_MIN;
    a->size += stored->blob.size;
    s3_manifest_add(&a->manifest, stored->blob);
    if (a->is_full_object)
        s3_checksum_append(&a->whole, &stored->checksum, stored->blob.size);
    else
        s3_hash_add(&a->composite, stored->checksum.digest, s3_algorithm_size(algorithm));
}

enum s3_error s3_assembly_end(struct s3_assembly *a)
{
    if (a->matched < a->count) return S3_INVALID_PART;
    if (a->has_small_part) return S3_ENTITY_TOO_SMALL;
    if (a->size > SHERD_LARGE_MAX) return S3_ENTITY_TOO_LARGE;
    if (a->manifest.has_failed) return S3_SLOW_DOWN;
    if (a->whole.algorithm == S3_ALGORITHM_NONE) return S3_OK;

    if (!a->is_full_object) a->whole = s3_hash_end(&a->composite);
    s3_checksum_format(&a->whole, a->checksum);
    if (!a->is_full_object) add_count(a->checksum, a->count);
    return S3_OK;
}
