/* terminal.h - takes over the terminal for a full-screen view, and gives it back.
 *
 * Between open and close, the signals that would end or stop the process are blocked and read in
 * cli_terminal_wait, so that the terminal is restored first. Threads inherit blocked signals, so
 * open the terminal before any thread starts. */
#ifndef SHERD_CLIENT_CLI_ADMIN_TERMINAL_H
#define SHERD_CLIENT_CLI_ADMIN_TERMINAL_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <termios.h>

struct cli_terminal {
    int signals; /* a signalfd */
    sigset_t saved_mask;
    struct termios saved_mode;
    bool has_keyboard; /* standard input is a terminal, and `saved_mode` is its mode */
    bool has_screen;   /* the alternate screen is shown */
};

struct cli_terminal_size {
    size_t columns, rows;
};

enum cli_terminal_event { CLI_TERMINAL_TIMEOUT, CLI_TERMINAL_REDRAW, CLI_TERMINAL_QUIT };

/* The size of standard output. Zeros if that is no terminal, and 80 by 24 if it reports none. */
struct cli_terminal_size cli_terminal_size(void);

/* Whether standard output is a terminal that can move its cursor. */
bool cli_terminal_is_capable(void);

/* 0, or a negative errno. The screen stays as it is until the first cli_terminal_draw. */
int cli_terminal_open(struct cli_terminal *t);
void cli_terminal_close(struct cli_terminal *t);

/* Replaces the screen with these lines, without what does not fit. */
void cli_terminal_draw(struct cli_terminal *t, const char *text);

/* Gives the screen and the keyboard back until the next draw, so that a message can be printed. */
void cli_terminal_restore(struct cli_terminal *t);

/* Waits for a key or a signal, at most until this time of cli_now_ms(). */
enum cli_terminal_event cli_terminal_wait(struct cli_terminal *t, uint64_t deadline_ms);

#endif
