/* files.h - checks the files and folders that a server's configuration names.
 *
 * Most of them are opened only when they are needed, which may be in an outage. The check changes
 * nothing, and asks no other process. */
#ifndef SHERD_SERVER_FILES_H
#define SHERD_SERVER_FILES_H

#include "client/base/conf.h"

/* Logs an error for each file that this server could not use, and returns whether there is none.
 * It also warns of settings that do not do what they seem to. */
bool sherd_files_check(const struct sherd_conf *conf);

/* Warns of what is missing although that may be right: the folders of a first start, and the files
 * that only gateways read. */
void sherd_files_warn_of_missing(const struct sherd_conf *conf);

#endif
