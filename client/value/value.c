/* value.c - frees what a struct sherd_value owns. */
#include <sherd/sherd.h>
#include <stdlib.h>

void sherd_value_fini(struct sherd_value *v)
{
    if (!v) return;

    /* The member is const because it is handed on to writes as it is. */
    union {
        const void *view;
        void *owned;
    } attributes = {v->attributes.data};

    free(attributes.owned);
    free(v->data);
    *v = (struct sherd_value){0};
}
