#include "console/data/backup/renamed.h"

#include "common/mysql/schema/definition.h"
#include "common/mysql/schema/event.h"
#include "console/data/backup/db.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Is the name followed by a dot anywhere? Strings count, because they may be executed. */
static bool qualifies(struct slice sql, const char *name)
{
	for (size_t i = 0; i < sql.n; i++) {
		if ((i && (isalnum(sql.p[i - 1]) || sql.p[i - 1] == '_')) ||
		    !slice_begins_nocase(slice_of(sql.p + i, sql.n - i), name))
			continue;
		size_t end = i + strlen(name);
		while (end < sql.n && strchr("`\" \t\r\n", sql.p[end]))
			end++;
		if (end < sql.n && sql.p[end] == '.')
			return true;
	}
	return false;
}

/* Empty for an ordinary view. */
static struct slice text_of(struct slice view, struct slice sql, struct ast_memory *memory)
{
	struct definition routine;
	struct event event;

	if (event_read(view, sql, memory, &event))
		return event.body;
	return definition_read(view, sql, memory, &routine) ? routine.sql : slice_str("");
}

int renamed_warn(sqlite3 *db, const char *source, const char *copy, struct err *e)
{
	sqlite3_stmt *stmt = NULL;

	if (!source[0] || strcasecmp(source, copy) == 0)
		return 0;
	int rc =
		db_prepare(db, "SELECT name, sql FROM sqlite_schema WHERE type = 'view'", &stmt, e);
	while (rc >= 0 && (rc = db_step(stmt, e)) == 1) {
		struct ast_memory memory = {0};
		struct slice view = db_column(stmt, 0).s;
		if (qualifies(text_of(view, db_column(stmt, 1).s, &memory), source))
			fprintf(stderr,
				"drover restore: warning: %.*s names the database %s, so its copy "
				"in "
				"%s would use the original; change it before it runs\n",
				(int)view.n, (const char *)view.p, source, copy);
		ast_release(&memory);
	}
	sqlite3_finalize(stmt);
	return rc;
}
