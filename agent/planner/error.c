#include "agent/planner/error.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/parse/parse.h"
#include "agent/planner/plan.h"
#include "agent/planner/schema/catalog.h"
#include "agent/planner/parse/token.h"
#include "common/mysql/number.h"
#include "common/mysql/prefix.h"
#include "common/mysql/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DUPLICATE_SAYS "UNIQUE constraint failed: "
#define CHECK_SAYS "CHECK constraint failed: "
#define COUNTER_CHECK "auto_increment."
#define FOREIGN_SAYS "FOREIGN KEY constraint failed"
#define DUPLICATE_BYTES_MAX 64 /* of the value that an error tells, as in MariaDB */

/* Maps SQLite's messages that begin with `says` to MySQL's. In `says`, ? stands for one word and *
 * for a name. `text` is MySQL's wording, where %s is what follows `says`; if it is NULL, SQLite's
 * own wording is better. The first match counts. */
struct sqlite_message {
	const char *says;
	unsigned number;
	const char *state, *text;
};

static const struct sqlite_message messages[] = {
	{DUPLICATE_SAYS, 1062, "23000", "Duplicate entry for key '%s'"},
	{"NOT NULL constraint failed: ", 1048, "23000", "Column '%s' cannot be null"},
	{FOREIGN_SAYS, 1452, "23000",
	 "Cannot add or update a child row: a foreign key constraint fails"},
	{CHECK_SAYS COUNTER_CHECK, 167, "22003", "Out of range value for column '%s' at row 1"},
	{CHECK_SAYS, 4025, "23000", "CONSTRAINT `%s` failed"},
	{"no such table: ", 1146, "42S02", NULL},
	{"cannot modify * because it is a view", 1471, "HY000",
	 "The target table is not insertable-into"},
	{"no such trigger: ", 1360, "HY000", "Trigger does not exist"},
	{"no such view: ", 1051, "42S02", "Unknown table '%s'"},
	{"no such column: ", 1054, "42S22", "Unknown column '%s' in 'field list'"},
	{"table * has no column named ", 1054, "42S22", "Unknown column '%s' in 'field list'"},
	{"ambiguous column name: ", 1052, "23000", "Column '%s' is ambiguous"},
	{"no such function: ", 1305, "42000", "FUNCTION %s does not exist"},
	{"wrong number of arguments to function ", 1582, "42000",
	 "Incorrect parameter count in the call to native function '%s'"},
	{"duplicate column name: ", 1060, "42S21", "Duplicate column name '%s'"},
	{"no such index: ", 1091, "42000", "Can't DROP '%s'; check that it exists"},
	{"no such savepoint: ", 1305, "42000", "SAVEPOINT %s does not exist"},
	{"? values for ", 1136, "21S01", "Column count doesn't match value count"},
	{"table * values for ", 1136, "21S01", "Column count doesn't match value count"},
	{"table * values were supplied", 1136, "21S01", "Column count doesn't match value count"},
	{"misuse of aggregate", 1111, "HY000", "Invalid use of group function"},
	{"sub-select returns ", 1241, "21000", NULL},
	{"integer overflow", 1690, "22003", "BIGINT value is out of range"},
	{"DOUBLE value is out of range", 1690, "22003", NULL},
	{"Index out of bounds in regular expression", 3686, "HY000", NULL},
	{"Regex error", 1139, "42000", NULL},
	{"non-deterministic functions prohibited in generated columns", 1901, "HY000",
	 "Non-deterministic functions cannot be used in the GENERATED ALWAYS AS clause"},
	{"Incorrect arguments to ESCAPE", 1210, "HY000", NULL},
	{"? ORDER BY term out of range", 1054, "42S22", NULL},
	{"datatype mismatch", 1366, "HY000", "Incorrect integer value for a key"},
	{"string or blob too big", 1406, "22001", "Data too long for column"},
	{"parser stack overflow", 1104, "42000",
	 "The statement is too complex: its queries, calls and stored functions are nested too "
	 "deeply for SQLite. Put inner queries into a WITH, or split it"},
	{"too many arguments on function ", 1104, "42000",
	 "The statement is too complex: %s has more than 127 arguments"},
	{"Expression tree is too large", 1104, "42000", NULL},
	{"too many terms in compound SELECT", 1104, "42000",
	 "The statement is too complex: it has more than 500 terms in a compound SELECT"},
	{"too many columns ", 1117, "HY000", "Too many columns %s: the limit is 2000"},
	{"near \"", 1064, "42000", NULL},
	{"syntax error", 1064, "42000", NULL},
	{"fts5: syntax error", 1064, "42000", NULL},
	{"incomplete input", 1064, "42000", NULL},
	{"unrecognized token", 1064, "42000", NULL},
	{"aggregate functions are not allowed in the GROUP BY clause", 1111, "HY000",
	 "Invalid use of group function"},
	{"row value misused", 1241, "21000", "Operand should contain 1 column(s)"},
	{"ORDER BY clause should come after ", 1064, "42000", NULL},
	{"LIMIT clause should come after ", 1064, "42000", NULL},
	{"duplicate WITH table name: with ", 4004, "HY000",
	 "Duplicate query name `%s` in WITH clause"},
	{"circular reference: ", 4005, "HY000", "No anchors for recursive WITH element '%s'"},
	{"recursive aggregate queries", 4008, "HY000", NULL},
	{"multiple recursive references", 4008, "HY000", NULL},
	{"no such window: ", 4009, "HY000", "Window specification with name %s is not defined"},
	{"unsupported frame specification", 4014, "HY000",
	 "Unacceptable combination of window frame bound specifications"},
	{"RANGE with offset PRECEDING", 4019, "HY000",
	 "RANGE-type frame requires ORDER BY clause with single sort key"},
	{"misuse of window function", 4015, "HY000",
	 "Window function is allowed only in SELECT list and ORDER BY clause"},
	{"argument of ntile", 4024, "HY000", "Argument of NTILE must be greater than 0"},
	{"DISTINCT is not supported for window", 1235, "42000", NULL},
	{"? may not be used as a window function", 1235, "42000", NULL},
	{"table * has more than one primary key", 1068, "42000", "Multiple primary key defined"},
};

static void set(struct mysql_error *e, unsigned number, const char *state, const char *text)
{
	e->number = number;
	memcpy(e->state, state, sizeof e->state);
	snprintf(e->text, sizeof e->text, "%s", text);
}

/* Returns what follows the pattern (struct sqlite_message) at the start of `text`, or NULL. */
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

/* An error of a user shard has the shard's name before it, which contains no space. */
static struct slice without_shard(struct slice message)
{
	static const char says[] = "cannot update user shard ";
	const uint8_t *end =
		slice_begins(message, says) ? memmem(message.p, message.n, ": ", 2) : NULL;

	return end ? slice_of(end + 2, message.n - (size_t)(end + 2 - message.p)) : message;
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

static bool exists_already(const char *message, struct mysql_error *e)
{
	struct slice name;

	if (table_exists(message, &name)) {
		set(e, 1050, "42S01", "");
		snprintf(e->text, sizeof e->text, "Table '%.*s' already exists", (int)name.n,
			 (const char *)name.p);
	} else if (after(message, "index * already exists")) {
		set(e, 1061, "42000", "");
		snprintf(e->text, sizeof e->text, "Duplicate key name '%.*s'",
			 (int)(strstr(message, " already exists") - message - 6), message + 6);
	} else if (after(message, "trigger * already exists")) {
		set(e, 1359, "HY000", "Trigger already exists");
	} else {
		return false;
	}
	return true;
}

static void of_sqlite(const char *message, struct slice statement, const char *database,
		      struct mysql_error *e)
{
	/* ALTER TABLE reports "error in view v: no such table: t". */
	const char *cause = after(message, "error in *: ");

	if (exists_already(message, e))
		return;
	for (size_t i = 0; i < sizeof messages / sizeof messages[0]; i++) {
		const struct sqlite_message *m = &messages[i];
		const char *rest = after(cause ? cause : message, m->says);
		if (!rest)
			continue;
		if (m->number == 1146 && strncmp(rest, "main.", 5) == 0)
			rest += 5; /* SQLite's name for the database file itself */
		set(e, m->number, m->state, message);
		if (m->number == 1146 && slice_continues_nocase(statement, "DROP")) {
			set(e, 1051, "42S02", "");
			snprintf(e->text, sizeof e->text, "Unknown table '%.64s.%.200s'", database,
				 rest);
		} else if (m->number == 1146) {
			snprintf(e->text, sizeof e->text, "Table '%.64s.%.200s' doesn't exist",
				 database, rest);
		} else if (m->number == 1452 && (slice_continues_nocase(statement, "DELETE") ||
						 slice_continues_nocase(statement, "DROP"))) {
			set(e, 1451, "23000",
			    "Cannot delete or update a parent row: a foreign key constraint fails");
		} else if (m->number == 1048) {
			const char *column = strrchr(rest, '.');
			snprintf(e->text, sizeof e->text, m->text, column ? column + 1 : rest);
		} else if (m->number == 1064) {
			snprintf(e->text, sizeof e->text,
				 "You have an error in your SQL syntax: %.400s", message);
		} else if (m->text) {
			/* `text` is ours and has at most one %s. */
			const char *at = strstr(m->text, "%s");
			if (at)
				snprintf(e->text, sizeof e->text, "%.*s%.300s%s",
					 (int)(at - m->text), m->text, rest, at + 2);
			else
				snprintf(e->text, sizeof e->text, "%s", m->text);
		}
		return;
	}
	set(e, 1105, "HY000", message);
}

/* "#1264/22003 Out of range value for column 'a' at row 1": the planner and our SQL functions have
 * MySQL's errors already. */
static bool of_mysql(const char *message, struct mysql_error *e)
{
	char digits[6], state[6];
	int n = 0;

	if (sscanf(message, "#%5[0-9]/%5[0-9A-Z]%n", digits, state, &n) != 2 ||
	    strlen(state) != 5 || (message[n] && message[n] != ' '))
		return false;
	unsigned long number = strtoul(digits, NULL, 10);
	if (number == 0 || number > UINT16_MAX)
		return false;
	set(e, (unsigned)number, state, message + n + (message[n] == ' '));
	return true;
}

/* To have the leader confirm that something is missing, the planner names a table or view after the
 * error (emit_no_table). Only these errors are taken from a name, which may also be a user's. */
static bool of_missing_name(const char *message, struct mysql_error *e)
{
	static const char *const errors[] = {"#1146/42S02 Table '", "#1051/42S02 Unknown table '",
					     "#4092/42S02 Unknown VIEW: '",
					     "#1305/42000 PROCEDURE ", "#1305/42000 FUNCTION "};
	const char *name = after(message, "no such table: ");

	if (!name && !(name = after(message, "no such view: ")))
		return false;
	name += after(name, "main.") ? strlen("main.") : 0;
	for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++)
		if (after(name, errors[i]))
			return of_mysql(name, e);
	return false;
}

/* CREATE and DROP of a database, which drover calls a namespace. */
static bool of_database(int status, const char *message, struct slice statement,
			struct mysql_error *e)
{
	char name[256];

	if (status == ERR_EXISTS && sscanf(message, "namespace '%255[^']", name) == 1) {
		set(e, 1007, "HY000", "");
		snprintf(e->text, sizeof e->text, "Can't create database '%s'; database exists",
			 name);
		return true;
	}
	if (status == ERR_NOT_FOUND && slice_continues_nocase(statement, "DROP") &&
	    sscanf(message, "no namespace '%255[^']", name) == 1) {
		set(e, 1008, "HY000", "");
		snprintf(e->text, sizeof e->text,
			 "Can't drop database '%s'; database doesn't exist", name);
		return true;
	}
	return false;
}

static bool of_account(int status, const char *message, struct slice statement,
		       struct mysql_error *e)
{
	if (status == ERR_NOT_FOUND && strncmp(message, "there is no such grant", 22) == 0)
		set(e, 1141, "42000", message);
	else if (status == ERR_NOT_FOUND && strncmp(message, "there is no user", 16) == 0)
		set(e, slice_continues_nocase(statement, "GRANT") ? 1133 : 1396,
		    slice_continues_nocase(statement, "GRANT") ? "28000" : "HY000", message);
	else if (status == ERR_EXISTS && strncmp(message, "user '", 6) == 0)
		set(e, 1396, "HY000", message);
	else
		return false;
	return true;
}

struct code_number {
	int code;
	unsigned number;
	const char *state;
};

void mysql_error_of(int status, struct slice message, struct slice statement, const char *database,
		    struct mysql_error *ret_error)
{
	static const struct code_number numbers[] = {
		{ERR_CONFLICT, 1213, "40001"},	  {ERR_BUSY, 1205, "HY000"},
		{ERR_LOCKED, 1205, "HY000"},	  {ERR_TIMEOUT, 3024, "HY000"},
		{ERR_UNSUPPORTED, 1235, "42000"}, {ERR_INVALID, 1064, "42000"},
		{ERR_NOT_FOUND, 1049, "42000"},	  {ERR_EXISTS, 1007, "HY000"},
		{ERR_NOT_LEADER, 1290, "HY000"},  {ERR_NO_QUORUM, 1290, "HY000"},
		{ERR_UNREACHABLE, 1290, "HY000"}, {ERR_STALE, 1290, "HY000"},
		{ERR_AUTH, 1142, "42000"},	  {ERR_REFUSED, 1227, "42000"},
		{ERR_LIMIT, 1104, "42000"},	  {ERR_DISK_FULL, 1021, "HY000"},
		{ERR_NOMEM, 1037, "HY001"},	  {ERR_IO, 1030, "HY000"},
		{ERR_CORRUPT, 1030, "HY000"},	  {ERR_UNKNOWN_OUTCOME, 1105, "HY000"},
	};
	char text[ERR_TEXT_MAX];

	if (status == ERR_SQL || status == ERR_REFUSED)
		message = without_shard(message);
	snprintf(text, sizeof text, "%.*s",
		 (int)(message.n < sizeof text ? message.n : sizeof text),
		 message.n ? (const char *)message.p : "");
	if (of_mysql(text, ret_error) || of_database(status, text, statement, ret_error) ||
	    of_account(status, text, statement, ret_error))
		return;
	if (status == ERR_SQL) {
		if (!of_missing_name(text, ret_error))
			of_sqlite(text, statement, database, ret_error);
		return;
	}
	/* An unknown outcome does not matter for a query. */
	if (status == ERR_UNKNOWN_OUTCOME && slice_continues_nocase(statement, "SELECT"))
		status = ERR_TIMEOUT;
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
		if (numbers[i].code != status)
			continue;
		set(ret_error, numbers[i].number, numbers[i].state, text);
		if (status == ERR_UNKNOWN_OUTCOME)
			snprintf(ret_error->text, sizeof ret_error->text,
				 "Outcome unknown: it may have been committed. Look at the data "
				 "before running it again. (%.300s)",
				 text);
		/* Frameworks look for these words before they retry a transaction. */
		if (status == ERR_CONFLICT &&
		    (after(text, "deadlock") ||
		     after(text, "the transaction was rolled back, start it again: deadlock")))
			snprintf(ret_error->text, sizeof ret_error->text,
				 "Deadlock found when trying to get lock; try restarting "
				 "transaction");
		return;
	}
	set(ret_error, 1105, "HY000", text);
}

/* --- messages that a user's definitions choose --- */

/* Does the text before `at` end with "ABORT," or "FAIL,"? */
static bool follows_raise(struct slice sql, const uint8_t *at)
{
	size_t n = (size_t)(at - sql.p);

	while (n > 0 && (sql.p[n - 1] <= ' ' || sql.p[n - 1] == ','))
		n--;
	return (n > 5 && my_name_eq(slice_of(sql.p + n - 5, 5), slice_str("ABORT"))) ||
	       (n > 4 && my_name_eq(slice_of(sql.p + n - 4, 4), slice_str("FAIL")));
}

static bool raises(struct slice sql, struct slice message, char quote)
{
	const uint8_t *at = sql.p, *end = sql.p + sql.n;
	struct buf literal;

	buf_init(&literal, 2 * ERR_TEXT_MAX + 2);
	buf_put_quoted(&literal, quote, message);
	/* A message of the greatest length may have been cut. */
	size_t n = literal.len - (message.n >= ERR_TEXT_MAX - 1);
	while (buf_ok(&literal) && (at = memmem(at, (size_t)(end - at), literal.data, n)) &&
	       !follows_raise(sql, at))
		at++;
	bool found = buf_ok(&literal) && at;
	buf_done(&literal);
	return found;
}

/* Was the trigger written in SQLite's dialect, and not by the planner? */
static bool is_in_sqlite_dialect(const struct catalog *c, const struct catalog_trigger *trigger)
{
	const struct catalog_table *t = catalog_table(c, trigger->table);

	return !trigger_has_note(trigger) && !(t && define_is_touch(&t->table, trigger->name));
}

static bool is_raised(const struct catalog *c, struct slice message)
{
	/* A trigger that imitates this one exactly cannot be told from a foreign key. */
	if (slice_eq(message, slice_str(FOREIGN_SAYS)))
		return false;
	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++)
		if (is_in_sqlite_dialect(c, t) &&
		    (raises(t->sql, message, '\'') || raises(t->sql, message, '"')))
			return true;
	return false;
}

/* Is it the check that keeps an AUTO_INCREMENT column within its type, and not a user's? */
static bool limits_counter(const struct catalog *c, struct slice check)
{
	size_t n = strlen(COUNTER_CHECK);
	bool found = false;

	for (uint32_t i = 0; i < c->tables_n; i++) {
		const struct my_table *t = &c->tables[i].table;
		uint32_t column = my_table_column(t, slice_of(check.p + n, check.n - n));
		found |= column != UINT32_MAX && t->columns[column].flags & MY_AUTO_INCREMENT;
		for (uint32_t k = 0; k < t->checks_n; k++)
			if (my_name_eq(t->checks[k].name, check))
				return false;
	}
	return found;
}

struct slice mysql_error_attribute(const struct catalog *c, struct slice message, char *room)
{
	size_t n = strlen(CHECK_SAYS);

	if (c && message.n && is_raised(c, message))
		snprintf(room, ERR_TEXT_MAX, "#1105/HY000 %.*s", (int)message.n,
			 (const char *)message.p);
	else if (c && slice_begins(message, CHECK_SAYS COUNTER_CHECK) &&
		 !limits_counter(c, slice_of(message.p + n, message.n - n)) &&
		 !(c->temporary &&
		   limits_counter(c->temporary, slice_of(message.p + n, message.n - n))))
		snprintf(room, ERR_TEXT_MAX, "#4025/23000 CONSTRAINT `%.*s` failed",
			 (int)(message.n - n), (const char *)message.p + n);
	else
		return message;
	return slice_str(room);
}

/* --- duplicates --- */

/* Are these the key's columns? "t.a, t.b" */
static bool has_columns(const struct my_table *t, const struct my_key *key, struct slice names)
{
	for (uint32_t i = 0; i < key->parts_n; i++) {
		struct slice name = key->parts[i].column < t->columns_n
					    ? t->columns[key->parts[i].column].name
					    : slice_str("");
		size_t n = t->name.n + 1 + name.n;
		if (names.n < n || !my_name_eq(slice_of(names.p + n - name.n, name.n), name))
			return false;
		names = slice_of(names.p + n, names.n - n);
		if (names.n > 2 && i + 1 < key->parts_n)
			names = slice_of(names.p + 2, names.n - 2);
	}
	return names.n == 0;
}

/* The key that has failed; NULL: it is not known. */
static const struct my_key *failed_key(const struct my_table *t, struct slice names)
{
	for (uint32_t i = 0; i < t->keys_n; i++)
		if (t->keys[i].kind <= MY_UNIQUE && has_columns(t, &t->keys[i], names))
			return &t->keys[i];
	return NULL;
}

bool mysql_error_is_duplicate(struct slice message)
{
	return slice_begins(without_shard(message), DUPLICATE_SAYS);
}

void mysql_error_duplicate(struct mysql_error *e, struct slice message, const struct catalog *c)
{
	static const char says[] = DUPLICATE_SAYS, divides[] = " = ";
	const uint8_t *end, *dot;

	if (!mysql_error_is_duplicate(message))
		return;
	const uint8_t *at = without_shard(message).p + sizeof says - 1;
	size_t n = (size_t)(message.p + message.n - at);
	end = memmem(at, n, divides, sizeof divides - 1);
	struct slice names = slice_of(at, end ? (size_t)(end - at) : n), value = {0};
	if (end)
		value = slice_of(end + 3, n - names.n - 3);
	if (!(dot = memchr(names.p, '.', names.n)))
		return;
	const struct catalog_table *t =
		c ? catalog_table(c, slice_of(names.p, (size_t)(dot - names.p))) : NULL;
	const struct my_key *key = t ? failed_key(&t->table, names) : NULL;
	struct slice name = slice_of(dot + 1, names.n - (size_t)(dot + 1 - names.p));
	const uint8_t *comma = memchr(name.p, ',', name.n);
	if (key)
		name = key->name;
	else if (comma) /* a key without a name has that of its first column */
		name.n = (size_t)(comma - name.p);
	const uint8_t *suffix = memmem(name.p, name.n, PREFIX_SUFFIX "'", sizeof PREFIX_SUFFIX);
	if (suffix) /* index 't.k.prefix' */
		name.n = (size_t)(suffix - name.p);
	/* Only the primary key is a part of the table that ALTER TABLE makes. */
	if (name.n > 4 && memcmp(name.p, "new.", 4) == 0)
		name = slice_str("PRIMARY");
	char text[64];
	const struct my_type *type =
		key && key->parts_n == 1 ? &t->table.columns[key->parts[0].column].type : NULL;
	if (type && type->base == MY_DECIMAL && type->length < 40 && value.n < 40) {
		double number = number_of_text(value);
		value = slice_of(text,
				 (size_t)snprintf(text, sizeof text, "%.*f", type->scale, number));
	}
	if (type && my_type_whole(*type) && value.n < 40) {
		snprintf(text, sizeof text, "%.*s", (int)value.n, (const char *)value.p);
		long long number = strtoll(text, NULL, 10);
		if (number < -(PLAN_DEPTH / 2))
			value = slice_of(text, (size_t)snprintf(text, sizeof text, "%lld",
								number + PLAN_DEPTH));
	}
	if (type && key->parts[0].length && my_type_text(*type))
		value = text_left(value, key->parts[0].length, false);
	bool long_one = value.n > DUPLICATE_BYTES_MAX;
	snprintf(e->text, sizeof e->text, "Duplicate entry '%.*s%s' for key '%.*s'",
		 (int)(long_one ? DUPLICATE_BYTES_MAX - 3 : value.n),
		 value.n ? (const char *)value.p : "", long_one ? "..." : "",
		 (int)(name.n < 192 ? name.n : 192), (const char *)name.p);
}

void mysql_error_define(struct mysql_error *e)
{
	char column[256] = "";
	unsigned row = 1;

	for (const char *at = e->text; (at = after(at, "* at row "));)
		row = (unsigned)strtoul(at, NULL, 10);
	if (e->number == 1366 && !after(e->text, "Incorrect string value")) {
		e->number = 1292;
	} else if ((e->number == 1406 || e->number == 1048) &&
		   sscanf(e->text, "%*[^']'%255[^']", column) == 1) {
		set(e, 1265, "01000", "");
		snprintf(e->text, sizeof e->text, "Data truncated for column '%s' at row %u",
			 column, row);
	}
}

void mysql_error_place(struct slice sql, unsigned modes, struct mysql_error *e)
{
	struct parse_options o = {.modes = modes, .version = LEXER_VERSION};
	struct ast_memory memory = {0};
	struct ast *statement;
	struct err wrong;
	size_t at = 0;

	if (sql.n > ERROR_PLACE_BYTES_MAX)
		return;
	if (parse_statement(sql, &o, &at, &memory, &statement, &wrong) == ERR_INVALID)
		snprintf(e->text, sizeof e->text, "%s", wrong.text);
	ast_release(&memory);
}
