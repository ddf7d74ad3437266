/* folder.h - the end of a test's folder. */
#ifndef SHERD_TESTS_FOLDER_H
#define SHERD_TESTS_FOLDER_H

#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

static inline int folder_remove_one(const char *path, const struct stat *status, int type,
                                    struct FTW *where)
{
    (void)status, (void)type, (void)where;
    remove(path); /* what stays does not keep the rest */
    return 0;
}

/* With all that is in it; links are not followed. 0, or -1: it is still there. */
static inline int folder_remove(const char *path)
{
    nftw(path, folder_remove_one, 16, FTW_DEPTH | FTW_PHYS);
    return access(path, F_OK) == 0 ? -1 : 0;
}

#endif
