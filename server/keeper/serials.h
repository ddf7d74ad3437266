/* serials.h - the highest serial that the keeper has heard of each node's store (serial.h).
 *
 * The record has 24 bytes for each node, by its id: incarnation, serial, XXH3_64 of both; `u64`,
 * little-endian. It is saved only now and then: what is old there, damaged or missing only lets an
 * old copy pass, and never has a good store refused. So nothing here fails. */
#ifndef SHERD_SERVER_KEEPER_SERIALS_H
#define SHERD_SERVER_KEEPER_SERIALS_H

#include "coord/membership/membership.h"
#include "server/keeper/office.h"

struct sherd_keeper_serials {
    bool is_unsaved;
    bool has_warned; /* that the record cannot be read or written */
    struct sherd_keeper_serial {
        uint64_t incarnation, serial;
        bool is_reported; /* to this keeper */
        bool has_grown;   /* ... since then */
    } of[SHERD_NODES_MAX];
};

void sherd_keeper_serials_load(struct sherd_keeper_serials *s, struct sherd_office *office);

/* Does nothing if nothing has changed. */
void sherd_keeper_serials_save(struct sherd_keeper_serials *s, struct sherd_office *office);

/* Of the store that the report speaks for; 0: none was heard. */
uint64_t sherd_keeper_serials_heard(const struct sherd_keeper_serials *s,
                                    const struct sherd_report *r);

/* Whether the store has not served behind this keeper's back, so that its serial here is the
 * newest. That holds once the serial has grown between two reports, which only a confirmed store
 * does. */
bool sherd_keeper_serials_has_followed(const struct sherd_keeper_serials *s,
                                       const struct sherd_report *r);

/* Of a report that was taken up. */
void sherd_keeper_serials_note(struct sherd_keeper_serials *s, const struct sherd_report *r);

#endif
