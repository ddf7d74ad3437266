/* text_file.h - writes and amends the text files that configure a cluster.
 *
 * The functions that return an int return 0 or a negative errno. */
#ifndef SHERD_CLIENT_CLI_LOCAL_TEXT_FILE_H
#define SHERD_CLIENT_CLI_LOCAL_TEXT_FILE_H

#include <stdio.h>

/* A text that is printed to `out`, and then becomes a file as by cli_private_file_write(). */
struct cli_text_file {
    FILE *out;
    char *text;
    size_t size;
};

int cli_text_file_begin(struct cli_text_file *file);
int cli_text_file_end(struct cli_text_file *file, const char *path);

/* Whether a line of the file begins with `start`, after any blanks. */
bool cli_text_file_has_line(const char *path, const char *start);

/* The same, and gives the rest of the first such line. */
enum { CLI_TEXT_LINE_SIZE = 2048 };
bool cli_text_file_find_line(const char *path, const char *start, char rest[CLI_TEXT_LINE_SIZE]);

/* Adds a line at the end of an existing file, and syncs it. `line` ends with a newline. */
int cli_text_file_append(const char *path, const char *line);

#endif
