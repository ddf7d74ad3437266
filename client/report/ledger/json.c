#include "client/report/ledger/json.h"

#include <inttypes.h>

#include "coord/ledger/layout.h"
#include "coord/ledger/sodium.h"

/* Both take the references, and return NULL if anything is missing. */
static json_t *with(json_t *object, const char *name, json_t *value)
{
    if (json_object_set_new(object, name, value) == 0) return object;
    json_decref(object);
    return NULL;
}

static json_t *appended(json_t *array, json_t *value)
{
    if (json_array_append_new(array, value) == 0) return array;
    json_decref(array);
    return NULL;
}

static json_t *hex_json(const uint8_t *bytes, size_t size)
{
    char text[2 * SHERD_LEDGER_SIGNATURE_BYTES + 1];

    return json_string(sodium_bin2hex(text, sizeof(text), bytes, size));
}

static json_t *id_json(uint64_t id) { return json_sprintf("%016" PRIx64, id); }

/* JSON readers have no numbers of 128 bits, so these are strings of digits. */
static json_t *digits_json(sherd_wide number)
{
    char text[40];
    size_t first = sizeof(text);

    do {
        text[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number != 0);
    return json_stringn(text + first, sizeof(text) - first);
}

static json_t *number_json(sherd_wide number)
{
    return number <= INT64_MAX ? json_integer((json_int_t)number) : digits_json(number);
}

static json_t *numbers_json(const uint8_t *numbers, size_t size)
{
    json_t *array = json_array();

    for (size_t i = 0; i < size; i += sizeof(uint64_t)) {
        uint64_t number;

        memcpy(&number, numbers + i, sizeof(number));
        array = appended(array, number_json(number));
    }
    return array;
}

static json_t *field_json(const struct sherd_field *field, const uint8_t *record)
{
    const uint8_t *member = record + field->offset;

    switch (field->type) {
    case SHERD_FIELD_TEXT: return json_string((const char *)member);
    case SHERD_FIELD_BYTES: return hex_json(member, field->size);
    case SHERD_FIELD_NUMBERS: return numbers_json(member, field->size);
    case SHERD_FIELD_FLAG: return json_boolean(*member);
    case SHERD_FIELD_ACCOUNT: return json_string(sherd_ledger_account_name(*member));
    case SHERD_FIELD_REASON: return json_string(sherd_ledger_reason_name(*member));
    case SHERD_FIELD_ID: return id_json((uint64_t)sherd_field_number(field, record));
    case SHERD_FIELD_NUMBER: break;
    }

    sherd_wide number = sherd_field_number(field, record);
    return field->size == sizeof(number) ? digits_json(number) : number_json(number);
}

static json_t *entry_json(const struct sherd_ledger_entry *entry)
{
    const struct sherd_layout *layout = sherd_ledger_entry_layout(entry->kind);
    json_t *object = json_pack("{s:s}", "kind", layout->name);

    for (size_t i = 0; i < layout->count; i++)
        object =
            with(object, layout->fields[i].name, field_json(&layout->fields[i], entry->fields));
    return object;
}

json_t *sherd_ledger_block_json(struct sherd_bytes bytes)
{
    struct sherd_block block;
    uint8_t hash[SHERD_LEDGER_HASH_BYTES];

    if (!sherd_block_parse(bytes, &block)) return json_pack("{s:b}", "intact", false);
    sherd_block_hash(&block, sherd_ledger_sodium(), hash);

    struct sherd_bytes_reader in = sherd_bytes_read(block.entries);
    struct sherd_ledger_entry entry;
    json_t *entries = json_array(), *object = json_object();

    while (sherd_ledger_entry_take(&in, &entry))
        entries = appended(entries, entry_json(&entry));

    bool is_intact = !in.broken && sherd_block_is_signed(&block, sherd_ledger_sodium(), hash);
    object = with(object, "height", number_json(block.header.height));
    object = with(object, "time_ms", number_json(block.header.time_ms));
    object = with(object, "hash", hex_json(hash, sizeof(hash)));
    object = with(object, "previous", hex_json(block.header.previous, SHERD_LEDGER_HASH_BYTES));
    object = with(object, "signer", hex_json(block.header.signer, SHERD_LEDGER_KEY_BYTES));
    object = with(object, "size", number_json(block.bytes.size));
    object = with(object, "intact", json_boolean(is_intact));
    return with(object, "entries", entries);
}

static json_t *tenant_json(const struct sherd_books_tenant *tenant, uint32_t id)
{
    json_t *use = json_object(), *totals = json_object();
    json_t *object =
        json_pack("{s:s, s:I, s:I, s:I, s:I}", "name", tenant->name, "id", (json_int_t)id,
                  "balance", (json_int_t)tenant->balance, "escrow", (json_int_t)tenant->escrow,
                  "earnings", (json_int_t)tenant->earnings);

    use = with(use, "reads", number_json(tenant->use.reads));
    use = with(use, "writes", number_json(tenant->use.writes));
    use = with(use, "deletes", number_json(tenant->use.deletes));
    use = with(use, "byte_ms", digits_json(tenant->use.byte_ms));
    use = with(use, "ttl_byte_ms", digits_json(tenant->use.ttl_byte_ms));
    use = with(use, "contributed_byte_ms", digits_json(tenant->contributed_byte_ms));
    for (size_t i = 0; i < SHERD_LEDGER_REASONS; i++)
        totals =
            with(totals, sherd_ledger_reason_name((uint8_t)i), json_integer(tenant->totals[i]));
    return with(with(object, "use", use), "totals", totals);
}

json_t *sherd_ledger_books_json(const struct sherd_books *books)
{
    json_t *tenants = json_array(), *object = json_object();

    for (uint32_t id = 1; id <= books->tenant_count; id++)
        tenants = appended(tenants, tenant_json(&books->tenants[id], id));
    object = with(object, "blocks", number_json(books->blocks));
    object = with(object, "cluster", id_json(books->cluster));
    object = with(object, "time_ms", number_json(books->time_ms));
    object = with(object, "authority", hex_json(books->authority, sizeof(books->authority)));
    object = with(object, "head", hex_json(books->head, sizeof(books->head)));
    object = with(object, "balanced", json_boolean(sherd_books_are_balanced(books)));
    object = with(object, "paid_in", json_integer(-books->world));
    object = with(object, "operator", json_integer(books->operator_balance));
    return with(object, "tenants", tenants);
}
