/* folder.h - the directory of a store on disk, and the small files in it.
 *
 * The directory holds `data` (the LMDB file), `identity` (format/check.h), `lock` and the
 * segments (segments.h). It also holds `unclean` while syncs are delayed, and `new` while a data
 * file is being built. One process at a time has it open. Functions return 0 or a negative errno,
 * unless they say otherwise. */
#ifndef SHERD_SERVER_STORE_LMDB_FOLDER_H
#define SHERD_SERVER_STORE_LMDB_FOLDER_H

#include <stdint.h>

#define SHERD_LMDB_DATA "data"
#define SHERD_LMDB_NEW  "new" /* renamed to SHERD_LMDB_DATA once it is complete */

enum { SHERD_LMDB_PATH_BYTES_MAX = 1100 };

struct sherd_lmdb_folder {
    char *path;
    int lock; /* descriptor, or -1 */
    int fd;   /* of the directory, or -1; it stays valid if the directory is renamed */
    uint64_t identity;
};

/* Creates the directory if it is missing, and locks it. Close it even if this fails. */
int sherd_lmdb_folder_open(struct sherd_lmdb_folder *folder, const char *directory);
void sherd_lmdb_folder_close(struct sherd_lmdb_folder *folder);

int sherd_lmdb_folder_path(const struct sherd_lmdb_folder *folder, const char *name,
                           char out[SHERD_LMDB_PATH_BYTES_MAX]);

/* Returns 1 if there is a data file, and 0 if there is none. */
int sherd_lmdb_folder_has_data(const struct sherd_lmdb_folder *folder);

/* Returns a read-only descriptor of the data file, or -EUCLEAN if that is no regular file. */
int sherd_lmdb_folder_open_data(const struct sherd_lmdb_folder *folder);

/* Removes the new data file, if there is one. */
int sherd_lmdb_folder_remove_new(const struct sherd_lmdb_folder *folder);

/* Durably puts the new data file in the place of the old one. */
int sherd_lmdb_folder_install_new(const struct sherd_lmdb_folder *folder);

/* Chooses a random identity and stores it durably. */
int sherd_lmdb_folder_make_identity(struct sherd_lmdb_folder *folder);

/* Returns -EIDRM if the file is missing or too short. A wrong identity is left to the check. */
int sherd_lmdb_folder_read_identity(struct sherd_lmdb_folder *folder);

/* Durably creates the file `unclean`, and removes it again. */
int sherd_lmdb_folder_mark_unclean(const struct sherd_lmdb_folder *folder);
void sherd_lmdb_folder_mark_clean(const struct sherd_lmdb_folder *folder);

/* Returns -EOWNERDEAD if the file `unclean` exists. */
int sherd_lmdb_folder_check_clean(const struct sherd_lmdb_folder *folder);

#endif
