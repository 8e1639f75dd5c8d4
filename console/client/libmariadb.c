#include "console/client/libmariadb.h"

#include "common/library.h"

#include <pthread.h>

struct maria maria;

static const struct library_symbol symbols[] = {
#define X(member, function, type, parameters) {#function, &maria.member},
	MARIA_FUNCTIONS(X)
#undef X
		{0},
};

static struct library library = {
	.text = "the client library of MariaDB and MySQL",
	.file = "libmariadb.so.3",
	.package = MARIA_PACKAGE,
	.symbols = symbols,
};

static void init_once(void)
{
	maria.library_init(0, NULL, NULL);
}

int maria_load(struct err *e)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int rc = library_load(&library, e);

	if (rc == 0)
		pthread_once(&once, init_once);
	return rc;
}
