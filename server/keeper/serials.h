/* serials.h - the highest serial that the keeper has heard of each node's store (serial.h).
 *
 * DIR/serials has 24 bytes for each node, by its id: incarnation, serial, XXH3_64 of both; `u64`,
 * little-endian. It is written in place and never synced: what is old there, damaged or missing
 * only lets an old copy pass, and never has a good store refused. So nothing here fails. */
#ifndef SHERD_SERVER_KEEPER_SERIALS_H
#define SHERD_SERVER_KEEPER_SERIALS_H

#include "coord/membership/membership.h"

struct sherd_keeper_serials {
    int fd;          /* -1: they are in memory only */
    bool has_warned; /* that the file cannot be read or written */
    struct sherd_keeper_serial {
        uint64_t incarnation, serial;
        bool is_from_file;
        bool is_reported; /* to this process */
        bool has_grown;   /* ... since then */
    } of[SHERD_NODES_MAX];
};

/* `directory` exists, and is held by the caller. */
void sherd_keeper_serials_open(struct sherd_keeper_serials *s, const char *directory);
void sherd_keeper_serials_close(struct sherd_keeper_serials *s);

/* Of the store that the report speaks for; 0: none was heard. */
uint64_t sherd_keeper_serials_heard(const struct sherd_keeper_serials *s,
                                    const struct sherd_report *r);

/* Whether the store has not served behind this keeper's back, so that its serial here is the
 * newest. That holds once the serial has grown between two reports, which only a confirmed store
 * does. For the keeper's own node, `is_own`, the file is enough: the two run together. */
bool sherd_keeper_serials_has_followed(const struct sherd_keeper_serials *s,
                                       const struct sherd_report *r, bool is_own);

/* Of a report that was taken up. */
void sherd_keeper_serials_note(struct sherd_keeper_serials *s, const struct sherd_report *r);

#endif
