/* judged_change.h - has the keeper make a change that it judges, and refuses with a sentence. The
 * change must do no harm if it is made twice. */
#ifndef SHERD_CLIENT_API_CONTROL_JUDGED_CHANGE_H
#define SHERD_CLIENT_API_CONTROL_JUDGED_CHANGE_H

#include <sherd/nodes.h>

#include "client/api/map_change.h"

/* Like sherd_map_change_make(), for a request that is answered with RESULT. It sets the `outcome`
 * and `why` of *out. 0, or negative errno. */
int sherd_judged_change_make(struct sherd_client *c, const struct sherd_map_change *change,
                             struct sherd_member_result *out);

#endif
