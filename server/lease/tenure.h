/* tenure.h - the lease of a folder: who holds it, and the fence that keeps earlier holders out.
 *
 * The lease is the directory DIR/lease.TERM.NODE, and a candidate takes it by renaming it. The
 * holder stages every write in that directory and renames it into DIR, so its writes fail once the
 * directory has another name. The successor deletes what is staged before it reads, which stops a
 * rename that the kernel had already begun. Nobody ever waits for a paused holder.
 *
 * The holder locks the byte TERM of DIR/lock, so its death shows at once, and it renews the lease
 * by touching the directory. A challenger locks the next byte. None of this has to survive a crash
 * of the machine, and a takeover needs no free space on the disk.
 *
 * The functions return 0 or a negative errno, as their namesakes in lease.h do. */
#ifndef SHERD_SERVER_LEASE_TENURE_H
#define SHERD_SERVER_LEASE_TENURE_H

#include <limits.h>
#include <time.h>

#include "server/lease/lease.h"

struct sherd_tenure {
    const char *directory; /* borrowed */
    uint64_t term;         /* 0: this handle does not hold the lease */
    uint16_t node;
    int lock, challenge; /* descriptors of DIR/lock, or -1 */
    struct {
        uint64_t term, since_us;
        struct timespec touched;
    } watched; /* the holder's last sign of life, and when this handle first saw it */
};

void sherd_tenure_init(struct sherd_tenure *tenure, const char *directory);
void sherd_tenure_fini(struct sherd_tenure *tenure);

/* Sets term, node, is_challenged and endpoint if somebody holds the lease. */
int sherd_tenure_look(struct sherd_tenure *tenure, struct sherd_lease_view *out);

/* Also -EBUSY while a server of a release without leases has the folder. */
int sherd_tenure_acquire(struct sherd_tenure *tenure, uint16_t node);

int sherd_tenure_challenge(struct sherd_tenure *tenure, uint64_t term);
int sherd_tenure_announce(struct sherd_tenure *tenure, const char *endpoint);
int sherd_tenure_renew(struct sherd_tenure *tenure);
void sherd_tenure_release(struct sherd_tenure *tenure);

/* Where the holder stages a write. The path leads nowhere once the lease is lost. */
void sherd_tenure_staging_path(const struct sherd_tenure *tenure, char out[PATH_MAX]);

#endif
