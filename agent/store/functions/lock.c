/* my_unlocked() and my_duplicate(), by which statements talk to the row locks: functions.h. */
#include "agent/store/functions/functions.h"

static thread_local struct {
	functions_is_unlocked *ask;
	void *ctx;
} locks;

void functions_ask_locks(functions_is_unlocked *ask, void *ctx)
{
	locks.ask = ask;
	locks.ctx = ctx;
}

static void unlocked(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *table = (const char *)sqlite3_value_text(values[0]);

	(void)n;
	sqlite3_result_int(c, !locks.ask || !table ||
				      sqlite3_value_type(values[1]) == SQLITE_NULL ||
				      locks.ask(locks.ctx, table, sqlite3_value_int64(values[1])));
}

static thread_local struct {
	functions_duplicate *watch;
	void *ctx;
} duplicates;

void functions_watch_duplicates(functions_duplicate *watch, void *ctx)
{
	duplicates.watch = watch;
	duplicates.ctx = ctx;
}

static void duplicate(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *table = n > 2 ? (const char *)sqlite3_value_text(values[0]) : NULL;

	if (table && duplicates.watch &&
	    !duplicates.watch(duplicates.ctx, table, sqlite3_value_int(values[1]), values + 2,
			      n - 2))
		sqlite3_result_error(c, "the duplicate was found", -1);
	else
		sqlite3_result_int(c, 0);
}

const struct function_row lock_functions[] = {
	{"my_unlocked", 2, unlocked, NULL, true}, {"my_duplicate", -1, duplicate, NULL, true}, {0}};
