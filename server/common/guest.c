#include "server/common/guest.h"

#include <stdatomic.h>

static atomic_bool is_guest;

void sherd_guest_declare(void) { is_guest = true; }

bool sherd_is_guest(void) { return is_guest; }
