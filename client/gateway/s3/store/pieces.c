#include "client/gateway/s3/store/pieces.h"

#include <stdatomic.h>
#include <sys/param.h>

enum { BUDGET_PIECES = 32 };

static atomic_uint open_windows;

void s3_window_open(struct s3_window *w)
{
    w->pieces = S3_WINDOW_MIN;
    open_windows++;
}

void s3_window_close(struct s3_window *w)
{
    if (w->pieces != 0) open_windows--;
    w->pieces = 0;
}

void s3_window_widen(struct s3_window *w)
{
    if (w->pieces != 0 && w->pieces < S3_WINDOW_MAX) w->pieces++;
}

unsigned s3_window_size(const struct s3_window *w)
{
    unsigned share = w->pieces != 0 ? BUDGET_PIECES / open_windows : 0;

    return MAX(MIN(w->pieces, share), S3_WINDOW_MIN);
}
