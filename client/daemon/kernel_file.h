/* kernel_file.h - reads the small text files of /proc and /sys, without allocating. */
#ifndef SHERD_CLIENT_DAEMON_KERNEL_FILE_H
#define SHERD_CLIENT_DAEMON_KERNEL_FILE_H

#include <stddef.h>
#include <stdint.h>

/* Returns `text`, with as much of folder/name as fits. It is empty if that cannot be read. */
char *sherd_kernel_file_read(const char *folder, const char *name, char *text, size_t size);

/* What follows `start` in the first line that begins with it, or "". */
const char *sherd_kernel_file_after(const char *text, const char *start);

/* The number at `index`, from 0, in a row of numbers with blanks between them. 0 if there is none.
 */
uint64_t sherd_kernel_file_number(const char *row, unsigned index);

#endif
