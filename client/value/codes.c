#include "client/value/codes.h"

int sherd_codes_prepare(struct sherd_codes *c, const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->namespaces.count; i++) {
        const struct sherd_namespace *ns = &map->namespaces.list[i];

        for (unsigned k = 1, n = sherd_code_width(ns->k, ns->m); k <= ns->k; k++) {
            struct sherd_ecc **ecc = &c->list[k][n - k];
            int rc = *ecc ? 0 : sherd_ecc_new(k, n - k, ecc);

            if (rc < 0) return rc;
            sherd_ecc_spare_clock(*ecc);
        }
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
