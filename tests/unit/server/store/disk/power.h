/* power.h - shows what a power cut would leave of the fixture's store, at each of its syncs.
 *
 * It replaces fsync() and fdatasync(), for RocksDB too, and remembers what each has made durable:
 * the bytes of a file, or the names in a directory. */
#ifndef SHERD_TESTS_UNIT_SERVER_STORE_DISK_POWER_H
#define SHERD_TESTS_UNIT_SERVER_STORE_DISK_POWER_H

/* What is in the store's directory now counts as durable. From now on `check` is called just before
 * each sync, in the thread that syncs, with two folders in turn: one has only what is durable, and
 * the other has a random part of the rest too. It returns whether the folder is as it should be. */
void power_begin(bool (*check)(const char *folder));

/* Asserts that all checks have passed, and returns how many syncs there were. */
unsigned power_end(void);

#endif
