/* archive.h - the format of a backup, with its writer and its reader (docs/formats.md).
 *
 * An archive is a header and a stream of records. Each record ends with a checksum of all records
 * so far, so none can be changed, dropped or moved unnoticed. The reader hands out only records
 * that are intact, within all limits, and in their place. It does not look into the data of those
 * that follow END in the list of kinds. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_ARCHIVE_H
#define SHERD_CLIENT_API_SNAPSHOT_ARCHIVE_H

#include <sherd/sherd.h>

/* The numbers are a stored format. */
enum sherd_archive_kind {
    SHERD_ARCHIVE_NAMESPACE = 1, /* before the first BEGIN a new one, later its newer rules */
    SHERD_ARCHIVE_BEGIN = 2,     /* all keys before it are void */
    SHERD_ARCHIVE_VALUE = 3,     /* above SHERD_VALUE_MAX, its bytes follow in PARTs */
    SHERD_ARCHIVE_PART = 4,
    SHERD_ARCHIVE_CANCEL = 5, /* the large value that is under way is void */
    SHERD_ARCHIVE_DELETE = 6,
    SHERD_ARCHIVE_LOST = 7,    /* without a key: the namespace has lost partitions */
    SHERD_ARCHIVE_CHANGES = 8, /* keys from here on may override earlier ones */
    SHERD_ARCHIVE_END = 9,
    /* From format 2 on. state.h encodes the first four. */
    SHERD_ARCHIVE_CLUSTER = 10, /* the archive is of a whole cluster */
    SHERD_ARCHIVE_SETTING = 11,
    SHERD_ARCHIVE_POOL = 12,
    SHERD_ARCHIVE_USER = 13,
    SHERD_ARCHIVE_NUMBERS = 14,     /* by which the ledger knows the namespaces */
    SHERD_ARCHIVE_BUCKET = 15,      /* its record, in an archive without `default` */
    SHERD_ARCHIVE_LOST_OBJECT = 16, /* its bucket's name is the data */
};

enum { SHERD_ARCHIVE_ONLY_RULES = 1 }; /* the `size` of a NAMESPACE whose keys are left out */

struct sherd_archive_record {
    enum sherd_archive_kind kind;
    uint16_t ns;            /* the place of the namespace in the archive */
    uint64_t size;          /* of the whole value */
    uint64_t ms;            /* VALUE: its expiry, or 0; END: the instant */
    struct sherd_bytes key; /* within the namespace, so a reserved one has its mark */
    struct sherd_bytes attributes, data;
    const struct sherd_ns *rules; /* NAMESPACE */
};

/* Set `fd` and zero the rest. */
struct sherd_archive_writer {
    int fd;
    bool is_holding; /* the owner is in a hurry, so up to 32 MiB are kept back */
    bool has_header;
    uint32_t crc;
    uint8_t *buffer;
    size_t size, capacity;
};

/* 0, or a negative errno. END flushes. */
int sherd_archive_write(struct sherd_archive_writer *w, const struct sherd_archive_record *record);
void sherd_archive_writer_fini(struct sherd_archive_writer *w);

/* Set `fd` and zero the rest. The owner may read the members. */
struct sherd_archive_reader {
    int fd;
    const char *error; /* after -EBADMSG or -ENOTSUP: what is wrong ... */
    uint64_t offset;   /* ... with the record at this byte */
    uint32_t format;
    unsigned begins; /* BEGIN records so far */
    bool is_in_changes;
    uint64_t missing; /* bytes of the large value that is under way */
    uint16_t ns_count;
    struct sherd_ns namespaces[SHERD_NS_MAX];
    bool has_only_rules[SHERD_NS_MAX];
    uint32_t crc;
    uint8_t *buffer;
    size_t at, size;
};

/* *out is valid until the next call, which must not follow END. 0, or a negative errno. */
int sherd_archive_read(struct sherd_archive_reader *r, struct sherd_archive_record *out);
void sherd_archive_reader_fini(struct sherd_archive_reader *r);

#endif
