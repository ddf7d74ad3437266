/* The reader of credential files: what it takes, and what it says about the rest. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include <cmocka.h>

#include "client/access/credential.h"

/* The example keys of zmq_curve(7). */
#define PUBLIC         "Yne@$w-vo<fVvi]a<NY6T1ed:M$fCG*[IaLV{hID"
#define SECRET         "D:)Q[IlAW!ahhC2ac:9*A}h:p?([4%wOTJ%JR%cs"
#define CLUSTER        "rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7"
#define CLUSTER_SECRET "JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6"

#define METADATA "metadata\n    user = \"alice\"\n    cluster-key = \"" CLUSTER "\"\n"
#define CURVE    "curve\n    public-key = \"" PUBLIC "\"\n    secret-key = \"" SECRET "\"\n"

static char path[] = "/tmp/sherd-credential-XXXXXX";
static char error[256];

static int load(const char *text, mode_t mode, struct sherd_credential *out)
{
    FILE *file = fopen(path, "w");

    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, mode), 0);
    return sherd_credential_load(path, out, error, sizeof(error));
}

static void assert_key(const uint8_t *key, const char *text)
{
    char encoded[41];

    assert_string_equal(zmq_z85_encode(encoded, key, SHERD_CURVE_KEY_SIZE), text);
}

static void reads_every_spelling(void **state)
{
    static const char *const texts[] = {
        "#   **** a comment ****\n\n" METADATA "    password = \"a#b\"\n" CURVE,
        CURVE METADATA "other\n    user = \"bob\"\n",
        "\xef\xbb\xbfmetadata \r\n\tuser=alice # me\r\n    cluster-key = '" CLUSTER "'  \r\n"
        "curve\r\n    public-key = \"" PUBLIC "\"\t\r\n    secret-key = " SECRET " ",
    };
    struct sherd_credential c;

    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(load(texts[i], 0640, &c), 0);
        assert_string_equal(c.user, "alice");
        assert_key(c.keys.public_key, PUBLIC);
        assert_key(c.keys.secret_key, SECRET);
        assert_key(c.keys.cluster_key, CLUSTER);
        assert_false(c.is_node || c.seeds || c.users);
        sherd_credential_fini(&c);
    }
}

static void reads_and_wipes_that_of_a_node(void **state)
{
    static const uint8_t zeros[SHERD_CURVE_KEY_SIZE];
    struct sherd_credential c;

    (void)state;
    assert_int_equal(load(METADATA "    cluster-secret = \"" CLUSTER_SECRET "\"\n"
                                   "    users = \"YWJjZA==\"\n"
                                   "    seeds = \"tcp://a:1,tcp://b:2\"\n" CURVE,
                          0600, &c),
                     0);
    assert_true(c.is_node);
    assert_key(c.cluster_secret, CLUSTER_SECRET);
    assert_string_equal(c.seeds, "tcp://a:1,tcp://b:2");
    assert_int_equal(c.users_size, 4);
    assert_memory_equal(c.users, "abcd", 4);
    sherd_credential_fini(&c);
    assert_memory_equal(c.cluster_secret, zeros, sizeof(zeros));
    assert_memory_equal(c.keys.secret_key, zeros, sizeof(zeros));
}

static void says_what_is_wrong(void **state)
{
    static const struct {
        const char *text, *says;
    } cases[] = {
        {"",                                                                 "no user"                       },
        {"metadata\n user = a\n password = b\n",                             "only a password"               },
        {METADATA "curve\n    public-key = \"" PUBLIC "\"\n",                "no secret-key"                 },
        {METADATA CURVE "    secret-key = \"" SECRET "\"\n",                 "line 7 repeats secret-key"     },
        {METADATA "curve\n    secret-key = \"" SECRET "\n",                  "line 5 is not"                 },
        {METADATA "curve\n    secret-key " SECRET "\n",                      "line 5 is not"                 },
        {METADATA "curve\n public-key = x\n secret-key = " SECRET,           "public-key is not a key"       },
        {METADATA "curve\n public-key = " CLUSTER "\n secret-key = " SECRET, "does not belong"               },
        {METADATA "    cluster-secret = " SECRET "\n" CURVE,                 "does not belong to cluster-key"},
        {METADATA "    users = \"YWJ!\"\n" CURVE,                            "base64"                        },
        {"metadata\n user = \"a b\"\n cluster-key = " CLUSTER "\n" CURVE,    "valid name"                    },
    };
    struct sherd_credential c;

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(load(cases[i].text, 0600, &c), -EINVAL);
        if (!strstr(error, cases[i].says)) fail_msg("case %zu: %s", i, error);
        assert_non_null(strstr(error, path));
        assert_null(strstr(error, SECRET));
    }
}

static void refuses_unfit_files(void **state)
{
    struct sherd_credential c;

    (void)state;
    assert_int_equal(load(METADATA CURVE, 0644, &c), -EACCES);
    assert_non_null(strstr(error, "chmod 600"));
    assert_int_equal(sherd_credential_load("/nowhere", &c, error, sizeof(error)), -ENOENT);
    assert_int_equal(sherd_credential_load("/", &c, error, sizeof(error)), -EINVAL);
    assert_int_equal(sherd_credential_load("/dev/zero", &c, error, sizeof(error)), -EINVAL);
    assert_non_null(strstr(error, "too large"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_every_spelling),
        cmocka_unit_test(reads_and_wipes_that_of_a_node),
        cmocka_unit_test(says_what_is_wrong),
        cmocka_unit_test(refuses_unfit_files),
    };
    int fd = mkstemp(path), failed;

    if (fd < 0) return 1;
    close(fd);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    unlink(path);
    return failed;
}
