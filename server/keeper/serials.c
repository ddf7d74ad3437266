#include "server/keeper/serials.h"

#include <errno.h>
#include <stdlib.h>

#include "client/base/log.h"
#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"

enum { HASHED_BYTES = 16, ENTRY_BYTES = 24 };

static uint64_t hash_of(const uint8_t entry[ENTRY_BYTES])
{
    return sherd_map_hash((struct sherd_bytes){entry, HASHED_BYTES});
}

static void warn_once(struct sherd_keeper_serials *s, const struct sherd_office *office)
{
    if (!s->has_warned)
        log_warn("keeper: the store generations: %s; an old copy of a store may not be noticed",
                 office->error);
    s->has_warned = true;
}

static void decode(const uint8_t entry[ENTRY_BYTES], struct sherd_keeper_serial *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){entry, ENTRY_BYTES});
    struct sherd_keeper_serial found = {0};

    found.incarnation = sherd_bytes_take_u64(&in);
    found.serial = sherd_bytes_take_u64(&in);
    if (sherd_bytes_take_u64(&in) == hash_of(entry)) *out = found;
}

static void encode(const struct sherd_keeper_serial *known, uint8_t entry[ENTRY_BYTES])
{
    uint8_t *at = sherd_bytes_put_u64(entry, known->incarnation);

    at = sherd_bytes_put_u64(at, known->serial);
    sherd_bytes_put_u64(at, hash_of(entry));
}

void sherd_keeper_serials_load(struct sherd_keeper_serials *s, struct sherd_office *office)
{
    uint8_t *bytes = NULL;
    size_t size = 0;
    int rc = sherd_office_read(office, SHERD_RECORD_SERIALS, &bytes, &size, NULL);

    *s = (struct sherd_keeper_serials){0};
    if (rc < 0 && rc != -ENOENT) warn_once(s, office);
    if (rc < 0) return;
    for (size_t node = 0; node < SHERD_NODES_MAX && node < size / ENTRY_BYTES; node++)
        decode(bytes + node * ENTRY_BYTES, &s->of[node]);
    free(bytes);
}

void sherd_keeper_serials_save(struct sherd_keeper_serials *s, struct sherd_office *office)
{
    uint8_t bytes[SHERD_NODES_MAX * ENTRY_BYTES];
    struct sherd_lease_value value = {.bytes.data = bytes};

    if (!s->is_unsaved) return;
    for (size_t node = 0; node < SHERD_NODES_MAX; node++) {
        encode(&s->of[node], bytes + node * ENTRY_BYTES);
        if (s->of[node].serial != 0) value.bytes.size = (node + 1) * ENTRY_BYTES;
    }
    s->is_unsaved = sherd_office_swap(office, SHERD_RECORD_SERIALS, value) < 0;
    if (s->is_unsaved) warn_once(s, office);
}

uint64_t sherd_keeper_serials_heard(const struct sherd_keeper_serials *s,
                                    const struct sherd_report *r)
{
    return s->of[r->node].incarnation == r->incarnation ? s->of[r->node].serial : 0;
}

bool sherd_keeper_serials_has_followed(const struct sherd_keeper_serials *s,
                                       const struct sherd_report *r)
{
    return s->of[r->node].incarnation == r->incarnation && s->of[r->node].has_grown;
}

void sherd_keeper_serials_note(struct sherd_keeper_serials *s, const struct sherd_report *r)
{
    struct sherd_keeper_serial *known = &s->of[r->node];

    if (r->serial == 0) return;
    if (known->incarnation != r->incarnation)
        *known = (struct sherd_keeper_serial){.incarnation = r->incarnation};
    if (r->serial > known->serial) {
        known->serial = r->serial;
        known->has_grown = known->is_reported;
        s->is_unsaved = true;
    }
    known->is_reported = true;
}
