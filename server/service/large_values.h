/* large_values.h - the service's part in freeing the chunks of large values (PROTOCOL 8).
 *
 * It answers LEASE and UPLOADED, and collects news of uploads until the background thread fetches
 * them with LIST UPLOADS. News that does not fit is dropped: the key's other holders have it too,
 * and the background scan finds what all of them miss. */
#ifndef SHERD_SERVER_SERVICE_LARGE_VALUES_H
#define SHERD_SERVER_SERVICE_LARGE_VALUES_H

#include "coord/operation/large/upload_news.h"
#include "server/node/leases.h"
#include "server/node/records.h"

enum { SHERD_UPLOAD_NEWS_PAGE_BYTES = 64 << 10 };

/* Zero it before first use. */
struct sherd_large_values {
    struct sherd_leases leases;
    size_t news_size;
    uint8_t news[SHERD_UPLOAD_NEWS_PAGE_BYTES];
};

/* Notes what a step of the participant, which left the record `after`, means for uploads. */
void sherd_large_values_note_step(struct sherd_large_values *l,
                                  const struct sherd_partition_state *state, struct sherd_bytes key,
                                  const struct sherd_last_commit *before,
                                  const struct sherd_record *after);

/* Serves a LEASE in any epoch, or an UPLOADED in the current one. Returns the reason for a NACK, or
 * NONE for an ACK. */
enum sherd_reason sherd_large_values_serve(struct sherd_large_values *l,
                                           struct sherd_records *records,
                                           const struct sherd_request *r);

/* Empties the news and returns it as the body of a PAGE, which is valid until the next request. */
struct sherd_bytes sherd_large_values_take_news(struct sherd_large_values *l);

#endif
