/* keeper_file.h - DIR/map: the map as it was published, and how far it is live.
 *
 * The map stays as published, byte for byte, since its successor names the hash of these bytes; so
 * `live`, which moves afterwards, stands before it. The file has the magic `u32`, the format `u32`,
 * live `u64`, the encoded map, and the XXH3_64 (`u64`) of all before it, little-endian. */
#ifndef SHERD_SERVER_LEASE_KEEPER_FILE_H
#define SHERD_SERVER_LEASE_KEEPER_FILE_H

#include <sherd/base.h>

/* On success *bytes (of *size) is the caller's, for free(). -ENOENT: no map yet; -EBADMSG: the file
 * is damaged, or not a keeper's; -EPROTONOSUPPORT: it is of another format; other negative errno.
 * It does not look into the map, and blocks on the disk. */
int sherd_keeper_file_load(const char *directory, uint8_t **bytes, size_t *size, uint64_t *live);

/* Returns the file's contents, for free(), or NULL without memory. */
uint8_t *sherd_keeper_file_encode(struct sherd_bytes encoded, uint64_t live, size_t *size);

#endif
