/* restart.h - which differences between two configurations a running server cannot follow. */
#ifndef SHERD_SERVER_SETTINGS_RESTART_H
#define SHERD_SERVER_SETTINGS_RESTART_H

#include "client/base/conf.h"

/* Writes the names of the settings that differ and need a restart, separated by commas. Returns
 * whether there is one. */
bool sherd_restart_list_changes(const struct sherd_conf *started, const struct sherd_conf *reread,
                                char *out, size_t size);

#endif
