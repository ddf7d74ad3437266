/* folder.h - the directory of a store on disk, and the files in it (docs/formats.md).
 *
 * One process at a time has it open. Any thread may call these functions once it is open. They wait
 * for the disk, and return 0 or a negative errno unless they say otherwise. */
#ifndef SHERD_SERVER_STORE_DISK_FOLDER_H
#define SHERD_SERVER_STORE_DISK_FOLDER_H

#include <sherd/base.h>
#include <stdint.h>
#include <zmq.h>

enum { SHERD_DISK_PATH_BYTES_MAX = 1100 };

struct sherd_disk_folder {
    char *path, *real_path; /* as it was given, and without links */
    int lock;               /* descriptor, or -1 */
    int fd; /* of the directory, or -1; it stays valid if the directory is renamed */
    uint64_t identity;
};

/* Creates the directory if it is missing, and locks it. Close it even if this fails. */
int sherd_disk_folder_open(struct sherd_disk_folder *f, const char *directory);
void sherd_disk_folder_close(struct sherd_disk_folder *f);

/* Opening has checked that the names of a store's files fit. */
const char *sherd_disk_folder_path(const struct sherd_disk_folder *f, const char *name,
                                   char out[SHERD_DISK_PATH_BYTES_MAX]);

/* What the file `data` says. */
enum sherd_disk_content : uint8_t {
    SHERD_DISK_EMPTY, /* there is no store */
    SHERD_DISK_CURRENT,
    SHERD_DISK_UNKNOWN, /* an earlier format, if it is not damaged */
};

/* Also reads the identity, unless there is no store. Returns -EPROTONOSUPPORT for a later format,
 * -EIDRM if the identity is missing, -EUCLEAN if it is another store's, and -EOWNERDEAD if the file
 * `unclean` exists. */
int sherd_disk_folder_inspect(struct sherd_disk_folder *f, enum sherd_disk_content *out);

/* Returns a read-only descriptor of `data`, or -EUCLEAN if that is no regular file. */
int sherd_disk_folder_open_data(const struct sherd_disk_folder *f);

/* Chooses a random identity and stores it durably. */
int sherd_disk_folder_make_identity(struct sherd_disk_folder *f);

/* Replaces `data` in one step. From then on, the other files are a store of the current format. */
int sherd_disk_folder_mark_current(const struct sherd_disk_folder *f);

/* Durably creates the file `unclean`, and removes it again. */
int sherd_disk_folder_mark_unclean(const struct sherd_disk_folder *f);
void sherd_disk_folder_mark_clean(const struct sherd_disk_folder *f);

/* Makes a directory that has only files durable, with them. */
int sherd_disk_folder_sync_tree(const struct sherd_disk_folder *f, const char *name);

/* Removes a directory that has only files, if it is there. */
int sherd_disk_folder_remove_tree(const struct sherd_disk_folder *f, const char *name);

/* Segments are named after their first address. Opening returns a descriptor. */
int sherd_disk_folder_open_segment(const struct sherd_disk_folder *f, uint64_t start, int flags);
int sherd_disk_folder_remove_segment(const struct sherd_disk_folder *f, uint64_t start);

/* Initializes *out with the location of a byte (coord/wire/location.h). It does not wait. */
int sherd_disk_folder_locate(const struct sherd_disk_folder *f, uint64_t start, uint64_t offset,
                             zmq_msg_t *out);

/* Calls `each` for the segment files in any order, until it fails. */
int sherd_disk_folder_list_segments(const struct sherd_disk_folder *f,
                                    int (*each)(void *context, uint64_t start, uint64_t size),
                                    void *context);
int sherd_disk_folder_remove_segments(const struct sherd_disk_folder *f);

/* The file `headroom` holds blocks that nobody else who fills the disk can take. This grows or
 * shrinks it, as far as the disk allows, and returns its size. */
uint64_t sherd_disk_folder_keep_headroom(const struct sherd_disk_folder *f, uint64_t bytes);

/* Gives up to so many of those bytes back to the file system. Returns false if none were left. */
bool sherd_disk_folder_use_headroom(const struct sherd_disk_folder *f, uint64_t bytes);

/* Write or read all of the bytes. A file that ends before them gives -ENOENT. */
int sherd_disk_write_at(int fd, struct sherd_bytes bytes, uint64_t offset);
int sherd_disk_read_at(int fd, void *out, size_t size, uint64_t offset);

#endif
