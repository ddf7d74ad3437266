/* other_lmdb.c - preloaded into a server, it makes LMDB act like a version of the library that has
 * another file format. */
#include <lmdb.h>

int mdb_env_open(MDB_env *env, const char *path, unsigned int flags, mdb_mode_t mode)
{
    (void)env;
    (void)path;
    (void)flags;
    (void)mode;
    return MDB_VERSION_MISMATCH;
}
