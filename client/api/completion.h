/* completion.h - lets a call that waits be built on the form in async.h that does not. */
#ifndef SHERD_CLIENT_API_COMPLETION_H
#define SHERD_CLIENT_API_COMPLETION_H

#include <sherd/async.h>

/* Zero it, pass it as the context of sherd_completion_done(), and poll until `is_done`. */
struct sherd_completion {
    bool is_done;
    enum sherd_outcome outcome;
};

static inline void sherd_completion_done(void *context, enum sherd_outcome outcome)
{
    *(struct sherd_completion *)context = (struct sherd_completion){true, outcome};
}

#endif
