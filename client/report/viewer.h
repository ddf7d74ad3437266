/* viewer.h - whom a report is for.
 *
 * Servers show the command line only what its user may read, so it passes NULL as the viewer. A
 * gateway is told everything, and passes the user who asks. */
#ifndef SHERD_CLIENT_REPORT_VIEWER_H
#define SHERD_CLIENT_REPORT_VIEWER_H

#include <sherd/users.h>

static inline bool report_may_see(const struct sherd_user *viewer, const char *ns)
{
    return viewer == NULL || sherd_user_may(viewer, SHERD_ROLE_READER, ns);
}

#endif
