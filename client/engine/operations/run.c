#include "client/engine/operations/run.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/value/coded.h"
#include "client/value/packed.h"

bool sherd_run_has_same_key(const struct sherd_run *a, const struct sherd_run *b)
{
    return a->op.key_hash == b->op.key_hash && a->op.key.size == b->op.key.size &&
           memcmp(a->op.key.data, b->op.key.data, a->op.key.size) == 0;
}

void sherd_run_add_follower(struct sherd_run *leader, struct sherd_run *run)
{
    if (leader->last_follower)
        leader->last_follower->next_follower = run;
    else
        leader->first_follower = run;
    leader->last_follower = run;
    run->is_follower = true;
    run->is_overtaken = false;
}

void sherd_run_remove_follower(struct sherd_run *leader, struct sherd_run *run)
{
    struct sherd_run *before = NULL;

    for (struct sherd_run *at = leader->first_follower; at != run; at = at->next_follower)
        before = at;
    if (before)
        before->next_follower = run->next_follower;
    else
        leader->first_follower = run->next_follower;
    if (leader->last_follower == run) leader->last_follower = before;
    run->next_follower = NULL;
    run->is_follower = false;
    run->carrier = NULL;
}

static void pack(struct sherd_run *run)
{
    uint8_t *packed = NULL;
    size_t size = 0;

    if (!run->rules.compress || (run->op.meta.flags & (SHERD_META_TOMBSTONE | SHERD_META_LARGE)))
        return;
    if (sherd_pack(run->value, &packed, &size) == 0) return;
    free(run->made);
    run->made = packed;
    run->value = (struct sherd_bytes){packed, size};
    run->op.meta.flags |= SHERD_META_PACKED;
}

int sherd_run_set_value(struct sherd_run *run, const struct sherd_new_value *value)
{
    struct sherd_bytes given = run->user->value;
    /* By its size too: an empty one that is appended may point anywhere. */
    bool is_callers = value->head.data == given.data && value->head.size == given.size;
    int rc;

    free(run->made);
    run->number = value->number;
    rc = sherd_coded_make(value, is_callers, &run->op.meta, &run->value, &run->made);
    if (run->user->kind == SHERD_OP_EVICT) run->op.meta.flags |= SHERD_META_EVICTED;
    if (rc == 0) pack(run);
    return rc;
}

int sherd_run_keep_found(struct sherd_run *run)
{
    const struct sherd_meta *meta = &run->op.found;
    struct sherd_bytes attributes = sherd_coded_attributes(meta, run->decoded.value);
    void *copy = attributes.size != 0 ? malloc(attributes.size) : NULL;

    if (attributes.size != 0 && !copy) return -ENOMEM;
    if (copy) memcpy(copy, attributes.data, attributes.size);
    sherd_value_fini(&run->found);
    run->found = (struct sherd_value){
        .size = sherd_coded_value(meta, run->decoded.value).size,
        .version = sherd_version_of(run->op.version),
        .expires_ms = meta->expires_ms,
        .attributes = {copy, attributes.size},
    };
    if (run->found.size == 0) return 0;
    run->found.data = run->decoded.value;
    run->decoded.value = NULL;
    return 0;
}

void sherd_run_drop_decoded(struct sherd_run *run)
{
    free(run->decoded.value);
    free(run->decoded.packed);
    run->decoded = (struct sherd_joined){0};
}

void sherd_run_reset(struct sherd_run *run)
{
    sherd_pieces_reset(&run->pieces);
    sherd_shards_reset(&run->fresh);
    sherd_shards_reset(&run->old);
    sherd_run_drop_decoded(run);
    sherd_value_fini(&run->found);
    free(run->made);
    run->made = NULL;
    free(run->promised);
    run->promised = NULL;
    sherd_map_ref_release(run->bound);
    run->bound = NULL;
    run->interim.position = 0;
}

void sherd_run_fini(struct sherd_run *run)
{
    sherd_run_reset(run);
    sherd_pieces_fini(&run->pieces);
    sherd_shards_fini(&run->fresh);
    sherd_shards_fini(&run->old);
}
