/* mounts.h - keeps a bare mount point from passing for an empty folder origin.
 *
 * Each server notes how far below its mount point the folder lies, and refuses it when that has
 * grown. The notes are a record in the namespace `default`, because a cache may lose its own. They
 * are kept by server, since one may have on its own disk what the others mount. A server without a
 * note refuses an empty folder that lies deeper than on some other server. */
#ifndef SHERD_SERVER_ORIGIN_MOUNTS_H
#define SHERD_SERVER_ORIGIN_MOUNTS_H

#include "server/origin/worker.h"

/* Whether the worker's back end may be used. If not, *failure says why. */
bool sherd_mounts_check(struct sherd_worker *w, struct sherd_backend_result *failure);

/* Notes all folder origins of the worker's map, whether or not they are used. Returns false if some
 * must be tried again. */
bool sherd_mounts_note_all(struct sherd_worker *w);

#endif
