/* folder.h - the folder of a gateway's indexes. They hold copies of values, so it is private. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_FOLDER_H
#define SHERD_CLIENT_GATEWAY_SEARCH_FOLDER_H

#include <limits.h>

struct search_folder {
    char path[PATH_MAX]; /* empty while it is closed */
    int fd;              /* holds the lock that keeps other gateways out */
    bool is_temporary;
};

/* Creates it if need be; without `dir`, a temporary one. Returns 0 or a negative errno, which is
 * -EWOULDBLOCK if another gateway uses it. */
int search_folder_open(struct search_folder *folder, const char *dir);

/* Removes a temporary folder. One that is closed is allowed. */
void search_folder_close(struct search_folder *folder);

/* Removes the temporary folders that this user's dead gateways have left behind. */
void search_folder_sweep(void);

void search_folder_path_of(const struct search_folder *folder, const char *ns, char out[PATH_MAX]);

/* Removes the indexes of the namespaces that `keeps` denies, and no other file. */
void search_folder_prune(const struct search_folder *folder,
                         bool (*keeps)(void *context, const char *ns), void *context);

#endif
