/* Other spellings of a text in a table's column, which its collation takes for equal and SQLite's
 * NOCASE does not: functions.h, agent/planner/query/spelling.h. The searches are statements of
 * their own on the same connection, which keeps the last ones. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/collation.h"
#include "common/mysql/json_tree.h"
#include "common/mysql/letters.h"
#include "common/mysql/spelling.h"

#include <stdlib.h>
#include <string.h>

#define SEARCHES_MAX 64
#define SQL_BYTES_MAX 65536
#define NUMBER 20 /* the parameter for spelling_number, after those of a key's 16 columns */
#define KEY_BYTES_MAX 1024 /* names of the table and of a key's columns */

enum { TABLE, COLUMN, ORDER, TEXT, FIRST }; /* arguments that all functions begin with */

/* Which texts are searched. */
enum how { OTHERS = 'a', PLAIN = 'c' };

struct spelling_search {
	char *key;
	size_t key_n;
	sqlite3_stmt *stmt;
};

struct searches {
	struct spelling_search all[SEARCHES_MAX];
	unsigned next; /* to be replaced */
};

static void searches_free(void *p)
{
	struct searches *s = p;

	for (size_t i = 0; i < SEARCHES_MAX; i++) {
		free(s->all[i].key);
		sqlite3_finalize(s->all[i].stmt);
	}
	free(s);
}

static const char *collation(int order)
{
	const char *name = order >= 0 ? letters_collation((unsigned)order) : NULL;

	return name ? name : "BINARY";
}

/* The common arguments are followed by the row's own number and the key's other columns: name,
 * order, value. */
static sqlite3_stmt *prepare(sqlite3_context *c, int n, sqlite3_value **values, enum how how)
{
	sqlite3 *db = sqlite3_context_db_handle(c);
	int order = sqlite3_value_int(values[ORDER]);
	char *name = sqlite3_mprintf("\"%w\"", sqlite3_value_text(values[COLUMN]));
	char *table = sqlite3_mprintf("\"%w\"", sqlite3_value_text(values[TABLE]));
	sqlite3_stmt *stmt = NULL;
	struct buf sql;

	buf_init(&sql, SQL_BYTES_MAX);
	buf_printf(&sql, "SELECT %s FROM %s WHERE ", name ? name : "", table ? table : "");
	if (how == PLAIN) {
		buf_printf(&sql, "%s=?1", name);
	} else {
		spelling_put_is_other(name, &sql);
		buf_printf(&sql, " AND ");
		spelling_put_number((enum letters_order)order, name, &sql);
		buf_printf(&sql, "=?%d AND %s=?1 COLLATE %s", NUMBER, name, collation(order));
	}
	if (n > FIRST)
		buf_printf(&sql, " AND _rowid_ IS NOT ?2");
	for (int i = FIRST + 1; i + 2 < n; i += 3) {
		char *part = sqlite3_mprintf("\"%w\"", sqlite3_value_text(values[i]));
		buf_printf(&sql, " AND %s=?%d COLLATE %s", part ? part : "",
			   3 + (i - FIRST - 1) / 3, collation(sqlite3_value_int(values[i + 1])));
		sqlite3_free(part);
	}
	if (buf_ok(&sql) && name && table)
		sqlite3_prepare_v3(db, (const char *)sql.data, (int)sql.len,
				   SQLITE_PREPARE_PERSISTENT, &stmt, NULL);
	buf_done(&sql);
	sqlite3_free(name);
	sqlite3_free(table);
	return stmt;
}

static bool put_key(char *key, size_t *n, sqlite3_value *v)
{
	const void *p = sqlite3_value_text(v);
	size_t bytes = (size_t)sqlite3_value_bytes(v) + 1;

	if (!p || *n + bytes > KEY_BYTES_MAX)
		return false;
	memcpy(key + *n, p, bytes);
	*n += bytes;
	return true;
}

/* NULL: it cannot be made, and the error is set. */
static sqlite3_stmt *search(sqlite3_context *c, int n, sqlite3_value **values, enum how how)
{
	struct searches *all = sqlite3_user_data(c);
	char key[KEY_BYTES_MAX];
	size_t key_n = 1;
	bool fits = true;

	key[0] = (char)(n > FIRST ? how : how + 1);
	for (int i = 0; i < TEXT; i++)
		fits &= put_key(key, &key_n, values[i]);
	for (int i = FIRST + 1; i + 2 < n; i += 3)
		fits &= put_key(key, &key_n, values[i]) && put_key(key, &key_n, values[i + 1]);
	for (size_t i = 0; fits && i < SEARCHES_MAX; i++) {
		const struct spelling_search *s = &all->all[i];
		if (s->key_n == key_n && memcmp(s->key, key, key_n) == 0)
			return s->stmt;
	}
	struct spelling_search made = {.key_n = key_n, .key = fits ? malloc(key_n) : NULL};
	if (made.key && (made.stmt = prepare(c, n, values, how))) {
		struct spelling_search *old = &all->all[all->next++ % SEARCHES_MAX];
		memcpy(made.key, key, key_n);
		free(old->key);
		sqlite3_finalize(old->stmt);
		*old = made;
		return made.stmt;
	}
	free(made.key);
	sqlite3_result_error(c, sqlite3_errmsg(sqlite3_context_db_handle(c)), -1);
	return NULL;
}

static void bind(sqlite3_stmt *stmt, int n, sqlite3_value **values, struct slice text)
{
	sqlite3_bind_text(stmt, 1, text.n ? (const char *)text.p : "", (int)text.n,
			  SQLITE_TRANSIENT);
	sqlite3_bind_int64(
		stmt, NUMBER,
		spelling_number((enum letters_order)sqlite3_value_int(values[ORDER]), text));
	if (n > FIRST)
		sqlite3_bind_value(stmt, 2, values[FIRST]);
	for (int i = FIRST + 1; i + 2 < n; i += 3)
		sqlite3_bind_value(stmt, 3 + (i - FIRST - 1) / 3, values[i + 2]);
}

/* Sets the first spelling found as the result. */
static bool find(sqlite3_context *c, int n, sqlite3_value **values, struct slice text, enum how how)
{
	sqlite3_stmt *stmt = search(c, n, values, how);

	if (!stmt)
		return true;
	bind(stmt, n, values, text);
	int rc = sqlite3_step(stmt);
	if (rc == SQLITE_ROW)
		sqlite3_result_value(c, sqlite3_column_value(stmt, 0));
	else if (rc != SQLITE_DONE)
		sqlite3_result_error_code(c, rc);
	sqlite3_reset(stmt);
	return rc != SQLITE_DONE;
}

/* Folds a string so that NOCASE finds the plain strings equal to it. false: already plain. */
static bool fold(int order, struct slice text, struct buf *b)
{
	size_t n = text.n;
	bool plain = true;

	while (n > 0 && text.p[n - 1] == ' ' && !(order & LETTERS_NO_PAD))
		n--;
	for (size_t i = 0; i < n && plain; i++)
		plain = text.p[i] < 0x80;
	letters_fold_plain((enum letters_order)order, slice_of(text.p, n), b);
	return !plain || n < text.n;
}

/* my_spelling(table, column, order, text): the string as the table spells it, or as NOCASE finds
 * it. For a row being written, the further arguments of prepare() follow; the result is then the
 * string itself if no other row has it. */
static void spelling(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf folded;

	if (argument_missing(c, n, FIRST) || argument_null(values[TEXT]))
		return;
	struct slice text = argument_text(values[TEXT], room);
	if (find(c, n, values, text, OTHERS))
		return;
	result_init(c, &folded);
	bool other = fold(sqlite3_value_int(values[ORDER]), text, &folded);
	if (n == FIRST) {
		result_text(c, &folded);
		return;
	}
	if (!other || !find(c, n, values, buf_slice(&folded), PLAIN))
		sqlite3_result_value(c, values[TEXT]);
	buf_done(&folded);
}

static void put_json(struct buf *b, struct slice text)
{
	buf_printf(b, b->len ? "," : "[");
	json_escape(text, b);
}

/* my_spellings(table, column, order, text…): all of them, as an array in JSON. */
static void spellings(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b, folded;
	int rc = SQLITE_DONE;

	if (argument_missing(c, n, FIRST))
		return;
	sqlite3_stmt *stmt = search(c, FIRST, values, OTHERS);
	if (!stmt)
		return;
	result_init(c, &b);
	result_init(c, &folded);
	for (int i = TEXT; i < n && rc == SQLITE_DONE; i++) {
		if (argument_null(values[i])) {
			buf_printf(&b, b.len ? ",null" : "[null");
			continue;
		}
		struct slice text = argument_text(values[i], room);
		buf_clear(&folded);
		fold(sqlite3_value_int(values[ORDER]), text, &folded);
		put_json(&b, buf_slice(&folded));
		bind(stmt, FIRST, values, text);
		while ((rc = sqlite3_step(stmt)) == SQLITE_ROW)
			put_json(&b, slice_of(sqlite3_column_blob(stmt, 0),
					      (size_t)sqlite3_column_bytes(stmt, 0)));
		sqlite3_reset(stmt);
	}
	buf_done(&folded);
	buf_printf(&b, b.len ? "]" : "[]");
	if (rc == SQLITE_DONE) {
		result_text(c, &b);
		return;
	}
	sqlite3_result_error_code(c, rc);
	buf_done(&b);
}

/* Unregisters my_spelling(), whose destructor frees the cached searches. */
void functions_end_spelling(sqlite3 *db)
{
	sqlite3_create_function_v2(db, "my_spelling", -1, SQLITE_UTF8, NULL, NULL, NULL, NULL,
				   NULL);
}

int functions_register_spelling(sqlite3 *db, struct err *e)
{
	struct searches *s = calloc(1, sizeof *s);
	/* No view may call them: searching that view would recurse forever. */
	int flags = SQLITE_UTF8 | SQLITE_DIRECTONLY;

	/* The first function frees the searches, even if registering it fails. Its result for a row
	 * being written depends on the preceding rows. */
	if (!s ||
	    sqlite3_create_function_v2(db, "my_spelling", -1, flags, s, spelling, NULL, NULL,
				       searches_free) ||
	    sqlite3_create_function_v2(db, "my_spelling", FIRST, flags | SQLITE_DETERMINISTIC, s,
				       spelling, NULL, NULL, NULL) ||
	    sqlite3_create_function_v2(db, "my_spellings", -1, flags | SQLITE_DETERMINISTIC, s,
				       spellings, NULL, NULL, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
