/* throttle.h - when a pass may ask for its next pages, and how large they are.
 *
 * Without a cap on the rate: always, and large. With one, rebuilds and scans keep to it together,
 * and all passes give way while nodes say that they serve clients, who wait behind each page. Then
 * one pass asks at a time, for a round: the pages that it misses, about a millisecond's worth of
 * the cap. The rest after a round is spent between the pages of the next, up to 12 ms of it and as
 * far as sleeps of whole milliseconds allow, so that a client does not meet them all.
 *
 * An answer that takes longer than its node's quickest did, beyond a slack of a quarter of that and
 * a millisecond at most, is taken to have waited: the rest is twelve times the longest wait of a
 * round. So delay is the sign of others, as for LEDBAT (RFC 6817); the time that full pages take on
 * a link or a disk looks the same. Another pass may ask in time for a sixteenth of the cap, which
 * is also the first period: there is a least rate and a greatest, as in Linux's RAID
 * (sync_speed_min and _max, md(4)). Nodes that are too slow for that are not asked for more. */
#ifndef SHERD_SERVER_THROTTLE_H
#define SHERD_SERVER_THROTTLE_H

#include "coord/limits.h"
#include "server/rate.h"

enum sherd_pass_kind { SHERD_PASS_REBUILD, SHERD_PASS_SCAN, SHERD_PASS_CATCH_UP };

/* What the passes of one node share. All zero: no cap. */
struct sherd_throttle {
    struct sherd_rate rate;
    bool is_urgent;                      /* the owner says that nothing is to give way */
    bool is_alone;                       /* the last answers knew of no clients */
    uint64_t due_us;                     /* before that no round may begin, while passes give way */
    uint64_t begun_us;                   /* of the newest round */
    uint64_t took_us;                    /* by the slowest page of the round that ended last */
    uint64_t period_us;                  /* of a whole round with its rest; 0: none has ended yet */
    uint64_t prompt_us[SHERD_NODES_MAX]; /* answers within so long have not waited; 0: none came */
};

/* A pass asks some nodes for a page each. It calls begin(), counts pages_asked up whenever
 * rest_ms() is 0, tells of each answer by page_came(), and calls end() when none is to come. */
struct sherd_round {
    uint64_t begun_us;
    unsigned percent; /* what it counts for; 100: k pages, or more */
    unsigned pages, pages_asked;
    uint64_t took_us, waited_us; /* the longest of its pages */
};

uint32_t sherd_throttle_page_bytes(const struct sherd_throttle *t, enum sherd_pass_kind kind);
/* How many records a node may look at for a page that is asked for now. */
uint16_t sherd_throttle_page_records(const struct sherd_throttle *t, enum sherd_pass_kind kind);

/* Whether a round may begin now. */
bool sherd_throttle_allows(const struct sherd_throttle *t, enum sherd_pass_kind kind,
                           uint64_t now_us);
void sherd_throttle_begin(struct sherd_throttle *t, const struct sherd_round *round);
/* How long a pass has to give way until the next page of its round, or after the last one until the
 * next round; to the nearest millisecond, as no sleep is shorter. */
uint64_t sherd_throttle_rest_ms(const struct sherd_throttle *t, const struct sherd_round *round,
                                uint64_t now_us);
void sherd_throttle_page_came(struct sherd_throttle *t, struct sherd_round *round, uint16_t node,
                              uint64_t took_us);
void sherd_throttle_end(struct sherd_throttle *t, const struct sherd_round *round,
                        bool met_clients);

/* No pass runs. The next may find clients, and ask nodes that are further away. */
void sherd_throttle_forget(struct sherd_throttle *t);

#endif
