#include "server/service/sessions.h"

#include <stddef.h>

enum sherd_session_verdict sherd_sessions_check(struct sherd_sessions *s, uint64_t id,
                                                uint64_t number)
{
    struct sherd_session *set = s->sets[id % SHERD_SESSION_SETS];
    struct sherd_session *oldest = &set[0];

    if (id == 0) return SHERD_SESSION_UNKNOWN;
    s->clock++;
    for (unsigned i = 0; i < SHERD_SESSION_WAYS; i++) {
        if (set[i].id == id) {
            if (number <= set[i].last_number) return SHERD_SESSION_REPEAT;
            set[i].last_number = number;
            set[i].used = s->clock;
            return SHERD_SESSION_TAKE;
        }
        if (set[i].used < oldest->used) oldest = &set[i];
    }
    if (number != 1) return SHERD_SESSION_UNKNOWN;
    *oldest = (struct sherd_session){.id = id, .last_number = number, .used = s->clock};
    return SHERD_SESSION_TAKE;
}

enum sherd_session_verdict sherd_sessions_check_for(struct sherd_sessions *s, uint64_t owner,
                                                    uint64_t id, uint64_t number)
{
    const struct sherd_session *known = sherd_sessions_find(s, id);
    enum sherd_session_verdict verdict;

    if (known && known->owner != owner) return SHERD_SESSION_UNKNOWN;
    verdict = sherd_sessions_check(s, id, number);
    if (!known && verdict == SHERD_SESSION_TAKE) sherd_sessions_find(s, id)->owner = owner;
    return verdict;
}

struct sherd_session *sherd_sessions_find(struct sherd_sessions *s, uint64_t id)
{
    struct sherd_session *set = s->sets[id % SHERD_SESSION_SETS];

    for (unsigned i = 0; i < SHERD_SESSION_WAYS; i++)
        if (set[i].id == id) return &set[i];
    return NULL;
}
