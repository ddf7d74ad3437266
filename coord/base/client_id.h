/* client_id.h - the `client` part of ballots, and whose it is (PROTOCOL 1).
 *
 * A transaction's decision record is named after its client id, and only its own user may write it.
 * So that nodes can check this without keeping any state, the id of a client with a key pair
 * consists of 40 random bits and 24 bits of a hash of those and of its public key. The hash need
 * not be a cryptographic one, because a user chooses neither its key nor the ids of others. */
#ifndef SHERD_COORD_BASE_CLIENT_ID_H
#define SHERD_COORD_BASE_CLIENT_ID_H

#include <stdint.h>

enum { SHERD_CLIENT_KEY_BYTES = 32 }; /* a CURVE public key */

/* Makes an id from 64 random bits. Without a key (NULL), the id is those bits. */
uint64_t sherd_client_id_make(const uint8_t *public_key, uint64_t random);

/* True if the id could have been made with this key. One in 2^24 of the ids of other users passes
 * by chance. */
bool sherd_client_id_belongs_to(uint64_t id, const uint8_t *public_key);

#endif
