/* GetObjectTagging. No object has tags, but the AWS CLI asks for them before it copies in parts. */
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/object.h"

static void reply_no_tags(struct s3_request *r)
{
    struct gateway_buffer xml = {0};

    s3_xml_begin(&xml, "Tagging");
    gateway_buffer_add_text(&xml, "<TagSet></TagSet>");
    s3_xml_close(&xml, "Tagging");
    s3_reply_xml(r, &xml);
}

static void run(struct s3_request *r)
{
    struct s3_object *object = r->state;

    object->place = s3_object_place(r);
    s3_object_read(r, object, reply_no_tags, s3_object_fail_missing);
}

static void fini(struct s3_request *r) { s3_object_fini(r->state); }

const struct s3_handler s3_get_object_tagging = {
    .state_size = sizeof(struct s3_object), .run = run, .fini = fini};
