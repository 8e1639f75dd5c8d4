/* Any text as MySQL's SQL, without tables: it is translated or refused. */
#include "agent/planner/translate/fallback.h"
#include "tests/fuzz/target.h"

static const char *databases(void *ctx, size_t i)
{
	(void)ctx;
	return i == 0 ? "main" : NULL;
}

static const struct catalog *catalog(void *ctx, const char *database)
{
	static const struct catalog none;

	(void)ctx;
	(void)database;
	return &none;
}

static int next(struct plan *d, struct lexer *l, const struct plan_context *c)
{
	size_t end = 0;
	struct err e;
	int rc = plan_next(d, slice_of(l->p, (size_t)(l->end - l->p)), &end, c, &e);

	l->p += end;
	return rc == PLAN_NOT || rc < 0 ? fallback_next(d, l, c, rc, &e) : rc;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct variables variables;
	struct plan_session context = {.database = "main",
				       .cipher = "",
				       .user = "me@localhost",
				       .variables = &variables,
				       .functions = size % 2,
				       .databases = databases};
	struct plan_context planning = {.session = &context, .catalog = catalog};
	struct lexer l = lexer_of((struct slice){data, size}, false);
	struct plan d;

	variables_init(&variables);
	plan_init(&d);
	while (next(&d, &l, &planning) == 1)
		;
	plan_done(&d);
	variables_done(&variables);
	return 0;
}
