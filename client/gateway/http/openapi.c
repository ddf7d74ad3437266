/* GET /openapi.json. */
#include "client/gateway/http/routes.h"

static unsigned char document[] = {
#embed "openapi.json"
};

static void run(struct http_request *r)
{
    http_reply(r, MHD_HTTP_OK,
               MHD_create_response_from_buffer(sizeof(document), document, MHD_RESPMEM_PERSISTENT));
    http_reply_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, "application/json");
}

const struct http_handler http_get_openapi = {.run = run};
