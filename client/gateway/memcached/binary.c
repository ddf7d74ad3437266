#include "client/gateway/memcached/binary.h"

#include <string.h>

#include "client/gateway/memcached/words.h"

/* The offsets in the header of a request or a reply. Numbers are big-endian. */
enum {
    AT_OPCODE = 1,
    AT_KEY_SIZE = 2,
    AT_EXTRAS_SIZE = 4,
    AT_STATUS = 6,
    AT_BODY_SIZE = 8,
    AT_OPAQUE = 12,
    AT_CAS = 16,
    HEADER_SIZE = 24,
    REPLY_MAGIC = 0x81,
};

enum { KNOWN = 1, QUIET = 2, TELLS_VALUE = 4, TELLS_KEY = 8, CLOSES = 16 };

static const struct opcode {
    enum memcached_command command;
    unsigned extras_size, traits;
} opcodes[] = {
    [0x00] = {MEMCACHED_GET,        0,  KNOWN | TELLS_VALUE                    },
    [0x01] = {MEMCACHED_SET,        8,  KNOWN                                  },
    [0x02] = {MEMCACHED_ADD,        8,  KNOWN                                  },
    [0x03] = {MEMCACHED_REPLACE,    8,  KNOWN                                  },
    [0x04] = {MEMCACHED_DELETE,     0,  KNOWN                                  },
    [0x05] = {MEMCACHED_INCREMENT,  20, KNOWN                                  },
    [0x06] = {MEMCACHED_DECREMENT,  20, KNOWN                                  },
    [0x07] = {MEMCACHED_NOOP,       0,  KNOWN | CLOSES                         },
    [0x08] = {MEMCACHED_FLUSH,      4,  KNOWN                                  },
    [0x09] = {MEMCACHED_GET,        0,  KNOWN | QUIET | TELLS_VALUE            },
    [0x0a] = {MEMCACHED_NOOP,       0,  KNOWN                                  },
    [0x0b] = {MEMCACHED_VERSION,    0,  KNOWN                                  },
    [0x0c] = {MEMCACHED_GET,        0,  KNOWN | TELLS_VALUE | TELLS_KEY        },
    [0x0d] = {MEMCACHED_GET,        0,  KNOWN | QUIET | TELLS_VALUE | TELLS_KEY},
    [0x0e] = {MEMCACHED_APPEND,     0,  KNOWN                                  },
    [0x0f] = {MEMCACHED_PREPEND,    0,  KNOWN                                  },
    [0x10] = {MEMCACHED_STATS,      0,  KNOWN                                  },
    [0x11] = {MEMCACHED_SET,        8,  KNOWN | QUIET                          },
    [0x12] = {MEMCACHED_ADD,        8,  KNOWN | QUIET                          },
    [0x13] = {MEMCACHED_REPLACE,    8,  KNOWN | QUIET                          },
    [0x14] = {MEMCACHED_DELETE,     0,  KNOWN | QUIET                          },
    [0x15] = {MEMCACHED_INCREMENT,  20, KNOWN | QUIET                          },
    [0x16] = {MEMCACHED_DECREMENT,  20, KNOWN | QUIET                          },
    [0x17] = {MEMCACHED_NOOP,       0,  KNOWN | QUIET | CLOSES                 },
    [0x18] = {MEMCACHED_FLUSH,      4,  KNOWN | QUIET                          },
    [0x19] = {MEMCACHED_APPEND,     0,  KNOWN | QUIET                          },
    [0x1a] = {MEMCACHED_PREPEND,    0,  KNOWN | QUIET                          },
    [0x1c] = {MEMCACHED_GET,        4,  KNOWN                                  },
    [0x1d] = {MEMCACHED_GET,        4,  KNOWN | TELLS_VALUE                    },
    [0x1e] = {MEMCACHED_GET,        4,  KNOWN | QUIET | TELLS_VALUE            },
    [0x20] = {MEMCACHED_MECHANISMS, 0,  KNOWN                                  },
    [0x21] = {MEMCACHED_SIGN_IN,    0,  KNOWN                                  },
    [0x23] = {MEMCACHED_GET,        4,  KNOWN | TELLS_VALUE | TELLS_KEY        },
    [0x24] = {MEMCACHED_GET,        4,  KNOWN | QUIET | TELLS_VALUE | TELLS_KEY},
};

static uint64_t get_number(const uint8_t *at, size_t size)
{
    uint64_t number = 0;

    for (size_t i = 0; i < size; i++)
        number = number << 8 | at[i];
    return number;
}

static void put_number(uint8_t *at, size_t size, uint64_t number)
{
    for (; size-- > 0; number >>= 8)
        at[size] = (uint8_t)number;
}

static bool has_shape(const struct opcode *op, size_t extras_size, size_t key_size,
                      size_t value_size)
{
    if (extras_size != op->extras_size && (op->command != MEMCACHED_FLUSH || extras_size != 0))
        return false;
    if (value_size != 0 && !memcached_takes_value(op->command)) return false;
    return op->command == MEMCACHED_STATS || op->command == MEMCACHED_SIGN_IN ||
           (key_size != 0) == (op->command >= MEMCACHED_GET);
}

static void take_extras(const uint8_t *extras, size_t size, struct memcached_request *r)
{
    if (size == 0) return;

    int64_t exptime = (int64_t)get_number(extras + size - 4, 4);
    if (memcached_is_arithmetic(r->command)) {
        r->delta = get_number(extras, 8);
        r->initial = get_number(extras + 8, 8);
        r->creates = exptime != UINT32_MAX;
        r->create_exptime = exptime;
        return;
    }
    r->has_exptime = true;
    r->exptime = exptime;
    if (memcached_is_store(r->command)) r->flags = (uint32_t)get_number(extras, 4);
}

static void take_opcode(const struct opcode *op, struct memcached_request *r)
{
    r->command = op->command;
    r->closes = op->traits & CLOSES;
    r->is_quiet = op->traits & QUIET;
    r->wants_value = op->traits & TELLS_VALUE;
    r->binary.wants_key = op->traits & TELLS_KEY;
    r->wants_cas = r->command >= MEMCACHED_GET && r->command != MEMCACHED_DELETE &&
                   (r->command == MEMCACHED_GET || !r->is_quiet);
    r->has_cas = r->cas != 0 && r->command != MEMCACHED_GET;
    if (r->has_cas && r->command == MEMCACHED_ADD) r->command = MEMCACHED_SET;
}

/* After a malformed packet the next one cannot be found with certainty. */
static size_t give_up(struct memcached_request *r)
{
    memcached_refuse(r, MEMCACHED_CLIENT_ERROR, "Invalid arguments");
    r->closes = true;
    return HEADER_SIZE;
}

size_t memcached_binary_parse(struct sherd_bytes input, struct memcached_request *r)
{
    const uint8_t *packet = input.data;

    if (input.size < HEADER_SIZE) return 0;

    size_t extras_size = packet[AT_EXTRAS_SIZE], key_size = get_number(packet + AT_KEY_SIZE, 2);
    size_t body_size = get_number(packet + AT_BODY_SIZE, 4), head = extras_size + key_size;
    uint8_t code = packet[AT_OPCODE];

    r->dialect = MEMCACHED_BINARY;
    r->binary.opcode = code;
    r->binary.opaque = (uint32_t)get_number(packet + AT_OPAQUE, 4);
    r->cas = get_number(packet + AT_CAS, 8);
    if (packet[0] != MEMCACHED_BINARY_MAGIC || head > body_size || key_size > MEMCACHED_KEY_MAX)
        return give_up(r);
    if (input.size < HEADER_SIZE + head) return 0;
    if (code >= sizeof(opcodes) / sizeof(opcodes[0]) || !(opcodes[code].traits & KNOWN)) {
        memcached_refuse(r, MEMCACHED_UNKNOWN_COMMAND, NULL);
    } else if (has_shape(&opcodes[code], extras_size, key_size, body_size - head)) {
        take_opcode(&opcodes[code], r);
        take_extras(packet + HEADER_SIZE, extras_size, r);
    } else {
        return give_up(r);
    }
    memcached_word_key((struct sherd_bytes){packet + HEADER_SIZE + extras_size, key_size}, &r->key);
    r->has_value = true;
    r->value.size = body_size - head;
    return HEADER_SIZE + head;
}

/* Replies */

struct packet {
    uint16_t status;
    uint64_t cas;
    struct sherd_bytes extras, key, value;
};

static void write_packet(const struct memcached_request *r, const struct packet *p,
                         struct gateway_buffer *out)
{
    uint8_t header[HEADER_SIZE] = {REPLY_MAGIC, r->binary.opcode};

    put_number(header + AT_KEY_SIZE, 2, p->key.size);
    put_number(header + AT_EXTRAS_SIZE, 1, p->extras.size);
    put_number(header + AT_STATUS, 2, p->status);
    put_number(header + AT_BODY_SIZE, 4, p->extras.size + p->key.size + p->value.size);
    put_number(header + AT_OPAQUE, 4, r->binary.opaque);
    put_number(header + AT_CAS, 8, p->cas);
    gateway_buffer_add(out, header, sizeof(header));
    gateway_buffer_add(out, p->extras.data, p->extras.size);
    gateway_buffer_add(out, p->key.data, p->key.size);
    gateway_buffer_add(out, p->value.data, p->value.size);
}

static void write_failure(const struct memcached_request *r, const struct memcached_result *result,
                          struct gateway_buffer *out)
{
    static const struct {
        uint16_t code;
        const char *text;
    } failures[] = {
        [MEMCACHED_NOT_FOUND] = {0x01, "Not found"                                     },
        [MEMCACHED_EXISTS] = {0x02, "Data exists for key."                          },
        [MEMCACHED_TOO_LARGE] = {0x03, "Too large."                                    },
        [MEMCACHED_CLIENT_ERROR] = {0x04, NULL                                            },
        [MEMCACHED_NOT_STORED] = {0x05, "Not stored."                                   },
        [MEMCACHED_NOT_A_NUMBER] = {0x06, "Non-numeric server-side value for incr or decr"},
        [MEMCACHED_DENIED] = {0x20, NULL                                            },
        [MEMCACHED_UNKNOWN_COMMAND] = {0x81, "Unknown command"                               },
        [MEMCACHED_SERVER_ERROR] = {0x84, NULL                                            },
    };
    enum memcached_status status = result->status;

    if (status == MEMCACHED_NOT_STORED && r->command == MEMCACHED_ADD) status = MEMCACHED_EXISTS;
    if ((status == MEMCACHED_NOT_STORED && r->command == MEMCACHED_REPLACE) ||
        (status == MEMCACHED_UNKNOWN_COMMAND && r->command == MEMCACHED_STATS))
        status = MEMCACHED_NOT_FOUND;

    const char *text = result->reason ? result->reason : failures[status].text;
    struct packet p = {.status = failures[status].code};

    if (status == MEMCACHED_NOT_FOUND && r->binary.wants_key)
        p.key = (struct sherd_bytes){r->key.data, r->key.size};
    else if (text)
        p.value = (struct sherd_bytes){text, strlen(text)};
    write_packet(r, &p, out);
}

static void write_success(const struct memcached_request *r, const struct memcached_result *result,
                          struct gateway_buffer *out)
{
    struct packet p = {.cas = result->cas};
    struct sherd_bytes value = {result->value.data, result->value.size};
    uint8_t number[8];

    if (r->command == MEMCACHED_GET) {
        put_number(number, 4, result->flags);
        p.extras = (struct sherd_bytes){number, 4};
        p.key = (struct sherd_bytes){r->key.data, r->binary.wants_key ? r->key.size : 0};
        p.value = value;
    } else if (memcached_is_arithmetic(r->command)) {
        put_number(number, 8, result->number);
        p.value = (struct sherd_bytes){number, 8};
    } else if (r->command == MEMCACHED_VERSION) {
        p.value = (struct sherd_bytes){MEMCACHED_VERSION_TEXT, strlen(MEMCACHED_VERSION_TEXT)};
    } else if (r->command == MEMCACHED_MECHANISMS) {
        p.value = (struct sherd_bytes){MEMCACHED_SASL_MECHANISM, strlen(MEMCACHED_SASL_MECHANISM)};
    } else if (r->command == MEMCACHED_SIGN_IN) {
        p.value = (struct sherd_bytes){"Authenticated", strlen("Authenticated")};
    }
    while (r->command == MEMCACHED_STATS && value.size != 0) {
        struct packet stat = {.key = memcached_word_next(&value)};

        stat.value = memcached_word_next(&value);
        write_packet(r, &stat, out);
    }
    write_packet(r, &p, out);
}

void memcached_binary_write(const struct memcached_request *r,
                            const struct memcached_result *result, struct gateway_buffer *out)
{
    enum memcached_status usual = r->command == MEMCACHED_GET ? MEMCACHED_NOT_FOUND : MEMCACHED_OK;

    if (r->is_quiet && result->status == usual) return;
    if (result->status == MEMCACHED_OK)
        write_success(r, result, out);
    else
        write_failure(r, result, out);
}
