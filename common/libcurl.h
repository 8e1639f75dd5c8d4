/* The part of libcurl's ABI that drover uses, so that building needs no curl/curl.h. The library is
 * loaded when it is first needed (common/library.h). Threads: any. */
#ifndef DROVER_COMMON_LIBCURL_H
#define DROVER_COMMON_LIBCURL_H

#include "common/err.h"

#define LIBCURL_PACKAGE "libcurl4"

enum {
	CURL_LONG = 0,
	CURL_POINTER = 10000,
	CURL_FUNCTION = 20000,
	CURL_INT64 = 30000,

	OPT_WRITEDATA = CURL_POINTER + 1,
	OPT_URL = CURL_POINTER + 2,
	OPT_PROXY = CURL_POINTER + 4,
	OPT_READDATA = CURL_POINTER + 9,
	OPT_ERRORBUFFER = CURL_POINTER + 10,
	OPT_WRITEFUNCTION = CURL_FUNCTION + 11,
	OPT_READFUNCTION = CURL_FUNCTION + 12,
	OPT_POSTFIELDS = CURL_POINTER + 15,
	OPT_LOW_SPEED_LIMIT = CURL_LONG + 19,
	OPT_LOW_SPEED_TIME = CURL_LONG + 20,
	OPT_HTTPHEADER = CURL_POINTER + 23,
	OPT_HEADERDATA = CURL_POINTER + 29,
	OPT_CUSTOMREQUEST = CURL_POINTER + 36,
	OPT_NOPROGRESS = CURL_LONG + 43,
	OPT_POST = CURL_LONG + 47,
	OPT_XFERINFODATA = CURL_POINTER + 57,
	OPT_CAINFO = CURL_POINTER + 65,
	OPT_CONNECTTIMEOUT = CURL_LONG + 78,
	OPT_HEADERFUNCTION = CURL_FUNCTION + 79,
	OPT_HTTPGET = CURL_LONG + 80,
	OPT_HTTP_VERSION = CURL_LONG + 84,
	OPT_CAPATH = CURL_POINTER + 97,
	OPT_NOSIGNAL = CURL_LONG + 99,
	OPT_POSTFIELDSIZE_LARGE = CURL_INT64 + 120,
	OPT_TIMEOUT_MS = CURL_LONG + 155,
	OPT_USERNAME = CURL_POINTER + 173,
	OPT_PASSWORD = CURL_POINTER + 174,
	OPT_PROTOCOLS = CURL_LONG + 181,
	OPT_XFERINFOFUNCTION = CURL_FUNCTION + 219,
	OPT_SOCKS5_AUTH = CURL_LONG + 267,
	OPT_QUICK_EXIT = CURL_LONG + 322,

	PROTOCOL_HTTP = 1,
	PROTOCOL_HTTPS = 2,
	CURL_HTTP_1_1 = 2,
	CURL_AUTH_BASIC = 1,

	INFO_RESPONSE_CODE = 0x200000 + 2,
	INFO_REQUEST_SIZE = 0x200000 + 12,

	/* From this version on, INFO_REQUEST_SIZE includes the body. */
	VERSION_COUNTS_BODY = 0x080800,

	CURL_WRITE_ERROR = 23,
	CURL_PEER_FAILED_VERIFICATION = 60,
	CURL_BAD_CA_FILE = 77,
	CURL_ERROR_SIZE = 256,
};

struct curl_version {
	int age;
	const char *text;
	unsigned number;
};

extern struct libcurl {
	const struct curl_version *(*version_info)(int age);
	void *(*easy_init)(void);
	void *(*easy_duphandle)(void *easy);
	int (*easy_setopt)(void *easy, int option, ...);
	int (*easy_getinfo)(void *easy, int info, ...);
	int (*easy_perform)(void *easy);
	void (*easy_reset)(void *easy);
	void (*easy_cleanup)(void *easy);
	int (*global_init)(long flags);
	void *(*slist_append)(void *list, const char *text);
	void (*slist_free_all)(void *list);
	const char *(*easy_strerror)(int code);
} curl;

/* Fills in `curl` and initialises the library, once. Fails as library_load() does. */
int libcurl_load(struct err *e);

/* The certificate authorities that requests trust. */
struct libcurl_trust {
	int fd;
	char path[64]; /* empty: libcurl's default */
};
/* Trusts the authorities in `pem`, and the system's if `with_system` or `pem` is NULL or empty. */
int libcurl_trust_init(struct libcurl_trust *t, const char *pem, bool with_system, struct err *e);
void libcurl_trust_done(struct libcurl_trust *t);
/* Sets what all of the agent's requests share: only HTTP and HTTPS, no signals, and the trust. */
void libcurl_configure(void *easy, const struct libcurl_trust *t);

#endif
