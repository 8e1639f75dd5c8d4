#include "common/libcurl.h"

#include "common/file.h"
#include "common/library.h"

#include <errno.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#define BUNDLE_BYTES_MAX (16u << 20)

struct libcurl curl;

static const struct library_symbol symbols[] = {
	{"curl_easy_init", &curl.easy_init},
	{"curl_easy_setopt", &curl.easy_setopt},
	{"curl_easy_getinfo", &curl.easy_getinfo},
	{"curl_easy_perform", &curl.easy_perform},
	{"curl_easy_cleanup", &curl.easy_cleanup},
	{"curl_global_init", &curl.global_init},
	{"curl_slist_append", &curl.slist_append},
	{"curl_slist_free_all", &curl.slist_free_all},
	{"curl_easy_strerror", &curl.easy_strerror},
	{"curl_easy_duphandle", &curl.easy_duphandle},
	{"curl_version_info", &curl.version_info},
	{"curl_easy_reset", &curl.easy_reset},
	{0},
};

static struct library library = {
	.text = "the HTTP library curl",
	.file = "libcurl.so.4",
	.package = LIBCURL_PACKAGE,
	.symbols = symbols,
	.may_be_linked = true,
};

static void init_once(void)
{
	curl.global_init(3 /* CURL_GLOBAL_ALL */);
}

int libcurl_load(struct err *e)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int rc = library_load(&library, e);

	if (rc == 0)
		pthread_once(&once, init_once);
	return rc;
}

/* A libcurl that is linked statically knows only the path of the distribution that built it. */
static const char *system_ca_file(void)
{
	static const char *const files[] = {
		"/etc/ssl/certs/ca-certificates.crt",		     /* Debian, Ubuntu, Arch */
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL, Fedora */
		"/etc/pki/tls/certs/ca-bundle.crt",
		"/etc/ssl/ca-bundle.pem", /* SUSE */
		"/etc/ssl/cert.pem",
	};

	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		if (access(files[i], R_OK) == 0)
			return files[i];
	return "";
}

int libcurl_trust_init(struct libcurl_trust *t, const char *pem, bool with_system, struct err *e)
{
	struct buf b;
	int rc = 0;

	t->fd = -1;
	snprintf(t->path, sizeof t->path, "%s", system_ca_file());
	if (!pem || !pem[0])
		return 0;
	if (!strstr(pem, "CERTIFICATE-----"))
		return err_set(e, ERR_INVALID, "the CA bundle contains no PEM certificate");
	buf_init(&b, BUNDLE_BYTES_MAX);
	buf_printf(&b, "%s\n", pem);
	if (with_system && t->path[0])
		file_read(t->path, &b);
	/* With GnuTLS, libcurl takes certificates only from files. */
	t->fd = memfd_create("ca", MFD_CLOEXEC);
	if (t->fd < 0 || !buf_ok(&b) || write(t->fd, b.data, b.len) != (ssize_t)b.len) {
		rc = err_sys(e, ERR_IO, buf_ok(&b) ? errno : ENOMEM, "cannot copy the CA bundle");
		libcurl_trust_done(t);
	}
	snprintf(t->path, sizeof t->path, "/proc/self/fd/%d", t->fd);
	buf_done(&b);
	return rc;
}

void libcurl_trust_done(struct libcurl_trust *t)
{
	if (t->fd >= 0)
		close(t->fd);
	t->fd = -1;
}

void libcurl_configure(void *easy, const struct libcurl_trust *t)
{
	/* scripts/dist omits the libraries for the features that these three options disable. */
	curl.easy_setopt(easy, OPT_PROTOCOLS, (long)(PROTOCOL_HTTP | PROTOCOL_HTTPS));
	curl.easy_setopt(easy, OPT_HTTP_VERSION, (long)CURL_HTTP_1_1);
	curl.easy_setopt(easy, OPT_SOCKS5_AUTH, (long)CURL_AUTH_BASIC);

	curl.easy_setopt(easy, OPT_NOSIGNAL, 1L);
	curl.easy_setopt(easy, OPT_QUICK_EXIT, 1L); /* does not wait for a DNS lookup that hangs */
	if (t->path[0]) {
		curl.easy_setopt(easy, OPT_CAINFO, t->path);
		curl.easy_setopt(easy, OPT_CAPATH, (char *)NULL);
	}
}
