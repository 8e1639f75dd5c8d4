#include "agent/planner/error.h"

#include "agent/planner/error_forms.h"
#include "common/mysql/marks.h"
#include "common/mysql/number.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/schema/catalog_older.h"
#include "common/mysql/text.h"
#include "common/proto/legacy.h"
#include "common/proto/user_shard.h"
#include "common/sql_token.h"
#include "common/sqlite/message.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DUPLICATE_BYTES_MAX 64 /* of the value in the message, as in MariaDB */

/* --- messages that a user's definitions choose --- */

static bool raises(struct slice sql, struct slice message)
{
	bool found = false;
	struct buf literal;

	buf_init(&literal, 2 * ERR_TEXT_MAX + 2);
	for (size_t at = 0; !found && token_seek(sql, &at, "RAISE ( _ ,");) {
		struct slice text = token_next(sql, &at).text;
		buf_clear(&literal);
		buf_put_quoted(&literal, slice_begins(text, "\"") ? '"' : '\'', message);
		/* A message of the greatest length may have been cut. */
		if (message.n >= ERR_TEXT_MAX - 1 && text.n >= literal.len)
			text.n = --literal.len;
		found = buf_ok(&literal) && slice_eq(text, buf_slice(&literal));
	}
	buf_done(&literal);
	return found;
}

static bool is_raised(const struct catalog *c, struct slice message)
{
	/* A trigger that imitates this one exactly cannot be told from a foreign key. */
	if (slice_eq(message, slice_str(SQLITE_SAYS_FOREIGN_KEY)))
		return false;
	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++)
		if (!t->is_rule && !marks_trigger_note(t->sql).p && /* it is in SQLite's dialect */
		    raises(t->sql, message))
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
		uint32_t column = my_table_column(t, slice_from(check, n));
		found |= column != UINT32_MAX && t->columns[column].flags & MY_AUTO_INCREMENT;
		for (uint32_t k = 0; k < t->checks_n; k++)
			if (my_name_eq(t->checks[k].name, check))
				return false;
	}
	return found;
}

void mysql_error_attribute(struct err *e, const struct catalog *c)
{
	char text[LEGACY_ERROR_BYTES_MAX];

	if (*legacy_error_print(e, text) && is_raised(c, slice_str(text)))
		err_quote(e, ERR_SQL, slice_str(text));
	if (e->detail.reason != REASON_COUNTER_RANGE)
		return;
	snprintf(text, sizeof text, COUNTER_CHECK "%s", e->detail.object);
	if (!limits_counter(c, slice_str(text)) &&
	    !(c->temporary && limits_counter(c->temporary, slice_str(text)))) {
		e->detail.reason = REASON_CHECK;
		err_about(e, slice_str(text));
	}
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
		names = slice_from(names, n);
		if (names.n > 2 && i + 1 < key->parts_n)
			names = slice_from(names, 2);
	}
	return names.n == 0;
}

/* The key that has failed, by its columns or by `table.key`; NULL: it is not known. */
static const struct my_key *failed_key(const struct my_table *t, struct slice names, bool by_index)
{
	if (by_index)
		return my_table_key(t, slice_from(names, t->name.n + 1));
	for (uint32_t i = 0; i < t->keys_n; i++)
		if (t->keys[i].kind <= MY_UNIQUE && has_columns(t, &t->keys[i], names))
			return &t->keys[i];
	return NULL;
}

/* Finds the table and key that SQLite names as "t.a, t.b" or "index 'i'". Returns the key's name,
 * which is a guess if *ret_key is NULL. */
static struct slice find_key(const struct catalog *c, struct slice names,
			     const struct catalog_table **ret_table, const struct my_key **ret_key)
{
	bool by_index = slice_ends(names, "'") && slice_take(&names, "index '");

	names.n -= by_index;
	const struct catalog_index *users = by_index && c ? catalog_index(c, names) : NULL;
	if (users && (*ret_table = catalog_table(c, users->table)))
		return catalog_older_key_name(&(*ret_table)->table, names);
	names = by_index ? marks_key_of_index(names) : names;
	/* Any dot may end the table's name. */
	for (size_t n = 0; c && n < names.n; n++)
		if (names.p[n] == '.' && (*ret_table = catalog_table(c, slice_of(names.p, n))) &&
		    (*ret_key = failed_key(&(*ret_table)->table, names, by_index)))
			return (*ret_key)->name;
	const uint8_t *dot = memchr(names.p, '.', names.n);
	struct slice name = slice_from(names, dot ? (size_t)(dot + 1 - names.p) : 0);
	const uint8_t *comma = memchr(name.p, ',', name.n);
	if (comma) /* a key without a name has that of its first column */
		name.n = (size_t)(comma - name.p);
	/* The new table that ALTER TABLE fills has no key yet but the primary one. */
	return slice_begins(name, "new.") ? slice_str("PRIMARY") : name;
}

static void name_duplicate(struct err *e, const struct catalog *c, bool with_table)
{
	const struct catalog_table *t = NULL;
	const struct my_key *key = NULL;
	struct slice name = find_key(c, slice_str(e->detail.object), &t, &key),
		     value = slice_str(e->detail.value);
	char text[64];
	const struct my_type *type =
		key && key->parts_n == 1 ? &t->table.columns[key->parts[0].column].type : NULL;
	if (type && type->base == MY_DECIMAL && type->length < 40 && value.n < 40) {
		double number = number_of_text(value);
		value = slice_of(text,
				 (size_t)snprintf(text, sizeof text, "%.*f", type->scale, number));
	}
	if (type && my_type_whole(*type) && value.n < 40) {
		slice_copy(value, text, sizeof text);
		long long number = strtoll(text, NULL, 10);
		if (number < -(PLAN_DEPTH / 2))
			value = slice_of(text, (size_t)snprintf(text, sizeof text, "%lld",
								number + PLAN_DEPTH));
	}
	if (type && key->parts[0].length && my_type_text(*type))
		value = text_left(value, key->parts[0].length, false);
	struct slice table = with_table && t ? t->table.name : slice_str("");
	bool long_one = value.n > DUPLICATE_BYTES_MAX;
	snprintf(e->text, sizeof e->text, "Duplicate entry '%.*s%s' for key '%.*s%s%.*s'",
		 (int)(long_one ? DUPLICATE_BYTES_MAX - 3 : value.n),
		 value.n ? (const char *)value.p : "", long_one ? "..." : "",
		 (int)(table.n < 192 ? table.n : 192), (const char *)table.p, table.n ? "." : "",
		 (int)(name.n < 192 ? name.n : 192), (const char *)name.p);
}

/* --- numbers and messages --- */

struct mapping {
	unsigned number;
	const char *state, *message;
};

static struct mapping mapping_of(const struct err *e)
{
	static const struct mapping by_reason[] = {
#define X(name, number, state, message) {number, state, message},
		REASON_TABLE(X)
#undef X
	};
	static const struct mapping by_code[ERR_COUNT_] = {
		[-ERR_CONFLICT] = {1213, "40001", NULL},
		[-ERR_BUSY] = {1205, "HY000", NULL},
		[-ERR_LOCKED] = {1205, "HY000", NULL},
		[-ERR_TIMEOUT] = {3024, "HY000", NULL},
		[-ERR_UNSUPPORTED] = {1235, "42000", NULL},
		[-ERR_INVALID] = {1064, "42000", NULL},
		[-ERR_NOT_FOUND] = {1049, "42000", NULL},
		[-ERR_EXISTS] = {1007, "HY000", NULL},
		[-ERR_NOT_LEADER] = {1290, "HY000", NULL},
		[-ERR_NO_QUORUM] = {1290, "HY000", NULL},
		[-ERR_UNREACHABLE] = {1290, "HY000", NULL},
		[-ERR_STALE] = {1290, "HY000", NULL},
		[-ERR_AUTH] = {1142, "42000", NULL},
		[-ERR_REFUSED] = {1227, "42000", NULL},
		[-ERR_LIMIT] = {1104, "42000", NULL},
		[-ERR_DISK_FULL] = {1021, "HY000", NULL},
		[-ERR_NOMEM] = {1037, "HY001", NULL},
		[-ERR_IO] = {1030, "HY000", NULL},
		[-ERR_CORRUPT] = {1030, "HY000", NULL},
	};
	const struct err_detail *d = &e->detail;

	if (d->number)
		return (struct mapping){d->number, d->state, NULL};
	if (by_reason[d->reason].number)
		return by_reason[d->reason];
	if (e->code < 0 && e->code > -ERR_COUNT_ && by_code[-e->code].number)
		return by_code[-e->code];
	return (struct mapping){1105, "HY000", NULL};
}

/* The errors whose number or message depends on more than the reason. */
static void specialize(struct err *e, const struct plan *d, const char *database, bool compat)
{
	const struct err cause = *e;
	const char *object = cause.detail.object;
	enum reason reason = cause.detail.reason;
	bool drops = d->verb == W_DROP;

	if (reason == REASON_NO_TABLE && drops)
		my_refuse(e, 1051, "42S02", "Unknown table '%.64s.%.200s'", database, object);
	else if (reason == REASON_NO_TABLE)
		my_refuse(e, 1146, "42S02", "Table '%.64s.%.200s' doesn't exist", database, object);
	else if (reason == REASON_NO_NAMESPACE && drops)
		my_refuse(e, 1008, "HY000", "Can't drop database '%s'; database doesn't exist",
			  object);
	else if (reason == REASON_NO_NAMESPACE && user_shard_number(object))
		err_about(e, slice_of(object, strcspn(object, "~")));
	else if (reason == REASON_NO_USER && d->verb == W_GRANT)
		condition_set(e, 1133, "28000");
	else if ((reason == REASON_FOREIGN_KEY || cause.detail.number == 1451) && drops && compat)
		my_refuse(e, 3730, "HY000",
			  "Cannot drop a table that a foreign key constraint refers to");
	else if (reason == REASON_FOREIGN_KEY &&
		 (drops || d->verb == W_DELETE || d->verb == W_TRUNCATE || d->parents))
		my_refuse(e, 1451, "23000",
			  "Cannot delete or update a parent row: a foreign key constraint fails");
	else if (reason == REASON_SYNTAX)
		my_refuse(e, 1064, "42000", "You have an error in your SQL syntax: %.400s",
			  cause.text);
	else if (cause.code == ERR_UNKNOWN_OUTCOME)
		my_refuse(e, 1105, "HY000",
			  "Outcome unknown: it may have been committed. Look at the data before "
			  "running it again. (%.300s)",
			  cause.text);
	e->code = cause.code;
	e->detail.reason = reason;
}

/* Old rows that do not fit a new definition have other errors than new rows. */
static void blame_definition(struct err *e, bool compat)
{
	const struct err_detail d = e->detail;

	if (compat && d.number == 1048)
		my_refuse(e, 1138, "22004", "Invalid use of NULL value");
	else if (!compat && d.number == 1366 && d.reason != REASON_BAD_STRING)
		e->detail.number = 1292;
	else if ((d.number == 1406 || d.number == 1048) && d.object[0])
		my_refuse(e, 1265, "01000", "Data truncated for column '%s' at row %" PRIu64,
			  d.object, d.id ? d.id : 1);
}

void mysql_error_of(struct err *e, const struct plan *d, const char *database,
		    const struct catalog *c, bool compat)
{
	/* A conflict other than a deadlock, corruption or an I/O error is reported as such, so the
	 * details of its cause are dropped. */
	if (e->code == ERR_CONFLICT ? e->detail.reason != REASON_DEADLOCK
				    : e->code == ERR_CORRUPT || e->code == ERR_IO)
		e->detail = (struct err_detail){0};
	if (d->if_missing &&
	    (e->detail.reason == REASON_NO_TABLE || e->detail.reason == REASON_NO_VIEW))
		*e = *d->if_missing;
	specialize(e, d, database, compat);
	struct mapping m = mapping_of(e);
	condition_set(e, m.number, m.state);
	if (m.message)
		snprintf(e->text, sizeof e->text, m.message, e->detail.object);
	if (e->detail.reason == REASON_DUPLICATE)
		name_duplicate(e, c, compat);
	if (d->defines)
		blame_definition(e, compat);
	if (compat)
		error_as_mysql(e);
}

void mysql_error_place(struct slice sql, unsigned modes, struct err *e)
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
