/* whole_file.h - small durable files that are read and replaced as a whole. Blocks on the disk. */
#ifndef SHERD_SERVER_COMMON_WHOLE_FILE_H
#define SHERD_SERVER_COMMON_WHOLE_FILE_H

#include <sherd/base.h>

/* Reads the file into malloc'ed memory, and makes it durable. Returns 0 or a negative errno, which
 * is -EBADMSG if it is no regular file, or has fewer than `size_min` (at least 1) bytes or more
 * than 64 MiB. */
int sherd_whole_file_read(const char *directory, const char *name, size_t size_min, uint8_t **out,
                          size_t *size);

/* Replaces the file by way of NAME.new, so that a crash leaves the old or the new contents. Only
 * its owner may read it. Returns 0 or a negative errno. */
int sherd_whole_file_write(const char *directory, const char *name, struct sherd_bytes contents);

/* The same by way of the path `temporary`, which is on the same file system. */
int sherd_whole_file_write_via(const char *temporary, const char *directory, const char *name,
                               struct sherd_bytes contents);

#endif
