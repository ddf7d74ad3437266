#include "server/files.h"

#include <errno.h>
#include <openssl/pem.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/log.h"
#include "server/origin/backend/credentials.h"

static bool refuse(const char *setting, const char *path, const char *reason)
{
    log_error("%s: %s: %s", setting, path, reason);
    return false;
}

static bool check_folder(const char *setting, const char *path, int rights)
{
    struct stat status;

    if (stat(path, &status) != 0 || (S_ISDIR(status.st_mode) && access(path, rights) != 0))
        return refuse(setting, path, strerror(errno));
    return S_ISDIR(status.st_mode) || refuse(setting, path, strerror(ENOTDIR));
}

static bool is_missing(const char *path) { return access(path, F_OK) != 0 && errno == ENOENT; }

/* A first start makes the folder. */
static bool check_data_folder(const char *setting, const char *path)
{
    return is_missing(path) || check_folder(setting, path, R_OK | W_OK | X_OK);
}

static BIO *open_pem(const char *setting, const char *path)
{
    BIO *file = BIO_new_file(path, "re");

    if (!file) refuse(setting, path, strerror(errno));
    return file;
}

/* Returns the first certificate of the file, or logs why there is none. */
static X509 *read_certificate(const char *setting, const char *path)
{
    BIO *file = open_pem(setting, path);
    X509 *certificate = file ? PEM_read_bio_X509_AUX(file, nullptr, nullptr, nullptr) : nullptr;

    if (file && !certificate) refuse(setting, path, "it holds no certificate in PEM");
    BIO_free(file);
    return certificate;
}

static bool check_authority(const char *setting, const char *path)
{
    if (!path || *path == '\0') return true;

    X509 *certificate = read_certificate(setting, path);
    bool is_good = certificate != nullptr;

    X509_free(certificate);
    return is_good;
}

static bool check_etcd_key(const struct sherd_conf_etcd *etcd)
{
    static const char setting[] = "etcd_key_path";

    if (etcd->cert_path[0] == '\0') return true;

    X509 *certificate = read_certificate("etcd_cert_path", etcd->cert_path);
    BIO *file = open_pem(setting, etcd->key_path);
    /* The empty passphrase keeps OpenSSL from asking at the terminal. */
    EVP_PKEY *key = file ? PEM_read_bio_PrivateKey(file, nullptr, nullptr, (char[]){""}) : nullptr;
    bool is_good = certificate && key;

    if (file && !key) refuse(setting, etcd->key_path, "it holds no unencrypted key in PEM");
    if (is_good && !X509_check_private_key(certificate, key))
        is_good = refuse(setting, etcd->key_path, "it is not the key of etcd_cert_path");
    EVP_PKEY_free(key);
    BIO_free(file);
    X509_free(certificate);
    return is_good;
}

static bool check_origin_entry(const char *path, const char *origin)
{
    struct sherd_origin_credentials credentials = {};
    struct sherd_origin_url url;
    char reason[SHERD_BACKEND_REASON_SIZE];

    if (sherd_origin_url_parse(origin, &url)) return false; /* the file has just been changed */

    bool is_good = sherd_origin_credentials_load(path, &url, &credentials, reason);
    if (!is_good) log_error("%s (in %s)", reason, path);
    is_good = is_good && check_authority("origin_credentials", credentials.ca_path);
    sherd_origin_credentials_fini(&credentials);
    return is_good;
}

/* Loading checks the form of the whole file, but the fields only of the entry that is asked for. */
static bool check_origin_credentials(const char *path)
{
    if (*path == '\0') return true;
    if (!check_origin_entry(path, "memcached://localhost")) return false;

    json_t *all = json_load_file(path, 0, nullptr);
    bool is_good = true;

    for (void *at = json_object_iter(all); at; at = json_object_iter_next(all, at))
        is_good &= check_origin_entry(path, json_object_iter_key(at));
    json_decref(all);
    return is_good;
}

bool sherd_files_check(const struct sherd_conf *conf)
{
    char folder[SHERD_CONF_PATH_BYTES_MAX];
    bool is_good = check_data_folder("keeper_dir", conf->keeper_dir);

    if (conf->has_state_dir) is_good &= check_data_folder("state_dir", conf->state_dir);
    for (const char *list = conf->origin.dirs; sherd_conf_take_folder(&list, folder);)
        is_good &= check_folder("origin_dirs", folder, R_OK | X_OK);
    is_good &= check_origin_credentials(conf->origin.credentials);
    is_good &= check_authority("etcd_ca_path", conf->etcd.ca_path);
    is_good &= check_etcd_key(&conf->etcd);
    if (conf->credential[0] == '\0' &&
        (conf->gateway.tls_cert_path[0] != '\0' || conf->gateway.tls_key_path[0] != '\0'))
        log_warn("this server's connections are not encrypted: tls_cert_path and tls_key_path are "
                 "for gateways only. To encrypt them, make keys with 'sherd cluster init' and set "
                 "`credential` (docs/security.md)");
    return is_good;
}

void sherd_files_warn_of_missing(const struct sherd_conf *conf)
{
    static const char first_start[] = "only a new node or cluster starts without it";
    static const char of_gateways[] = "a gateway needs it, but this server does not";
    const struct {
        const char *setting, *path, *meaning;
    } files[] = {
        {"state_dir",     conf->has_state_dir ? conf->state_dir : "", first_start},
        {"keeper_dir",    conf->keeper_dir,                           first_start},
        {"tls_cert_path", conf->gateway.tls_cert_path,                of_gateways},
        {"tls_key_path",  conf->gateway.tls_key_path,                 of_gateways},
        {"jwks_path",     conf->gateway.jwks_path,                    of_gateways},
    };

    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
        if (files[i].path[0] != '\0' && is_missing(files[i].path))
            log_warn("%s: %s does not exist: %s", files[i].setting, files[i].path,
                     files[i].meaning);
}
