/* reload.h - SIGHUP: reads the configuration file again.
 *
 * A signal belongs to the process, so this module has one state for all threads. A thread of its
 * own reads the file, with the options and variables of the start. A file with a mistake, or one
 * that describes another cluster or node, is logged and changes nothing. The configuration that the
 * server started with is never changed: whoever can act on a change asks for it here. */
#ifndef SHERD_SERVER_SETTINGS_RELOAD_H
#define SHERD_SERVER_SETTINGS_RELOAD_H

#include "client/daemon/options.h"

/* Catches SIGHUP from now on. Both arguments must last until sherd_reload_stop(). Returns 0 or a
 * negative errno, which has been logged. */
int sherd_reload_start(const struct sherd_arguments *arguments, const struct sherd_conf *conf);

/* Ignores SIGHUP from now on. It may be called without a start. */
void sherd_reload_stop(void);

/* How many signals have led to a good file. It is cheap enough for every turn of a loop. */
uint64_t sherd_reload_count(void);

/* Copies the configuration of the last good SIGHUP, or else that of the start. *out is the
 * caller's, for sherd_conf_fini(). Returns 0, -ENOMEM, or -ENOENT without a start. */
int sherd_reload_copy(struct sherd_conf *out);

/* Like sherd_reload_copy(), but reads the file as it is now, and so blocks on the disk. If the file
 * is bad, that is logged and the result is that of sherd_reload_copy(). Nobody else sees it. */
int sherd_reload_read(struct sherd_conf *out);

/* The run-time settings of sherd_reload_copy(). Returns false without a start. */
bool sherd_reload_settings(struct sherd_settings *out);

#endif
