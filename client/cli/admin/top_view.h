/* top_view.h - lays a snapshot out as text, for 80 columns or more. */
#ifndef SHERD_CLIENT_CLI_ADMIN_TOP_VIEW_H
#define SHERD_CLIENT_CLI_ADMIN_TOP_VIEW_H

#include <jansson.h>
#include <stdio.h>

/* Shortens the tables so that the text takes at most `rows` lines, if their headings leave space.
 * With `rows` 0 it prints everything. Control characters in names and keys are escaped. */
void cli_top_view_print(FILE *out, const json_t *snapshot, size_t rows);

#endif
