#include "server/common/versions.h"

#include <errno.h>

#include "client/base/refusals.h"
#include "client/net/frame.h"
#include "coord/wire/versions.h"

/* If it cannot be sent, the peer's next message gets the answer. */
static void send_versions(void *socket, struct sherd_router_message *m)
{
    uint8_t frame[SHERD_WIRE_VERSIONS_BYTES];
    zmq_msg_t address;

    sherd_wire_put_versions(frame, sherd_wire_own_versions());
    zmq_msg_init(&address);
    if (zmq_msg_copy(&address, &m->identity) == 0 &&
        sherd_frame_send(&address, socket, ZMQ_SNDMORE | ZMQ_DONTWAIT) >= 0)
        while (zmq_send(socket, frame, sizeof(frame), ZMQ_DONTWAIT) < 0 && errno == EINTR)
            continue;
    zmq_msg_close(&address);
}

void sherd_versions_answer(void *socket, struct sherd_router_message *m)
{
    static struct sherd_refusals mismatches;
    const struct sherd_wire_versions own = sherd_wire_own_versions();
    uint8_t version = sherd_wire_version_of(m->views[0]);
    const char *address;

    if (version == 0 || (version >= own.lowest && version <= own.highest)) return;
    send_versions(socket, m);
    address = zmq_msg_gets(&m->frames[0], "Peer-Address");
    sherd_refusals_add(&mismatches,
                       "a peer at %s sent wire version %u, but this server speaks %u to %u",
                       address ? address : "an unknown address", version, own.lowest, own.highest);
}

void sherd_versions_log_refusal(const char *text)
{
    static struct sherd_refusals refusals;

    sherd_refusals_add(&refusals, "%s", text);
}
