#include "coord/operation/large/upload_news.h"

#include "coord/operation/large/chunk.h"

static struct sherd_upload_name upload_of(const struct sherd_entry *e)
{
    if ((e->meta.flags & SHERD_META_LARGE) == 0) return (struct sherd_upload_name){0};
    return (struct sherd_upload_name){
        e->meta.checksum, sherd_meta_uploader(&e->meta, e->version),
        sherd_chunk_count(e->meta.checksum, sherd_meta_value_size(&e->meta))};
}

/* Whether the entry is another value than the upload, or a tombstone. A touch names the same
 * upload, and so does the tombstone that a Finish makes of an expired value. */
static bool replaces(const struct sherd_entry *e, const struct sherd_upload_name *upload)
{
    struct sherd_upload_name named = upload_of(e);

    if (e->meta.flags & SHERD_META_LOST) return false;
    return named.stamp != upload->stamp || named.client != upload->client;
}

struct sherd_last_commit sherd_last_commit_of(const struct sherd_record *record)
{
    const struct sherd_entry *e = sherd_record_newest_committed(record);

    if (!e) return (struct sherd_last_commit){0};
    return (struct sherd_last_commit){e->ballot, upload_of(e), e->meta.expires_ms};
}

unsigned sherd_upload_news_of_step(const struct sherd_last_commit *before,
                                   const struct sherd_record *after,
                                   struct sherd_upload_news out[SHERD_UPLOAD_NEWS_A_STEP])
{
    const struct sherd_entry *e = sherd_record_newest_committed(after);
    unsigned count = 0;

    if (!e || sherd_ballot_compare(e->ballot, before->ballot) <= 0) return 0;
    if (before->upload.stamp != 0 && replaces(e, &before->upload))
        out[count++] = (struct sherd_upload_news){
            .upload = before->upload,
            .fate = (e->meta.flags & SHERD_META_EVICTED) ? SHERD_UPLOAD_EVICTED : SHERD_UPLOAD_DEAD,
        };
    /* A touch may also have taken the expiry away. */
    if ((e->meta.flags & SHERD_META_LARGE) && (e->meta.expires_ms != 0 || before->expires_ms != 0))
        out[count++] = (struct sherd_upload_news){
            .upload = upload_of(e), .fate = SHERD_UPLOAD_STANDS, .expires_ms = e->meta.expires_ms};
    return count;
}

bool sherd_upload_is_dead(const struct sherd_upload_name *upload, struct sherd_ballot version,
                          const struct sherd_record *record)
{
    const struct sherd_entry *e = sherd_record_newest_committed(record);

    if (sherd_ballot_is_zero(version)) return true;
    return e && sherd_ballot_compare(e->version, version) > 0 && replaces(e, upload);
}

uint8_t *sherd_upload_name_put(uint8_t *at, const struct sherd_upload_name *upload)
{
    at = sherd_bytes_put_u64(at, upload->stamp);
    at = sherd_bytes_put_u64(at, upload->client);
    return sherd_bytes_put_u32(at, upload->chunks);
}

struct sherd_upload_name sherd_upload_name_take(struct sherd_bytes_reader *in)
{
    struct sherd_upload_name upload;

    upload.stamp = sherd_bytes_take_u64(in);
    upload.client = sherd_bytes_take_u64(in);
    upload.chunks = sherd_bytes_take_u32(in);
    sherd_bytes_require(in, upload.stamp != 0 &&
                                upload.chunks <=
                                    sherd_chunk_count(upload.stamp, SHERD_LARGE_BYTES_MAX));
    return upload;
}

uint8_t *sherd_upload_news_put(uint8_t *at, const struct sherd_upload_news *news)
{
    at = sherd_upload_name_put(at, &news->upload);
    at = sherd_bytes_put_u64(at, news->expires_ms);
    at = sherd_bytes_put_u8(at, news->fate);
    at = sherd_bytes_put_u8(at, news->rank);
    at = sherd_bytes_put_u16(at, (uint16_t)news->owner.size);
    return sherd_bytes_put(at, news->owner);
}

struct sherd_upload_news sherd_upload_news_take(struct sherd_bytes_reader *in)
{
    struct sherd_upload_news news = {.upload = sherd_upload_name_take(in)};

    news.expires_ms = sherd_bytes_take_u64(in);
    news.fate = sherd_bytes_take_u8(in);
    news.rank = sherd_bytes_take_u8(in);
    news.owner = sherd_bytes_take(in, sherd_bytes_take_u16(in));
    sherd_bytes_require(in, news.fate <= SHERD_UPLOAD_EVICTED);
    return news;
}
