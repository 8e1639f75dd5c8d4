/* SQL functions that describe SQLite's tables to MySQL clients: functions.h. */
#include "agent/store/functions/functions.h"

#include "common/mysql/marks.h"
#include "common/sqlite/describe.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Whether the column numbers itself. "rowid" is the table's key, whatever its name. */
static bool is_counting(sqlite3_context *c, sqlite3_value **values)
{
	const char *table = (const char *)sqlite3_value_text(values[0]);
	const char *column = (const char *)sqlite3_value_text(values[1]);
	int counts = 0;

	return table && column &&
	       sqlite3_table_column_metadata(sqlite3_context_db_handle(c), "main", table, column,
					     NULL, NULL, NULL, NULL, &counts) == SQLITE_OK &&
	       counts;
}

/* auto_increment(table, column): NULL, so that SQLite chooses the next number, or an error. */
static void next_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	if (!is_counting(c, values))
		sqlite3_result_error(c,
				     "DEFAULT is used for a column that is not AUTO_INCREMENT; "
				     "omit it from the column list",
				     -1);
}

/* auto_increment(table, column, value): the same if value is 0; else the value. */
static void auto_increment(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	bool zero = (sqlite3_value_type(values[2]) == SQLITE_INTEGER &&
		     sqlite3_value_int64(values[2]) == 0) ||
		    (sqlite3_value_type(values[2]) == SQLITE_TEXT &&
		     strcmp((const char *)sqlite3_value_text(values[2]), "0") == 0);
	if (!zero || !is_counting(c, values))
		sqlite3_result_value(c, values[2]);
}

/* The collation's MySQL name, or "" for the table's own, which is binary. */
static void column_collation(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *table = (const char *)sqlite3_value_text(values[0]);
	const char *column = (const char *)sqlite3_value_text(values[1]);
	const char *collation =
		table && column ? describe_collation(sqlite3_context_db_handle(c), table, column)
				: NULL;

	(void)n;
	sqlite3_result_text(c,
			    collation && strcasecmp(collation, "NOCASE") == 0 ? "utf8mb4_general_ci"
									      : "utf8mb4_bin",
			    -1, SQLITE_STATIC);
}

struct type_name {
	const char *sqlite, *mysql;
};

/* Translates a declared type to MySQL's; others are unchanged. */
static void mysql_type(sqlite3_context *c, int n, sqlite3_value **values)
{
	static const struct type_name names[] = {
		{"", "longtext"},
		{"INTEGER", "bigint(20)"},
		{"INT", "int(11)"},
		{"BIGINT", "bigint(20)"},
		{"SMALLINT", "smallint(6)"},
		{"TINYINT", "tinyint(4)"},
		{"MEDIUMINT", "mediumint(9)"},
		{"BOOLEAN", "tinyint(1)"},
		{"BOOL", "tinyint(1)"},
		{"REAL", "double"},
		{"BLOB", "longblob"},
		{"JSON TEXT", "json"},
		{"VARCHAR", "varchar(255)"},
		{"NUMERIC", "double"},
		{"NUM", "double"},
		{"STRING", "longtext"},
		{"ANY", "longtext"},
	};
	const char *type = (const char *)sqlite3_value_text(values[0]);
	char lower[128];
	size_t length = 0;

	(void)n;
	type = type ? type : "";
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcasecmp(type, names[i].sqlite) == 0) {
			sqlite3_result_text(c, names[i].mysql, -1, SQLITE_STATIC);
			return;
		}
	}
	for (; type[length] && length + 1 < sizeof lower; length++)
		lower[length] = (char)tolower((unsigned char)type[length]);
	sqlite3_result_text(c, lower, (int)length, SQLITE_TRANSIENT);
}

/* VARCHAR(length), DECIMAL(precision, scale): returns the requested number, or NULL. */
static void type_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *type = (const char *)sqlite3_value_text(values[0]);
	const char *which = sqlite3_user_data(c);
	bool text = type && (strcasestr(type, "CHAR") || strcasestr(type, "TEXT"));
	const char *open = type ? strchr(type, '(') : NULL;
	char *end = NULL;

	(void)n;
	if (strcmp(which, "length") == 0) {
		if (text)
			sqlite3_result_int64(c, open ? strtol(open + 1, NULL, 10) : 65535);
		return;
	}
	if (text || !type ||
	    !(strcasestr(type, "INT") || strcasestr(type, "DEC") || strcasestr(type, "NUM")))
		return;
	long precision = open ? strtol(open + 1, &end, 10) : 19;
	long scale = end && *end == ',' ? strtol(end + 1, NULL, 10) : 0;
	sqlite3_result_int64(c, strcmp(which, "scale") == 0 ? scale : precision);
}

/* my_is_rule(sql), for the text of a trigger. */
static void is_rule(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *sql = (const char *)sqlite3_value_text(values[0]);

	(void)n;
	if (sql)
		sqlite3_result_int(c, marks_is_rule(slice_str(sql)));
}

const struct function_row schema_functions[] = {
	{"my_is_rule", 1, is_rule, NULL, true},
	{"auto_increment", 2, next_number, NULL, true},
	{"auto_increment", 3, auto_increment, NULL, true},
	{"column_collation", 2, column_collation, NULL, true},
	{"mysql_type", 1, mysql_type, NULL, false},
	{"type_length", 1, type_number, "length", false},
	{"type_precision", 1, type_number, "precision", false},
	{"type_scale", 1, type_number, "scale", false},
	{0},
};
