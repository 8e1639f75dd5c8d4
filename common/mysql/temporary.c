#include "common/mysql/temporary.h"

#include "common/mysql/analyze.h"
#include "common/mysql/marks.h"
#include "common/proto/own_tables.h"
#include "common/sql_token.h"

#include <string.h>

bool temporary_is(struct slice name)
{
	return slice_begins_nocase(name, TEMPORARY_PREFIX);
}

bool temporary_is_lock(struct slice name)
{
	return temporary_is(name) && slice_eq(temporary_shown(name), slice_str(TEMPORARY_LOCK));
}

bool temporary_is_defined(struct slice sql)
{
	/* Prefixes of other such statements, exactly as the planner writes them. For an ordinary
	 * table, its name stands in place of TEMPORARY_PREFIX. */
	static const char *const others[] = {
		"UPDATE sqlite_schema SET sql = 'CREATE TABLE `" TEMPORARY_PREFIX,
		"DELETE FROM sqlite_sequence WHERE name = '" TEMPORARY_PREFIX,
		"UPDATE sqlite_sequence SET name = '" TEMPORARY_PREFIX,
		"INSERT INTO sqlite_sequence(name,seq) SELECT '" TEMPORARY_PREFIX,
		ANALYZE_DELETE,
		ANALYZE_INSERT,
	};
	size_t n = slice_begins(sql, MARK_AS_WRITTEN) ? strlen(MARK_AS_WRITTEN) : 0;

	if (slice_eq(sql, slice_str(ANALYZE_CREATE)) || slice_eq(sql, slice_str(ANALYZE_LOAD)))
		return true;
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		if (slice_begins(sql, others[i]))
			return true;
	/* CREATE UNIQUE INDEX IF NOT EXISTS `… */
	while (n < sql.n && (sql.p[n] == ' ' || (sql.p[n] >= 'A' && sql.p[n] <= 'Z')))
		n++;
	if (n == sql.n || sql.p[n] != '`')
		return false;
	return own_table_is(slice_from(sql, n + 1), OWN_TEMPORARY | OWN_BOOKKEEPING);
}

bool temporary_locks(struct slice sql)
{
	size_t at = 0;

	token_seek(sql, &at, "TABLE");
	token_take(sql, &at, "IF EXISTS");
	struct token t = token_next(sql, &at);
	return t.text.n > 2 && temporary_is_lock(slice_of(t.text.p + 1, t.text.n - 2));
}

struct slice temporary_shown(struct slice name)
{
	return temporary_is(name) && name.n > TEMPORARY_NAME_AT
		       ? slice_from(name, TEMPORARY_NAME_AT)
		       : name;
}

void temporary_show(char *text)
{
	while ((text = strstr(text, TEMPORARY_PREFIX)) && strlen(text) > TEMPORARY_NAME_AT)
		memmove(text, text + TEMPORARY_NAME_AT, strlen(text) - TEMPORARY_NAME_AT + 1);
}
