#include "client/cli/admin/terminal.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include <wchar.h>

#include "client/cli/cli.h"

/* Switch to the alternate screen and hide the cursor, and the reverse. */
#define ENTER "\033[?1049h\033[?25l"
#define LEAVE "\033[?25h\033[?1049l"

struct cli_terminal_size cli_terminal_size(void)
{
    struct winsize size = {0};

    if (!isatty(STDOUT_FILENO)) return (struct cli_terminal_size){0, 0};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0)
        return (struct cli_terminal_size){80, 24};
    return (struct cli_terminal_size){size.ws_col, size.ws_row};
}

bool cli_terminal_is_capable(void)
{
    const char *name = getenv("TERM");

    return isatty(STDOUT_FILENO) && name != NULL && name[0] != '\0' && strcmp(name, "dumb") != 0;
}

int cli_terminal_open(struct cli_terminal *t)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH};
    sigset_t set;

    sigemptyset(&set);
    for (size_t i = 0; i < LEN(numbers); i++)
        sigaddset(&set, numbers[i]);
    *t = (struct cli_terminal){.signals = signalfd(-1, &set, SFD_CLOEXEC)};
    if (t->signals < 0) return -errno;
    pthread_sigmask(SIG_BLOCK, &set, &t->saved_mask);
    return 0;
}

static void take_over(struct cli_terminal *t)
{
    t->has_keyboard = tcgetattr(STDIN_FILENO, &t->saved_mode) == 0;
    if (t->has_keyboard) {
        struct termios mode = t->saved_mode;

        mode.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        mode.c_cc[VMIN] = 1;
        mode.c_cc[VTIME] = 0;
        tcsetattr(STDIN_FILENO, TCSANOW, &mode);
    }
    fputs(ENTER, stdout);
    t->has_screen = true;
}

void cli_terminal_restore(struct cli_terminal *t)
{
    if (!t->has_screen) return;
    fputs(LEAVE, stdout);
    fflush(stdout);
    if (t->has_keyboard) tcsetattr(STDIN_FILENO, TCSANOW, &t->saved_mode);
    t->has_screen = t->has_keyboard = false;
}

void cli_terminal_close(struct cli_terminal *t)
{
    cli_terminal_restore(t);
    close(t->signals);
    pthread_sigmask(SIG_SETMASK, &t->saved_mask, NULL);
}

/* Prints the characters of a line that fit. One that the locale cannot print becomes '?'. */
static void draw_line(const char *line, size_t size, size_t columns)
{
    while (size > 0) {
        mbstate_t state = {0};
        wchar_t character = 0;
        size_t length = mbrtowc(&character, line, size, &state);
        int width = length == 0 || length > size ? -1 : wcwidth(character);
        bool is_printable = width >= 0;

        if (!is_printable) {
            length = 1;
            width = 1;
        }
        if ((size_t)width > columns) return;
        fwrite(is_printable ? line : "?", 1, length, stdout);
        columns -= (size_t)width;
        line += length;
        size -= length;
    }
}

void cli_terminal_draw(struct cli_terminal *t, const char *text)
{
    struct cli_terminal_size size = cli_terminal_size();

    if (!t->has_screen) take_over(t);
    for (size_t row = 1; row <= size.rows; row++) {
        size_t length = strcspn(text, "\n");

        printf("\033[%zu;1H\033[K", row); /* go to the row, and erase it */
        draw_line(text, length, size.columns);
        text += length + (text[length] == '\n');
    }
    fflush(stdout);
}

static enum cli_terminal_event take_signal(struct cli_terminal *t)
{
    struct signalfd_siginfo info;

    if (read(t->signals, &info, sizeof(info)) != sizeof(info)) return CLI_TERMINAL_QUIT;
    switch (info.ssi_signo) {
    case SIGTSTP:
        cli_terminal_restore(t);
        raise(SIGSTOP);
        return CLI_TERMINAL_REDRAW;
    case SIGCONT:
    case SIGWINCH: return CLI_TERMINAL_REDRAW;
    default: return CLI_TERMINAL_QUIT;
    }
}

static enum cli_terminal_event take_key(void)
{
    char key = 0;

    if (read(STDIN_FILENO, &key, 1) != 1 || key == 'q' || key == 'Q') return CLI_TERMINAL_QUIT;
    return CLI_TERMINAL_REDRAW;
}

enum cli_terminal_event cli_terminal_wait(struct cli_terminal *t, uint64_t deadline_ms)
{
    struct pollfd sources[] = {
        {.fd = t->signals,                          .events = POLLIN},
        {.fd = t->has_keyboard ? STDIN_FILENO : -1, .events = POLLIN}
    };
    uint64_t now_ms = cli_now_ms();

    if (poll(sources, LEN(sources), deadline_ms > now_ms ? (int)(deadline_ms - now_ms) : 0) <= 0)
        return CLI_TERMINAL_TIMEOUT;
    return sources[0].revents != 0 ? take_signal(t) : take_key();
}
