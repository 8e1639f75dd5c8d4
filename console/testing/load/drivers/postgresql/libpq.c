#include "console/testing/load/drivers/postgresql/libpq.h"

#include "common/library.h"

struct libpq libpq;

static const struct library_symbol symbols[] = {
#define X(member, function, type, parameters) {#function, &libpq.member},
	LIBPQ_FUNCTIONS(X)
#undef X
		{0},
};

static struct library library = {
	.text = "PostgreSQL's client library",
	.file = "libpq.so.5",
	.package = LIBPQ_PACKAGE,
	.symbols = symbols,
};

int libpq_load(struct err *e)
{
	return library_load(&library, e);
}
