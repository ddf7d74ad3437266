#include "client/engine/cluster/current_map.h"

#include <errno.h>

#include "client/engine/caller.h"
#include "client/net/call_ids.h"
#include "coord/membership/map_codec.h"

enum { NEWER_MAP_AGAIN_US = 100000, MAP_MISSING_US = 100000 };

void sherd_current_map_fini(struct sherd_current_map *c)
{
    sherd_map_ref_release(c->ref);
    sherd_codes_fini(&c->codes);
}

int sherd_current_map_decode_newer(struct sherd_current_map *c, struct sherd_bytes encoded,
                                   struct sherd_map_ref **out)
{
    const struct sherd_map *held = c->map;
    struct sherd_map_ref *ref = NULL;
    int rc;

    *out = NULL;
    /* Each node that is greeted sends it, and decoded it fills a megabyte. */
    if (held && sherd_map_hash(encoded) == c->ref->hash) return 0;
    rc = sherd_map_ref_decode(encoded, &ref);
    if (rc < 0) return rc;
    if (held && ref->map->cluster != held->cluster) rc = -EBADMSG;
    if (rc == 0 && held && ref->map->version <= held->version) {
        sherd_map_ref_release(ref);
        return 0;
    }
    if (rc == 0) rc = sherd_codes_prepare(&c->codes, ref->map);
    if (rc < 0) {
        sherd_map_ref_release(ref);
        return rc;
    }
    *out = ref;
    return 0;
}

static void look_for_namespace(struct sherd_current_map *c)
{
    bool was_there = c->ns != NULL;

    c->ns = c->ns_name[0] != '\0' ? sherd_namespaces_named(&c->map->namespaces, c->ns_name) : NULL;
    if (was_there || c->ns_missing_us == 0) c->ns_missing_us = c->peers->now_us;
}

void sherd_current_map_replace(struct sherd_current_map *c, struct sherd_map_ref *ref)
{
    sherd_map_ref_release(c->ref);
    c->ref = ref;
    c->map = ref->map;
    look_for_namespace(c);
    c->peers->map_version = ref->map->version;
}

static bool lacks_namespace(const struct sherd_current_map *c)
{
    return c->ns_name[0] != '\0' && c->map && !c->ns;
}

bool sherd_current_map_is_looking(const struct sherd_current_map *c)
{
    return lacks_namespace(c) && c->peers->now_us - c->ns_missing_us < SHERD_NAMESPACE_US;
}

bool sherd_current_map_ask_aside(struct sherd_current_map *c, struct sherd_peer *p)
{
    struct sherd_request r = {.kind = SHERD_GET_MAP, .id = SHERD_ID_MAP, .shard_frame = -1};

    if (!p || p->state != SHERD_PEER_READY || p->late || p->node == SHERD_KEEPER) return false;
    return sherd_peer_add(c->peers, p, &r, NULL) >= 0;
}

/* Whether the last request to this peer was for the map, and its answer may still come. */
static bool is_sending_map(const struct sherd_current_map *c, const struct sherd_peer *p)
{
    return p && p->wave.last_id == SHERD_ID_MAP &&
           c->peers->now_us - p->wave.sent_us < SHERD_LATE_US;
}

bool sherd_current_map_ask_peer(struct sherd_current_map *c, struct sherd_peer *p)
{
    /* When many clients start at once, their repeated requests would keep the nodes busy. */
    if (!c->map && is_sending_map(c, p)) return false;
    if (!sherd_current_map_ask_aside(c, p)) return false;
    c->asked_us = c->peers->now_us;
    return true;
}

void sherd_current_map_ask(struct sherd_current_map *c, const struct sherd_partition *p,
                           uint32_t slots)
{
    if (c->peers->now_us - c->asked_us < SHERD_MAP_AGAIN_US) return;
    for (uint32_t rest = p ? slots : 0; rest != 0; rest &= rest - 1)
        if (sherd_current_map_ask_peer(c,
                                       sherd_peers_of(c->peers, p->node[sherd_slots_first(rest)])))
            return;
    for (size_t i = 0; i < c->peers->count; i++)
        if (sherd_current_map_ask_peer(c, c->peers->list[++c->last_asked % c->peers->count]))
            return;
}

void sherd_current_map_ask_newer(struct sherd_current_map *c, struct sherd_peer *p,
                                 uint64_t version)
{
    /* A new term is asked for at once: a server must know of it before it seals a peer's map. */
    bool is_new_term = version > c->version_asked + SHERD_TERM_GAP / 2;

    if (!is_new_term && c->peers->now_us - c->asked_us < NEWER_MAP_AGAIN_US) return;
    if (sherd_current_map_ask_peer(c, p) && version > c->version_asked) c->version_asked = version;
}

void sherd_current_map_ask_if_missing(struct sherd_current_map *c)
{
    if ((!c->map || lacks_namespace(c)) && c->peers->now_us - c->asked_us >= MAP_MISSING_US)
        sherd_current_map_ask(c, NULL, 0);
}
