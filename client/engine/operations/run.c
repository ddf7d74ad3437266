#include "client/engine/operations/run.h"

#include <stdlib.h>

#include "client/value/packed.h"

void sherd_run_pack(struct sherd_run *run)
{
    uint8_t *packed = NULL;
    size_t size = 0;

    if (!run->rules.compress || sherd_meta_is_bare(&run->op.meta)) return;
    if (sherd_pack(run->value, &packed, &size) == 0) return;
    free(run->made);
    run->made = packed;
    run->value = (struct sherd_bytes){packed, size};
    run->op.meta.flags |= SHERD_META_PACKED;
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
    free(run->made);
    run->made = NULL;
    free(run->promised);
    run->promised = NULL;
    sherd_map_ref_release(run->bound);
    run->bound = NULL;
}

void sherd_run_fini(struct sherd_run *run)
{
    sherd_run_reset(run);
    sherd_pieces_fini(&run->pieces);
    sherd_shards_fini(&run->fresh);
    sherd_shards_fini(&run->old);
}
