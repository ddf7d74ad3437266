/* permissions.h - who may use what a server writes into a folder origin.
 *
 * Other programs share the folder, so the server's umask does not count. A file that replaces
 * another is as that one was, and what is new is as its folder is. */
#ifndef SHERD_SERVER_ORIGIN_BACKEND_PERMISSIONS_H
#define SHERD_SERVER_ORIGIN_BACKEND_PERMISSIONS_H

/* Gives `fd` the owner, group, mode and extended attributes of the file `name` in `folder`, as far
 * as this process may. Returns 0, -EPERM if that would lock out a reader, or a negative errno. */
[[nodiscard]] int sherd_origin_permissions_keep(int fd, int folder, const char *name);

/* Gives the new file or folder `fd` the owner, group and mode of `folder`, as far as this process
 * may. A file is not executable, and not writable for everybody. 0, or a negative errno. */
[[nodiscard]] int sherd_origin_permissions_inherit(int fd, int folder);

#endif
