#include "common/sqlite/message.h"

#include <string.h>

/* ? stands for one word and * for a name. What follows the pattern is the error's object. The first
 * match counts. */
static const struct {
	const char *pattern;
	enum reason reason;
} messages[] = {
	{"UNIQUE constraint failed: ", REASON_DUPLICATE},
	{"NOT NULL constraint failed: ", REASON_NOT_NULL},
	{SQLITE_SAYS_FOREIGN_KEY, REASON_FOREIGN_KEY},
	{SQLITE_SAYS_CHECK COUNTER_CHECK, REASON_COUNTER_RANGE},
	{SQLITE_SAYS_CHECK, REASON_CHECK},
	{"datatype mismatch", REASON_KEY_TYPE},
	{"no such table: main.", REASON_NO_TABLE},
	{"no such table: ", REASON_NO_TABLE},
	{"no such view: ", REASON_NO_VIEW},
	{"no such column: ", REASON_NO_COLUMN},
	{"table * has no column named ", REASON_NO_COLUMN},
	{"no such index: ", REASON_NO_INDEX},
	{"no such trigger: ", REASON_NO_TRIGGER},
	{"no such function: ", REASON_NO_FUNCTION},
	{"unknown function: ", REASON_NO_FUNCTION},
	{"no such window: ", REASON_NO_WINDOW},
	{"no such savepoint: ", REASON_NO_SAVEPOINT},
	{"duplicate column name: ", REASON_COLUMN_EXISTS},
	{"ambiguous column name: ", REASON_AMBIGUOUS_COLUMN},
	{"near \"", REASON_SYNTAX},
	{"syntax error", REASON_SYNTAX},
	{"fts5: syntax error", REASON_SYNTAX},
	{"incomplete input", REASON_SYNTAX},
	{"unrecognized token", REASON_SYNTAX},
	{"ORDER BY clause should come after ", REASON_SYNTAX},
	{"LIMIT clause should come after ", REASON_SYNTAX},
	{"cannot modify * because it is a view", REASON_VIEW_READ_ONLY},
	{"wrong number of arguments to function ", REASON_ARGUMENT_COUNT},
	{"? values for ", REASON_VALUE_COUNT},
	{"table * values for ", REASON_VALUE_COUNT},
	{"table * values were supplied", REASON_VALUE_COUNT},
	{"sub-select returns ", REASON_SUBQUERY_WIDTH},
	{"row value misused", REASON_ROW_VALUE},
	{"misuse of aggregate", REASON_AGGREGATE_MISUSE},
	{"aggregate functions are not allowed in the GROUP BY clause", REASON_AGGREGATE_MISUSE},
	{"? ORDER BY term out of range", REASON_ORDER_POSITION},
	{"non-deterministic functions prohibited in generated columns", REASON_NONDETERMINISTIC},
	{"table * has more than one primary key", REASON_PRIMARY_KEYS},
	{"foreign key mismatch", REASON_FOREIGN_KEY_MISMATCH},
	{"duplicate WITH table name: with ", REASON_CTE_EXISTS},
	{"circular reference: ", REASON_CTE_CYCLE},
	{"recursive aggregate queries", REASON_CTE_RECURSION},
	{"multiple recursive references", REASON_CTE_RECURSION},
	{"unsupported frame specification", REASON_WINDOW_FRAME},
	{"RANGE with offset PRECEDING", REASON_WINDOW_RANGE},
	{"misuse of window function", REASON_WINDOW_MISUSE},
	{"DISTINCT is not supported for window", REASON_WINDOW_UNSUPPORTED},
	{"? may not be used as a window function", REASON_WINDOW_UNSUPPORTED},
	{"parser stack overflow", REASON_TOO_DEEP},
	{"Expression tree is too large", REASON_TOO_LARGE_EXPRESSION},
	{"too many arguments on function ", REASON_TOO_MANY_ARGUMENTS},
	{"too many terms in compound SELECT", REASON_TOO_MANY_TERMS},
	{"too many columns ", REASON_TOO_MANY_COLUMNS},
	{"integer overflow", REASON_INTEGER_RANGE},
	{"string or blob too big", REASON_TOO_LONG},
	{"argument of ntile", REASON_NTILE},
};

/* Returns what follows the pattern at the start of `text`, or NULL. */
static const char *after(const char *text, const char *pattern)
{
	for (; *pattern; pattern++) {
		if (*pattern == '*')
			return (text = strstr(text, pattern + 1)) ? text + strlen(pattern + 1)
								  : NULL;
		if (*pattern == '?')
			text += strcspn(text, " ");
		else if (*text++ != *pattern)
			return NULL;
	}
	return text;
}

/* "table `x` already exists". The name is one token, quoted as it was in the statement. */
static bool table_exists(const char *message, struct slice *ret_name)
{
	const char *name = after(message, "table ");

	if (!name && !(name = after(message, "view ")))
		return false;
	bool quoted = *name && strchr("`\"'[", *name);
	char rest[] = "? already exists";
	rest[0] = *name == '[' ? ']' : *name;
	const char *end = quoted ? strstr(name + 1, rest) : strchrnul(name, ' ');
	if (!end || strcmp(end + quoted, rest + 1) != 0)
		return false;
	*ret_name = slice_of(name + quoted, (size_t)(end - name) - quoted);
	return true;
}

static enum reason classify(const char *message, struct slice *ret_object)
{
	/* ALTER TABLE reports "error in view v: no such table: t". */
	const char *cause = after(message, "error in *: "), *rest;

	if (table_exists(message, ret_object))
		return REASON_TABLE_EXISTS;
	if (after(message, "trigger * already exists"))
		return REASON_TRIGGER_EXISTS;
	if (after(message, "index * already exists")) {
		rest = after(message, "index ");
		*ret_object = slice_of(rest, (size_t)(strstr(rest, " already exists") - rest));
		return REASON_INDEX_EXISTS;
	}
	for (size_t i = 0; i < sizeof messages / sizeof messages[0]; i++) {
		if (!(rest = after(cause ? cause : message, messages[i].pattern)))
			continue;
		if (messages[i].reason == REASON_NOT_NULL && strchr(rest, '.'))
			rest = strrchr(rest, '.') + 1;
		*ret_object = slice_str(rest);
		return messages[i].reason;
	}
	return REASON_NONE;
}

const char *sqlite_message_shown(const char *message)
{
	return after(message, "JSON path error near '" SQLITE_MYSQL_VIEW) ||
			       after(message, "bad JSON path: '" SQLITE_MYSQL_VIEW)
		       ? "this view uses functions of MySQL: read it over MySQL's protocol"
		       : message;
}

void sqlite_message_read(const char *message, struct err_detail *detail)
{
	struct slice object = {0};

	detail->reason = classify(message, &object);
	slice_copy(object, detail->object, sizeof detail->object);
	/* SQLite doubles the apostrophes in an index's name. */
	if (detail->reason == REASON_DUPLICATE && slice_begins(object, "index '"))
		for (char *at = detail->object + strlen("index '"); (at = strstr(at, "''")); at++)
			memmove(at, at + 1, strlen(at));
}

enum reason sqlite_message_reason(const char *message)
{
	return classify(message, &(struct slice){0});
}

struct slice sqlite_message_damage(const char *row)
{
	if (after(row, "*** in database ") && strchr(row, '\n'))
		row = strchr(row, '\n') + 1;
	else if (!after(row, "row ") && !after(row, "rowid not at end-of-record") &&
		 !after(row, "wrong # of entries in index ") &&
		 !after(row, "non-unique entry in index "))
		return (struct slice){0};
	return slice_of(row, strcspn(row, "\n"));
}
