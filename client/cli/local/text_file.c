#include "client/cli/local/text_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/access/keyfile.h"

int cli_text_file_begin(struct cli_text_file *file)
{
    *file = (struct cli_text_file){0};
    file->out = open_memstream(&file->text, &file->size);
    return file->out != NULL ? 0 : -ENOMEM;
}

int cli_text_file_end(struct cli_text_file *file, const char *path)
{
    int rc = ferror(file->out) ? -ENOMEM : 0;

    if (fclose(file->out) != 0) rc = -ENOMEM;
    if (rc == 0) rc = cli_private_file_write(path, (struct sherd_bytes){file->text, file->size});
    free(file->text);
    return rc;
}

bool cli_text_file_find_line(const char *path, const char *start, char rest[CLI_TEXT_LINE_SIZE])
{
    char line[CLI_TEXT_LINE_SIZE];
    FILE *file = fopen(path, "re");
    bool is_found = false;

    if (file == NULL) return false;
    while (!is_found && fgets(line, sizeof(line), file) != NULL) {
        const char *text = line + strspn(line, " \t");

        is_found = strncmp(text, start, strlen(start)) == 0;
        if (is_found) (void)snprintf(rest, CLI_TEXT_LINE_SIZE, "%s", text + strlen(start));
    }
    (void)fclose(file);
    return is_found;
}

bool cli_text_file_has_line(const char *path, const char *start)
{
    char rest[CLI_TEXT_LINE_SIZE];

    return cli_text_file_find_line(path, start, rest);
}

int cli_text_file_append(const char *path, const char *line)
{
    FILE *file = fopen(path, "r+e");
    int rc = 0;

    if (file == NULL) return -errno;

    bool lacks_newline = fseek(file, -1, SEEK_END) == 0 && getc(file) != '\n';
    if (fseek(file, 0, SEEK_END) != 0 ||
        fprintf(file, "%s%s", lacks_newline ? "\n" : "", line) < 0 || fflush(file) != 0 ||
        fsync(fileno(file)) != 0)
        rc = -errno;
    return fclose(file) != 0 && rc == 0 ? -errno : rc;
}
