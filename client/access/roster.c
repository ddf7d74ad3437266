#include "client/access/roster.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <sodium.h>
#include <stdlib.h>

#include "coord/base/bytes.h"

enum {
    MAGIC = 0x73756873, /* "shus" */
    FORMAT = 1,
    HEAD_BYTES = 12,
    CHECKSUM_BYTES = 4,
    /* A text takes as many bytes with its length as it does with its closing zero. */
    RECORD_BYTES_MAX = sizeof(struct sherd_user),
};

void sherd_roster_fini(struct sherd_roster *roster)
{
    free(roster->users);
    *roster = (struct sherd_roster){0};
}

static int compare_name(const void *name, const void *user)
{
    return strcmp(name, ((const struct sherd_user *)user)->name);
}

const struct sherd_user *sherd_roster_find(const struct sherd_roster *roster, const char *name)
{
    if (roster->count == 0) return NULL;
    return bsearch(name, roster->users, roster->count, sizeof(*roster->users), compare_name);
}

/* Encoding */

static uint8_t *put_text(uint8_t *at, const char *text)
{
    size_t size = strlen(text);

    return sherd_bytes_put(sherd_bytes_put_u8(at, (uint8_t)size), (struct sherd_bytes){text, size});
}

static size_t encode_record(const struct sherd_user *user, uint8_t out[RECORD_BYTES_MAX])
{
    uint8_t *at = put_text(out, user->name);

    at = sherd_bytes_put_u64(at, user->changed_ms);
    at = sherd_bytes_put_u8(at, (uint8_t)user->role);
    at = sherd_bytes_put(at, (struct sherd_bytes){user->public_key, SHERD_CURVE_KEY_SIZE});
    at = sherd_bytes_put(at, (struct sherd_bytes){user->password_hash, SHERD_PASSWORD_HASH_SIZE});
    at = put_text(at, user->prefix);
    at = sherd_bytes_put_u8(at, user->ns_count);
    for (size_t i = 0; i < user->ns_count; i++)
        at = put_text(at, user->ns[i]);
    if (user->s3_secret[0] != '\0') at = put_text(at, user->s3_secret);
    return (size_t)(at - out);
}

int sherd_roster_encode(const struct sherd_user *users, size_t count, void **out, size_t *size)
{
    uint8_t record[RECORD_BYTES_MAX];
    size_t total = HEAD_BYTES + CHECKSUM_BYTES;

    for (size_t i = 0; i < count; i++)
        total += sizeof(uint16_t) + encode_record(&users[i], record);

    uint8_t *start = malloc(total);
    if (!start) return -ENOMEM;

    uint8_t *at = sherd_bytes_put_u32(start, MAGIC);
    at = sherd_bytes_put_u32(at, FORMAT);
    at = sherd_bytes_put_u32(at, (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        struct sherd_bytes bytes = {record, encode_record(&users[i], record)};

        at = sherd_bytes_put(sherd_bytes_put_u16(at, (uint16_t)bytes.size), bytes);
    }
    sherd_bytes_put_u32(at, sherd_crc32c(start, total - CHECKSUM_BYTES));
    *out = start;
    *size = total;
    return 0;
}

uint64_t sherd_roster_digest(struct sherd_bytes encoded)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){hash, sizeof(hash)});

    crypto_hash_sha256(hash, encoded.data, encoded.size);

    uint64_t digest = sherd_bytes_take_u64(&in);
    return digest != 0 ? digest : 1;
}

/* Decoding */

/* `out` is all zero, and has `capacity` bytes. */
static void take_text(struct sherd_bytes_reader *in, char *out, size_t capacity)
{
    struct sherd_bytes text = sherd_bytes_take(in, sherd_bytes_take_u8(in));

    sherd_bytes_require(in,
                        !in->broken && text.size < capacity && !memchr(text.data, 0, text.size));
    if (!in->broken) memcpy(out, text.data, text.size);
}

/* Bytes after the last known field belong to fields of a later release, and are skipped. */
static bool take_record(struct sherd_bytes_reader *roster, struct sherd_user *user)
{
    struct sherd_bytes bytes = sherd_bytes_take(roster, sherd_bytes_take_u16(roster));

    if (roster->broken) return false;

    struct sherd_bytes_reader in = sherd_bytes_read(bytes);
    take_text(&in, user->name, sizeof(user->name));
    user->changed_ms = sherd_bytes_take_u64(&in);
    user->role = (enum sherd_role)sherd_bytes_take_u8(&in);
    sherd_bytes_put(user->public_key, sherd_bytes_take(&in, SHERD_CURVE_KEY_SIZE));
    sherd_bytes_put(user->password_hash, sherd_bytes_take(&in, SHERD_PASSWORD_HASH_SIZE));
    take_text(&in, user->prefix, sizeof(user->prefix));
    user->ns_count = sherd_bytes_take_u8(&in);
    for (size_t i = 0; i < user->ns_count && i < SHERD_USER_NS_MAX; i++)
        take_text(&in, user->ns[i], sizeof(user->ns[i]));
    if (!in.broken && sherd_bytes_left(&in) != 0)
        take_text(&in, user->s3_secret, sizeof(user->s3_secret));
    return !in.broken && !sherd_user_fault(user);
}

/* The caller finishes *out in every case. */
static int decode(struct sherd_bytes encoded, struct sherd_roster *out)
{
    if (encoded.size < HEAD_BYTES + CHECKSUM_BYTES) return -EBADMSG;

    struct sherd_bytes_reader whole = sherd_bytes_read(encoded);
    struct sherd_bytes body = sherd_bytes_take(&whole, encoded.size - CHECKSUM_BYTES);
    struct sherd_bytes_reader in = sherd_bytes_read(body);

    if (sherd_bytes_take_u32(&in) != MAGIC ||
        sherd_bytes_take_u32(&whole) != sherd_crc32c(body.data, body.size))
        return -EBADMSG;
    if (sherd_bytes_take_u32(&in) != FORMAT) return -EPROTONOSUPPORT;

    size_t count = sherd_bytes_take_u32(&in);
    if (count > SHERD_USERS_MAX) return -EBADMSG;
    out->users = calloc(count + 1, sizeof(*out->users)); /* never 0 bytes */
    if (!out->users) return -ENOMEM;
    for (; out->count < count; out->count++) {
        struct sherd_user *user = &out->users[out->count];

        if (!take_record(&in, user)) return -EBADMSG;
        if (out->count != 0 && strcmp(user[-1].name, user->name) >= 0) return -EBADMSG;
    }
    return sherd_bytes_left(&in) == 0 ? 0 : -EBADMSG;
}

/* Merging */

int sherd_roster_compare(const struct sherd_user *a, const struct sherd_user *b)
{
    uint8_t of_a[RECORD_BYTES_MAX];
    uint8_t of_b[RECORD_BYTES_MAX];

    if (a->changed_ms != b->changed_ms) return a->changed_ms > b->changed_ms ? 1 : -1;

    /* The role is the first field that can differ, and a revoked user has the lowest. */
    size_t size_a = encode_record(a, of_a);
    size_t size_b = encode_record(b, of_b);
    int order = memcmp(of_b, of_a, size_a < size_b ? size_a : size_b);
    return order != 0 ? order : (int)size_a - (int)size_b;
}

/* Merges records that are in order of name. */
static int merge(struct sherd_roster *roster, const struct sherd_user *others, size_t count)
{
    size_t total = roster->count;
    bool has_news = false;

    for (size_t i = 0; i < count; i++) {
        const struct sherd_user *known = sherd_roster_find(roster, others[i].name);

        total += !known;
        has_news = has_news || !known || sherd_roster_compare(&others[i], known) > 0;
    }
    if (!has_news) return 0;
    if (total > SHERD_USERS_MAX) return -ENOSPC;

    struct sherd_user *users = reallocarray(roster->users, total, sizeof(*users));
    if (!users) return -ENOMEM;

    /* Going from the last name to the first moves each record once, and overwrites none. */
    size_t own = roster->count;
    for (size_t to = total; count > 0; to--) {
        const struct sherd_user *other = &others[count - 1];
        int order = own != 0 ? strcmp(users[own - 1].name, other->name) : -1;
        bool keeps_own =
            order > 0 || (order == 0 && sherd_roster_compare(other, &users[own - 1]) <= 0);

        memmove(&users[to - 1], keeps_own ? &users[own - 1] : other, sizeof(*users));
        own -= order >= 0;
        count -= order <= 0;
    }
    *roster = (struct sherd_roster){users, total};
    return 1;
}

int sherd_roster_put(struct sherd_roster *roster, const struct sherd_user *user)
{
    return sherd_user_fault(user) ? -EBADMSG : merge(roster, user, 1);
}

int sherd_roster_merge(struct sherd_roster *roster, struct sherd_bytes encoded)
{
    struct sherd_roster other = {0};
    int rc = decode(encoded, &other);

    if (rc == 0) rc = merge(roster, other.users, other.count);
    sherd_roster_fini(&other);
    return rc;
}
