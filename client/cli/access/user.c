/* user.c - the commands that change users: add, rotate and revoke. */
#include <sodium/utils.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/access/keyfile.h"
#include "client/cli/access/user_file.h"
#include "client/cli/access/user_list.h"
#include "client/cli/commands.h"

enum { AWAIT_MS = 2000 };

static_assert((int)SHERD_USER_NS_MAX <= (int)SHERD_NS_MAX, "the options keep as many");

/* One run of a command. */
struct change {
    const struct cli *cli;
    struct cli_session session;
    struct sherd_roster roster;
    const struct sherd_user *present; /* in `roster`; NULL: there is no user of this name */
    struct sherd_user user;           /* what is to be stored */
    const char *path;                 /* of the new credential; NULL: there is none */
    char default_path[SHERD_USER_NAME_SIZE + sizeof(".key")];
};

/* ---- the command line ---- */

/* A text that is too long leaves its field without a closing zero, so that the record is invalid.
 */
static void set_field(char *field, size_t size, const char *text)
{
    memset(field, 0, size);
    memcpy(field, text, strnlen(text, size));
}

static int parse_role(const struct cli *cli, enum sherd_role *out)
{
    const char *text = cli->options.role;

    if (text == NULL && cli->options.s3) text = sherd_role_name(SHERD_ROLE_WRITER);
    for (*out = SHERD_ROLE_READER; text != NULL && *out <= SHERD_ROLE_NODE; (*out)++)
        if (strcmp(text, sherd_role_name(*out)) == 0) return 0;
    return cli_fail(cli, CLI_USAGE, "--role must be reader, writer, gateway, admin or node");
}

static int parse_rights(const struct cli *cli, struct sherd_user *user)
{
    const struct cli_options *options = &cli->options;

    if (options->prefix != NULL && options->prefix[0] == '\0')
        return cli_fail(cli, CLI_USAGE, "--prefix must not be empty; leave it out for all keys");
    if (options->prefix != NULL) set_field(user->prefix, sizeof(user->prefix), options->prefix);
    if (options->namespace_count > SHERD_USER_NS_MAX)
        return cli_fail(cli, CLI_USAGE, "a user can be limited to at most %d namespaces",
                        SHERD_USER_NS_MAX);
    for (size_t i = 0; i < options->namespace_count; i++)
        set_field(user->ns[user->ns_count++], SHERD_NS_NAME_SIZE, options->namespaces[i]);
    return parse_role(cli, &user->role);
}

static int parse(struct change *change)
{
    const struct cli *cli = change->cli;
    const char *out = cli->options.out;
    int code = cli->command == &cli_user_add ? parse_rights(cli, &change->user) : 0;

    if (code != 0) return code;
    set_field(change->user.name, sizeof(change->user.name), cli->words[0]);

    const char *fault = sherd_user_fault(&change->user);
    if (fault != NULL) return cli_fail(cli, CLI_USAGE, "%s", fault);
    if (out != NULL && (out[0] == '\0' || strcmp(out, "-") == 0))
        return cli_fail(cli, CLI_USAGE, "--out must name a file, because secrets are not printed");
    snprintf(change->default_path, sizeof(change->default_path), "%s.key", change->user.name);
    return 0;
}

/* ---- storing, and the report ---- */

static int fail(const struct change *change, enum sherd_outcome outcome, const char *reason)
{
    char text[CLI_LINE_SIZE];

    snprintf(text, sizeof(text), "%s: %s", change->user.name, reason);
    return cli_report(change->cli, outcome, NULL, text);
}

static int fail_to_store(const struct change *change, enum sherd_outcome outcome)
{
    char text[2 * CLI_PATH_SIZE];

    switch (outcome) {
    case SHERD_CONFLICT:
        return fail(change, outcome,
                    "somebody else has just changed this user; nothing changed. Try again");
    case SHERD_FULL:
        return fail(change, outcome,
                    "there are 4096 users, revoked ones included; nothing changed. Use the name of "
                    "a revoked user");
    case SHERD_NO_QUORUM:
        return fail(change, outcome, "the keeper does not answer; nothing changed");
    case SHERD_DENIED:
        return fail(change, outcome,
                    "access denied: only administrators change users; nothing changed");
    case SHERD_UNCERTAIN:
        if (change->path == NULL && change->user.s3_secret[0] != '\0')
            return fail(change, outcome,
                        "the keeper did not confirm the change. If 'sherd user list' shows the "
                        "user, 'sherd user rotate' prints new secrets");
        if (change->path == NULL)
            return fail(change, outcome, "the keeper did not confirm the change; run this again");
        snprintf(text, sizeof(text),
                 "the keeper did not confirm the change, which may have been made. %s is kept, and "
                 "is valid if it was; 'sherd user list' tells",
                 change->path);
        return fail(change, outcome, text);
    default: return fail(change, outcome, sherd_outcome_text(outcome));
    }
}

/* The new credential is removed only if the cluster certainly does not know it. */
static int store(struct change *change)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_user_store(change->session.client, &change->user, &outcome);

    if (outcome == SHERD_OK && rc == 0) return 0;
    if (rc != 0) return cli_fail_errno(change->cli, rc);
    if (change->path != NULL && outcome != SHERD_UNCERTAIN) unlink(change->path);
    return fail_to_store(change, outcome);
}

static void print_behind(const struct change *change, const json_t *behind)
{
    size_t count = json_array_size(behind);

    if (count == 0) return;
    fputs(count == 1 ? "Not confirmed by node " : "Not confirmed by nodes ", stdout);
    for (size_t i = 0; i < count; i++)
        printf("%s%d", i == 0 ? "" : ", ", (int)json_integer_value(json_array_get(behind, i)));
    puts(". A node learns of the change when it reaches the keeper or another node.");
    if (change->cli->command != &cli_user_add)
        puts("Until then, a node that is running still accepts the old credential.");
}

/* Waits for the nodes, and says what was `done`. The change stands whatever they answer. */
static int report(struct change *change, const char *done)
{
    const struct sherd_user *user = &change->user;
    size_t count = cli_session_node_count(&change->session);
    bool is_behind[SHERD_NODES_MAX] = {false};
    bool has_waited =
        sherd_user_await(change->session.client, user, AWAIT_MS, is_behind, count) == 0;
    json_t *behind = json_array();
    char access_key[SHERD_S3_ACCESS_KEY_SIZE];
    bool has_s3 = sherd_user_access_key(user, access_key);

    for (size_t node = 0; node < count; node++)
        if (!has_waited || is_behind[node])
            json_array_append_new(behind, json_integer((json_int_t)node));
    if (change->cli->options.json) {
        json_t *out = cli_user_json(user);

        json_object_set_new(out, "nodes_behind", behind);
        if (change->path != NULL) json_object_set_new(out, "file", cli_json_text(change->path));
        if (has_s3) json_object_set_new(out, "secret_key", json_string(user->s3_secret));
        return cli_print_json(out);
    }
    printf("%s %s\n", user->name, done);
    if (change->path != NULL) cli_user_file_explain(user, change->path);
    if (has_s3)
        printf("These are its keys for S3. No command shows the secret again.\n"
               "  AWS_ACCESS_KEY_ID=%s\n"
               "  AWS_SECRET_ACCESS_KEY=%s\n",
               access_key, user->s3_secret);
    print_behind(change, behind);
    json_decref(behind);
    return CLI_OK;
}

/* Such a user has no credential file. */
static bool uses_only_s3(const struct sherd_user *user)
{
    return user->s3_secret[0] != '\0' &&
           sodium_is_zero(user->password_hash, sizeof(user->password_hash)) &&
           sodium_is_zero(user->public_key, sizeof(user->public_key));
}

/* The file is written first, so that the cluster never has a key that nobody holds. */
static int store_with_new_secrets(struct change *change, const char *done)
{
    const struct cli *cli = change->cli;
    struct sherd_user *user = &change->user;
    int code = 0;

    if (cli->options.s3 && user->role == SHERD_ROLE_NODE)
        return cli_fail(cli, CLI_USAGE, "a node cannot have an S3 access key");
    if (cli->options.s3 || user->s3_secret[0] != '\0') {
        int rc = cli_s3_secret_make(user);

        if (rc != 0) return cli_fail_errno(cli, rc);
    }
    if (cli->options.out != NULL || !uses_only_s3(user)) {
        change->path = cli->options.out != NULL ? cli->options.out : change->default_path;
        code = cli_user_file_write(cli, &change->session, &change->roster, change->path, user);
    }
    if (code == 0) code = store(change);
    return code != 0 ? code : report(change, done);
}

/* ---- the commands ---- */

static int add(struct change *change)
{
    char done[64];

    if (change->present != NULL && change->present->role != SHERD_ROLE_NONE)
        return fail(change, SHERD_CONFLICT,
                    "this user exists; nothing changed. 'sherd user rotate' makes new secrets. For "
                    "other rights, revoke the user and add it again");
    if (change->present != NULL) change->user.changed_ms = change->present->changed_ms;
    snprintf(done, sizeof(done), "was added with the role %s.", sherd_role_name(change->user.role));
    return store_with_new_secrets(change, done);
}

/* Readers and writers are shown only their own record, so they cannot tell who else exists. */
static int fail_for_absence(const struct change *change)
{
    const struct sherd_roster *roster = &change->roster;

    if (cli_session_credential(&change->session) != NULL && roster->count == 1 &&
        roster->users[0].role < SHERD_ROLE_GATEWAY)
        return fail_to_store(change, SHERD_DENIED);
    return fail(change, SHERD_NOT_FOUND, "there is no such user; 'sherd user list' shows them");
}

static int rotate(struct change *change)
{
    if (change->present == NULL) return fail_for_absence(change);
    if (change->present->role == SHERD_ROLE_NONE)
        return fail(change, SHERD_CONFLICT,
                    "this user is revoked; 'sherd user add' admits it again with new secrets");
    change->user = *change->present;
    return store_with_new_secrets(change,
                                  "has new secrets. Its old credential and tokens no longer work.");
}

/* Nobody can administer the cluster through S3. */
static bool can_administer(const struct sherd_user *user)
{
    return user->role == SHERD_ROLE_ADMIN && !uses_only_s3(user);
}

static size_t count_administrators(const struct sherd_roster *roster)
{
    size_t count = 0;

    for (size_t i = 0; i < roster->count; i++)
        count += can_administer(&roster->users[i]);
    return count;
}

/* A user who is revoked already is stored again, because only the keeper's record is sure to be the
 * latest. The record keeps the public key, so that no other user can be given it. */
static int revoke_user(struct change *change)
{
    if (change->present == NULL) return fail_for_absence(change);
    if (can_administer(change->present) && count_administrators(&change->roster) == 1)
        return fail(change, SHERD_CONFLICT,
                    "this is the last administrator; nothing changed. Add another one first, or "
                    "replace its secrets with 'sherd user rotate'");
    change->user.role = SHERD_ROLE_NONE;
    change->user.changed_ms = change->present->changed_ms;
    memcpy(change->user.public_key, change->present->public_key, SHERD_CURVE_KEY_SIZE);

    int code = store(change);
    return code != 0 ? code : report(change, "is revoked.");
}

static int run(struct cli *cli, int (*make)(struct change *change))
{
    struct change change = {.cli = cli};
    int code = parse(&change);

    cli->options.ns = NULL; /* here it limits the user, and is not the session's namespace */
    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &change.session);
    if (code != 0) return code;
    code = cli_users_read(cli, &change.session, &change.roster);
    change.present = sherd_roster_find(&change.roster, change.user.name);
    if (code == 0) code = make(&change);
    sherd_roster_fini(&change.roster);
    cli_session_close(&change.session);
    return code;
}

static int run_add(struct cli *cli) { return run(cli, add); }
static int run_rotate(struct cli *cli) { return run(cli, rotate); }
static int run_revoke(struct cli *cli) { return run(cli, revoke_user); }

const struct cli_command cli_user_add = {
    .name = "user add",
    .arguments = "NAME --role ROLE",
    .summary = "adds a user, and writes its credential to a file",
    .help =
        "A reader reads, scans and watches. A writer also changes values. A gateway also sees\n"
        "the users, to check their passwords. An admin also changes namespaces and users.\n"
        "A node is a server, and can be added only with the credential of another node.\n\n"
        "--ns, which may be repeated, limits a reader or writer to these namespaces. A user\n"
        "with --prefix can use only gateways. The file is NAME.key unless --out names\n"
        "another, and is never overwritten.\n\n"
        "--s3 prints an access key and a secret for S3 clients. The role is then writer unless\n"
        "--role names another, and the user gets a credential file only with --out.\n\n"
        "  sherd user add backup --s3\n"
        "  sherd user add alice --role writer --ns images --ns logs\n"
        "  sherd user add shop --role writer --prefix shop: --out /etc/shop/sherd.key\n",
    .options = CLI_TAKES(ROLE) | CLI_TAKES(PREFIX) | CLI_TAKES(OUT) | CLI_TAKES(S3),
    .words_min = 1,
    .words_max = 1,
    .run = run_add,
};

const struct cli_command cli_user_rotate = {
    .name = "user rotate",
    .arguments = "NAME",
    .summary = "replaces a user's key and password, and writes them to a new file",
    .help = "The old credential and the user's tokens stop working at once. The file is NAME.key\n"
            "unless --out names another, and is never overwritten. S3 keys are replaced too, and\n"
            "the new ones are printed. --s3 also gives them to a user that has none.\n\n"
            "  sherd user rotate alice --out alice-2.key\n",
    .options = CLI_TAKES(OUT) | CLI_TAKES(S3),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_rotate,
};

const struct cli_command cli_user_revoke = {
    .name = "user revoke",
    .arguments = "NAME",
    .summary = "locks a user out, on open connections too",
    .help = "It waits up to 2 s for the nodes, and names those that have not confirmed it. The\n"
            "last administrator cannot be revoked.\n\n"
            "  sherd user revoke alice\n",
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_revoke,
};
