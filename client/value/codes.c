#include "client/value/codes.h"

int sherd_codes_prepare(struct sherd_codes *c, const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->namespaces.count; i++) {
        const struct sherd_namespace *ns = &map->namespaces.list[i];
        struct sherd_ecc **ecc = &c->list[ns->k][ns->m];
        int rc;

        if (ns->k == 0 || *ecc) continue;
        rc = sherd_ecc_new(ns->k, ns->m, ecc);
        if (rc < 0) return rc;
        sherd_ecc_spare_clock(*ecc);
    }
    return 0;
}

void sherd_codes_fini(struct sherd_codes *c)
{
    for (unsigned k = 0; k <= SHERD_SLOTS_MAX; k++)
        for (unsigned m = 0; m <= SHERD_SLOTS_MAX; m++)
            sherd_ecc_free(c->list[k][m]);
    *c = (struct sherd_codes){0};
}
