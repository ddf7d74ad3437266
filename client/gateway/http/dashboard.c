/* GET / and GET /dashboard/NAME: the dashboard's files, which the build turns into the table that
 * is included here. They hold nothing about the cluster, so they need no sign-in. */
#include "client/gateway/http/routes.h"

struct file {
    const char *name, *type;
    unsigned char *bytes;
    size_t size;
};

#include <dashboard.inc>

/* Scripts come only from the gateway. A stored value cannot be one of them although it has the
 * same origin, because Trusted Types keep text from becoming markup or the address of a script. */
static const char policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

static void run(struct http_request *r)
{
    struct sherd_bytes name = r->key.size != 0 ? http_view(&r->key) : http_text("index.html");

    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        const struct file *file = &files[i];

        if (!http_text_is(name, file->name)) continue;
        r->policy = policy;
        http_reply(
            r, MHD_HTTP_OK,
            MHD_create_response_from_buffer(file->size, file->bytes, MHD_RESPMEM_PERSISTENT));
        http_reply_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, "%s; charset=utf-8", file->type);
        http_reply_header(r, "Cross-Origin-Opener-Policy", "same-origin");
        return;
    }
    http_fail(r, MHD_HTTP_NOT_FOUND, "NO_ROUTE", "the dashboard has no such file");
}

const struct http_handler http_get_dashboard = {.run = run};
