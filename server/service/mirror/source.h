/* source.h - the holder's side of a planned move: makes the pages that the target asks for.
 *
 * A page has whole records, with shards that fit their CRCs. Whatever changes after it was sent is
 * logged (server/node/move/dirty.h), and goes into a later page. No page is made twice: a target
 * that misses one begins a new run. */
#ifndef SHERD_SERVER_SERVICE_MIRROR_SOURCE_H
#define SHERD_SERVER_SERVICE_MIRROR_SOURCE_H

#include "coord/wire/mirror.h"
#include "server/node/records.h"

/* Serves COMPARE or CHANGES for a partition whose slot is leaving. *out is empty, and gets the
 * page; the caller frees its data in any case. 0; -EBADMSG; -ESTALE: the run is unknown; or another
 * negative errno: a record cannot be sent now, and the run has ended. */
int sherd_mirror_source_serve(struct sherd_records *records, uint16_t partition,
                              const struct sherd_mirror_request *r,
                              struct sherd_writer_buffer *out);

#endif
