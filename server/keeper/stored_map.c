#include "server/keeper/stored_map.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "coord/membership/map_codec.h"

int sherd_stored_map_check_fit(const struct sherd_conf *conf, const struct sherd_map *map,
                               const char *whose, char problem[SHERD_KEEPER_PROBLEM_SIZE])
{
    const struct sherd_namespace *ns = &map->namespaces.list[0];

    if (ns->k != conf->k || ns->m != conf->m)
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE,
                 "the map of %.250s is of a cluster with code %u+%u, configured is %u+%u", whose,
                 ns->k, ns->m, conf->k, conf->m);
    else if (ns->partitions != conf->partitions)
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE,
                 "the map of %.250s has %u partitions, configured are %u", whose, ns->partitions,
                 conf->partitions);
    else
        return 0;
    return -EINVAL;
}

int sherd_stored_map_decode(struct sherd_lease_value record, struct sherd_map *out)
{
    if (sherd_map_is_of_newer_format(record.bytes)) return -EPROTONOSUPPORT;
    return sherd_map_decode(record.bytes, out) < 0 || record.live > out->version ? -EBADMSG : 0;
}

void sherd_stored_map_explain(const struct sherd_lease *lease, int rc,
                              char problem[SHERD_KEEPER_PROBLEM_SIZE])
{
    const char *place = sherd_lease_place(lease);
    bool is_folder = sherd_lease_kind_of(lease) == SHERD_LEASE_FOLDER;

    if (rc == -EPROTONOSUPPORT)
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE,
                 "%.250s%s is left untouched: it has a format that this version does not read; "
                 "start the version that wrote it",
                 place, is_folder ? "/map" : "");
    else if (rc == -EBADMSG)
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE,
                 "%.250s%s is damaged, and nothing is made anew over it: %s, and start once with "
                 "--keeper-lost",
                 place, is_folder ? "/map" : "",
                 is_folder ? "move it away" : "delete the keys of the map");
    else
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE, "the map cannot be read: %.400s",
                 rc == -ENOMEM ? strerror(ENOMEM) : sherd_lease_error(lease));
}
