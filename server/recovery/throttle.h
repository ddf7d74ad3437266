/* throttle.h - when a pass may ask for its next pages, and how large they are.
 *
 * Without a cap on the rate: always, and large. With one, rebuilds and scans keep to it together,
 * and all passes give way while nodes say that they serve clients, who wait behind each page. Then
 * one pass asks at a time, for about a millisecond's worth of the cap. Answers that take longer
 * than the quickest did, beyond a slack of a quarter of that and a millisecond at most, are taken
 * to have waited: all passes rest ten times as long as the excess. So delay is the sign of others,
 * as for LEDBAT (RFC 6817); the time that full pages take on a link or a disk looks the same. Rests
 * end, and another pass may ask, in time for a sixteenth of the cap: there is a least rate and a
 * greatest, as in Linux's RAID (sync_speed_min and _max, md(4)). Nodes that are too slow for that
 * are not asked for more. */
#ifndef SHERD_SERVER_RECOVERY_THROTTLE_H
#define SHERD_SERVER_RECOVERY_THROTTLE_H

#include "server/common/rate.h"

enum sherd_pass_kind { SHERD_PASS_REBUILD, SHERD_PASS_SCAN, SHERD_PASS_CATCH_UP };
enum { SHERD_PASS_KINDS = SHERD_PASS_CATCH_UP + 1 };

/* What the passes of one node share. All zero: no cap. */
struct sherd_throttle {
    struct sherd_rate rate;
    bool is_urgent;     /* the owner says that nothing is to give way */
    bool is_alone;      /* the last answers knew of no clients */
    uint64_t due_us;    /* before that no pass may ask, while they give way */
    uint64_t prompt_us; /* answers within so long have not waited; 0: none came yet */
};

/* A pass has asked some nodes for a page each. */
struct sherd_round {
    uint64_t asked_us;
    unsigned percent; /* what it counts for; 100: k pages, or more */
};

uint32_t sherd_throttle_page_bytes(const struct sherd_throttle *t, enum sherd_pass_kind kind);
/* How many records a node may look at for a page that is asked for now. */
uint16_t sherd_throttle_page_records(const struct sherd_throttle *t, enum sherd_pass_kind kind);

/* How long passes still have to give way, to the nearest millisecond: no sleep is shorter. */
uint64_t sherd_throttle_rest_ms(const struct sherd_throttle *t, uint64_t now_us);
/* Whether a pass may ask for pages now. */
bool sherd_throttle_allows(const struct sherd_throttle *t, enum sherd_pass_kind kind,
                           uint64_t now_us);
void sherd_throttle_asked(struct sherd_throttle *t, struct sherd_round round);
void sherd_throttle_answered(struct sherd_throttle *t, struct sherd_round round, bool met_clients,
                             uint64_t now_us);

/* No pass runs. The next may find clients, and ask nodes that are further away. */
void sherd_throttle_forget(struct sherd_throttle *t);

#endif
