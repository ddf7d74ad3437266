/* sessions.h - at most once: the last message number of each session (PROTOCOL 2).
 *
 * Bounded: 16384 sessions in sets of 16, the one used longest ago makes room. Ids are random, so
 * the first set overflows at about 6000 live sessions. A session that was forgotten is refused, and
 * its client begins a new one. A session belongs to the user who began it, so nobody can use up the
 * numbers or the credit of another. */
#ifndef SHERD_SERVER_SERVICE_SESSIONS_H
#define SHERD_SERVER_SERVICE_SESSIONS_H

#include <stdbool.h>
#include <stdint.h>

enum { SHERD_SESSION_SETS = 1024, SHERD_SESSION_WAYS = 16 };

struct sherd_sessions {
    uint64_t clock; /* of use, for eviction */
    struct sherd_session {
        uint64_t id, last_number, used;
        uint64_t owner;
        uint64_t credit_used, granted_ms; /* granted_ms 0: it has used its last grant */
        bool is_tardy;                    /* grants.h */
    } sets[SHERD_SESSION_SETS][SHERD_SESSION_WAYS];
};

enum sherd_session_verdict {
    SHERD_SESSION_TAKE,    /* newer than all before it */
    SHERD_SESSION_REPEAT,  /* drop it without an answer */
    SHERD_SESSION_UNKNOWN, /* refuse it: the client must begin a new session */
};

enum sherd_session_verdict sherd_sessions_check(struct sherd_sessions *s, uint64_t id,
                                                uint64_t number);

/* The same, for the user whom `owner` stands for. The session of another user is unknown, and is
 * left as it is. */
enum sherd_session_verdict sherd_sessions_check_for(struct sherd_sessions *s, uint64_t owner,
                                                    uint64_t id, uint64_t number);

/* NULL: it is not known. */
struct sherd_session *sherd_sessions_find(struct sherd_sessions *s, uint64_t id);

#endif
