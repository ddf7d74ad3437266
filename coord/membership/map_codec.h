/* map_codec.h - the cluster map and the nodes' reports to and from bytes. Trusts nothing. */
#ifndef SHERD_COORD_MEMBERSHIP_MAP_CODEC_H
#define SHERD_COORD_MEMBERSHIP_MAP_CODEC_H

#include <sherd/base.h>

#include "coord/map/map.h"
#include "coord/membership/membership.h"

/* The size of sherd_map_encode's output for this map. */
size_t sherd_map_encoded_max(const struct sherd_map *map);

/* Writes the map, ending in the XXH3_64 of all before it. Returns the size, or 0: no room. A vacant
 * slot has no incarnation, and one that did not vote in an open epoch no node there either: they
 * are decoded as 0 and SHERD_NO_NODE. Counts and slots beyond their limits and strings without a
 * closing zero are programmer errors (asserted). */
size_t sherd_map_encode(const struct sherd_map *map, uint8_t *out, size_t capacity);

/* How many partitions the encoded map has, so that the caller can make room
 * (sherd_map_size()); 0: not a map. */
uint16_t sherd_map_peek_partitions(struct sherd_bytes in);

/* Whether it is a map that a later release has written. */
bool sherd_map_is_of_newer_format(struct sherd_bytes in);

/* Its cluster; 0: not a map, or its checksum is wrong. */
uint64_t sherd_map_peek_cluster(struct sherd_bytes in);

/* Its version; 0: not a map. Nothing else is checked. */
uint64_t sherd_map_peek_version(struct sherd_bytes in);

/* Checks everything and fills *out, whose memory is sherd_map_size(sherd_map_peek_partitions(in)).
 * 0 or -EBADMSG; on failure *out is undefined. What holds of a decoded map:
 * - the checksum was right; version > 0 (a map that is none is never sent), live <= version;
 * - there is room for a successor: the version, and the next incarnations, are below 2^32. The last
 *   map that is decoded has a successor that is not: a keeper must not publish that one;
 * - counts of namespaces, nodes, partitions and open epochs are in 1 .. limit;
 * - `default` is the first namespace, names and numbers are there once, 1 <= k and k + m <=
 *   SHERD_SLOTS_MAX; their partitions are all there are, in this order. Those of a namespace that
 *   was dropped are as sherd_partition_clear() leaves them;
 * - a node's id is its index; endpoint and zone are zero-terminated, without control characters;
 * - voters and learners are disjoint and below sherd_code_width(), each held by a node, no node
 *   twice; a vacant slot names a node or SHERD_NO_NODE;
 * - every open epoch has k voters or more, each a node; epochs ascend, none is above the version;
 * - epoch and voters of the partition are those of its last open epoch. */
int sherd_map_decode(struct sherd_bytes in, struct sherd_map *out);

/* The hash that a successor names as its predecessor: of the encoded form. */
uint64_t sherd_map_hash(struct sherd_bytes encoded);

/* What the keeper is asked for. Returns the size; decode: 0 or -EBADMSG, and what is wanted may
 * still be refused (sherd_membership_change). */
enum { SHERD_NAMESPACE_CHANGE_BYTES_MAX = 336 };
size_t sherd_namespace_change_encode(const struct sherd_namespace_change *c,
                                     uint8_t out[SHERD_NAMESPACE_CHANGE_BYTES_MAX]);
int sherd_namespace_change_decode(struct sherd_bytes in, struct sherd_namespace_change *out);

/* The body of CONFIGURE. decode: 0 or -EBADMSG; sherd_membership_configure() checks the values. */
enum { SHERD_SETTING_CHANGE_BYTES = 12 };
void sherd_setting_change_encode(const struct sherd_setting_change *c,
                                 uint8_t out[SHERD_SETTING_CHANGE_BYTES]);
int sherd_setting_change_decode(struct sherd_bytes in, struct sherd_setting_change *out);

/* 0 from encode: no room. decode: 0, or -EBADMSG: another size than it says, a node id beyond
 * SHERD_NODES_MAX, or more partitions than there can be; then *out is undefined. */
size_t sherd_report_encode(const struct sherd_report *r, uint8_t *out, size_t capacity);
int sherd_report_decode(struct sherd_bytes in, struct sherd_report *out);
enum { SHERD_REPORT_BYTES_MAX = 256 + 2 * SHERD_PARTITIONS };

#endif
