#include "agent/store/run/repeatable.h"

#include "agent/store/sqlite/program.h"
#include "common/proto/record.h"
#include "common/sql_token.h"
#include "common/sqlite/column.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int refuse_function(const char *name, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED,
		       "a schema change cannot call %s: each node would get a different value",
		       name);
}

/* `call`: "name(arguments)". Only the check of a column may call SQLite's date functions, since
 * there they refuse the current time. */
static int check_function(struct run *run, const char *call, bool pure, struct err *e)
{
	static const char *const dates[] = {"date",	 "time",     "datetime", "julianday",
					    "unixepoch", "strftime", "timediff"};
	char name[64];
	int64_t known = 0;

	sqlite3_snprintf(sizeof name, name, "%.*s", (int)strcspn(call, "("), call);
	for (size_t i = 0; i < sizeof dates / sizeof dates[0] && !pure; i++)
		if (strcasecmp(name, dates[i]) == 0)
			return refuse_function(name, e);
	/* unix_timestamp(x) is deterministic, but unix_timestamp() is not. */
	const char *arguments = strchr(call, '(');
	char *sql =
		sqlite3_mprintf("SELECT count(*) FROM pragma_function_list WHERE name=%Q "
				"COLLATE NOCASE AND type='s' AND flags & %d AND narg=%d",
				name, SQLITE_DETERMINISTIC, arguments ? atoi(arguments + 1) : 0);
	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory to check a schema change");
	int code = connection_int(run->c, sql, 0, &known, e);
	sqlite3_free(sql);
	return code ? code : known ? 0 : refuse_function(name, e);
}

static int check_step(void *run, const struct instruction *in, struct err *e)
{
	const char *operation = in->opcode, *detail = in->p4;
	bool pure = strcmp(operation, "PureFunc") == 0;

	if (pure || strcmp(operation, "Function") == 0)
		return check_function(run, detail, pure, e);
	if (strncmp(operation, "Agg", 3) == 0 && strncmp(detail, "row_number(", 11) != 0)
		return err_set(e, ERR_UNSUPPORTED, "a schema change cannot use aggregates");
	if (strcmp(operation, "VOpen") == 0 || strcmp(operation, "VUpdate") == 0)
		return err_set(e, ERR_UNSUPPORTED, "a schema change cannot use virtual tables");
	return 0;
}

/* Whether a table's column of this name holds its rowid. */
static bool is_rowid(const struct record_table *t, struct slice name)
{
	struct rd columns = t->columns;

	if (slice_eq(name, t->rowid_name))
		return true;
	if (!column_rowid_name(name))
		return false;
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (slice_eq_nocase(rd_bytes(&columns), name))
			return false;
	return true;
}

/* `space` is longer than the token. */
static struct slice unquoted(struct token t, char *space)
{
	if (!token_name(t, false, space, t.text.n + 1))
		slice_copy(t.text, space, t.text.n + 1);
	return slice_str(space);
}

/* Without a rowid of its own a row gets the next number, and so depends on the order in which rows
 * are read. `at` is before the table's name. */
static int check_rowid(struct run *run, struct slice sql, size_t at, struct err *e)
{
	struct schema_table *t = NULL;
	struct record_table def;
	struct token word;
	char *space = sqlite3_malloc64(sql.n + 1);

	if (!space)
		return err_set(e, ERR_NOMEM, "no memory to check a schema change");
	struct slice table = unquoted(token_next(sql, &at), space);
	int code = schema_table(&run->ns->schema, space, &t, e);
	bool decided = code || (t && !t->rowid) || slice_is(table, "sqlite_sequence");

	if (!decided && t && !t->refusal && record_table_decode(buf_slice(&t->definition), &def) &&
	    token_take(sql, &at, "("))
		while (!decided && (word = token_next(sql, &at)).text.n &&
		       !token_is_char(word, ')'))
			decided = is_rowid(&def, unquoted(word, space));
	sqlite3_free(space);
	if (decided)
		return code;
	return err_set(e, ERR_UNSUPPORTED,
		       "an INSERT in a schema change must use an unqualified table name and set "
		       "the rowid, so that it is the same on every node");
}

int repeatable_check(struct run *run, const struct statement *st, struct err *e)
{
	const char *text = sqlite3_sql(st->stmt);
	struct slice sql = slice_str(text), word;
	size_t at = 0;
	int code = program_each(run->c, text, check_step, run, e);

	if (code)
		return code;
	if (st->columns_n)
		return err_set(e, ERR_UNSUPPORTED, "a schema change cannot return rows");
	word = token_next(sql, &at).text;
	bool inserts = slice_is(word, "INSERT");
	if (!inserts && !slice_is(word, "UPDATE") && !slice_is(word, "DELETE"))
		return err_set(e, ERR_UNSUPPORTED,
			       "only INSERT, UPDATE and DELETE can modify rows in a schema change");
	word = token_next(sql, &at).text;
	bool skips = slice_is(word, "OR");
	if (inserts && !skips)
		code = check_rowid(run, sql, at, e);
	while (!code && !skips && (word = token_next(sql, &at).text).n)
		skips = slice_is(word, "CONFLICT");
	return code || !skips
		       ? code
		       : err_set(e, ERR_UNSUPPORTED, "a schema change cannot skip or replace rows");
}
