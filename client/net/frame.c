#include "client/net/frame.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { GIVEN_MIN = 32 << 10 }; /* less costs less to copy than to allocate again */

static void free_given(void *data, void *hint)
{
    (void)hint;
    SHERD_TAKE_OVER(data);
    free(data);
}

int sherd_frame_make(struct sherd_writer_buffer *buffer, zmq_msg_t *frame)
{
    if (buffer->size < GIVEN_MIN) {
        if (zmq_msg_init_size(frame, buffer->size) < 0) return -ENOMEM;
        memcpy(zmq_msg_data(frame), buffer->data, buffer->size);
        return 0;
    }
    if (zmq_msg_init_data(frame, buffer->data, buffer->size, free_given, NULL) < 0) return -ENOMEM;
    if (buffer->capacity > 2 * buffer->size) buffer->capacity = 2 * buffer->size;
    buffer->data = malloc(buffer->capacity);
    if (!buffer->data) buffer->capacity = 0;
    buffer->size = 0;
    return 0;
}
