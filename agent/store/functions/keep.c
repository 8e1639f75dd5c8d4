/* Remembers rows from one statement of a request to the next: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"

#include <stdlib.h>

#define LISTS_MAX 8
#define LIST_BYTES_MAX (64u << 20)

struct kept {
	struct buf lists[LISTS_MAX];
};

static void kept_free(void *p)
{
	struct kept *k = p;

	for (size_t i = 0; i < LISTS_MAX; i++)
		buf_done(&k->lists[i]);
	free(k);
}

static struct buf *list_of(sqlite3_context *c, sqlite3_value *v)
{
	struct kept *k = sqlite3_user_data(c);

	return &k->lists[(uint64_t)sqlite3_value_int64(v) % LISTS_MAX];
}

/* my_keep(list) empties the list; my_keep(list, rowid) adds the rowid to it. */
static void keep(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf *list = list_of(c, values[0]);

	if (n == 1) {
		buf_clear(list);
		return;
	}
	if (!argument_null(values[1]))
		buf_printf(list, "%s%lld", list->len ? "," : "[",
			   (long long)sqlite3_value_int64(values[1]));
	if (buf_ok(list))
		sqlite3_result_int(c, 1);
	else
		sqlite3_result_error_toobig(c);
}

/* my_kept(list): "[1,2]" */
static void kept(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf *list = list_of(c, values[0]);

	(void)n;
	buf_printf(list, "%s", list->len ? "]" : "[]");
	result_slice(c, buf_slice(list), false);
	buf_done(list);
	buf_init(list, LIST_BYTES_MAX);
}

static void fail_precondition(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n, (void)values;
	result_fail(c, REASON_PRECONDITION, "a precondition of the statement does not hold");
}

/* my_fail(condition literal) ends the statement with that error. */
static void fail(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct slice text = argument_text(values[0], room);

	(void)n;
	sqlite3_result_error(c, (const char *)text.p, (int)text.n);
}

/* The collation my_equal, for a column that UNION must ignore. */
static int equal(void *ctx, int a_n, const void *a, int b_n, const void *b)
{
	(void)ctx, (void)a_n, (void)a, (void)b_n, (void)b;
	return 0;
}

int functions_register_keep(sqlite3 *db, struct err *e)
{
	struct kept *k = calloc(1, sizeof *k);
	int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS;

	for (size_t i = 0; k && i < LISTS_MAX; i++)
		buf_init(&k->lists[i], LIST_BYTES_MAX);
	/* The first function frees the lists, even if registering it fails. */
	if (!k ||
	    sqlite3_create_function_v2(db, "my_keep", 1, flags, k, keep, NULL, NULL, kept_free) ||
	    sqlite3_create_function_v2(db, "my_keep", 2, flags, k, keep, NULL, NULL, NULL) ||
	    sqlite3_create_function_v2(db, "my_fail", 1, flags, NULL, fail, NULL, NULL, NULL) ||
	    sqlite3_create_function(db, "precondition_failed", 0, SQLITE_UTF8 | SQLITE_DIRECTONLY,
				    NULL, fail_precondition, NULL, NULL) ||
	    sqlite3_create_collation(db, "my_equal", SQLITE_UTF8, NULL, equal) ||
	    sqlite3_create_function_v2(db, "my_kept", 1, flags, k, kept, NULL, NULL, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
