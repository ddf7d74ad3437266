#include "server/raft/versions.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "coord/wire/raft.h"

static constexpr uint64_t SECOND_MAX = UINT64_C(1) << 42;

uint64_t sherd_raft_second_base(struct sherd_raft_second record)
{
    return (record.second << SHERD_RAFT_SECOND_SHIFT) - (uint64_t)record.revision;
}

bool sherd_raft_versions_are_stale(const struct sherd_raft_versions *v, uint64_t now_ms)
{
    return v->record.revision == 0 ||
           v->record.second < MAX(now_ms / 1000, v->highest >> SHERD_RAFT_SECOND_SHIFT);
}

uint64_t sherd_raft_versions_next(const struct sherd_raft_versions *v, uint64_t now_ms)
{
    return MAX(now_ms / 1000, (v->highest >> SHERD_RAFT_SECOND_SHIFT) + 1);
}

void sherd_raft_versions_note(struct sherd_raft_versions *v, struct sherd_raft_second record,
                              int64_t revision)
{
    v->record = record;
    if (record.revision != 0)
        v->highest = MAX(v->highest, sherd_raft_second_base(record) + (uint64_t)revision);
}

/* It sorts behind the numbers of the namespaces, so the cleaner leaves it. */
static struct sherd_bytes name_record(const struct sherd_raft_keyspace *space,
                                      char out[static SHERD_RAFT_NAME_BYTES_MAX])
{
    int size = snprintf(out, SHERD_RAFT_NAME_BYTES_MAX, "%sraft/%016" PRIx64 "/second",
                        space->prefix, space->cluster);

    return (struct sherd_bytes){out, (size_t)size};
}

/* After a restore, another record may come to have the same revision. */
json_t *sherd_raft_second_guard(const struct sherd_raft_keyspace *space,
                                struct sherd_raft_second record, json_t *step)
{
    char buffer[SHERD_RAFT_NAME_BYTES_MAX];
    const struct sherd_bytes name = name_record(space, buffer);
    const uint64_t value = htobe64(record.second);
    json_t *is_unchanged = sherd_etcd_if_modified_at(name, record.revision);
    json_t *conditions =
        record.revision == 0
            ? json_pack("[o]", is_unchanged)
            : json_pack(
                  "[oo]", is_unchanged,
                  sherd_etcd_if_value(name, "EQUAL", (struct sherd_bytes){&value, sizeof(value)}));

    return sherd_etcd_txn(conditions, json_pack("[o]", step),
                          json_pack("[o]", sherd_etcd_step("request_range", sherd_etcd_key(name))));
}

json_t *sherd_raft_second_put_step(const struct sherd_raft_keyspace *space, uint64_t second)
{
    char buffer[SHERD_RAFT_NAME_BYTES_MAX];
    const uint64_t value = htobe64(second);

    return sherd_etcd_step(
        "request_put",
        sherd_etcd_put(name_record(space, buffer), (struct sherd_bytes){&value, sizeof(value)}, 0));
}

int sherd_raft_second_read(const json_t *reply, struct sherd_raft_second *out)
{
    const json_t *pair = sherd_etcd_pair_at(sherd_etcd_reply_at(reply, 0), 0);
    uint8_t *bytes = nullptr;
    size_t size = 0;
    uint64_t value = 0;

    *out = (struct sherd_raft_second){};
    if (!pair) return 0;

    int rc = sherd_etcd_bytes_of(pair, "value", &bytes, &size);

    if (rc < 0) return rc;
    if (size == sizeof(value)) memcpy(&value, bytes, size);
    free(bytes);
    *out = (struct sherd_raft_second){be64toh(value), sherd_etcd_number_of(pair, "mod_revision")};
    return out->second != 0 && out->second < SECOND_MAX ? 0 : -EPROTO;
}
