/* where.h - what `explain` shares with `where`. */
#ifndef SHERD_CLI_DATA_WHERE_H
#define SHERD_CLI_DATA_WHERE_H

#include <sherd/where.h>

/* Prints the line that says how many shards of a value are held, and what it survives. */
void cli_print_survival(const struct sherd_location *l);

#endif
