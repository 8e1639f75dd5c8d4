#include "common/libcurl.h"

#include "common/library.h"

#include <pthread.h>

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
