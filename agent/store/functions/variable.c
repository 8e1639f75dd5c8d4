/* The user variables that a statement of MySQL assigns while it runs: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/local.h"

#include <stdlib.h>

struct assigned {
	sqlite3_value *values[VARIABLES_ASSIGNED_MAX]; /* a NULL pointer is SQL NULL */
};

static thread_local struct {
	bool on;
	unsigned n;
	sqlite3_value **places[VARIABLES_ASSIGNED_MAX], *values[VARIABLES_ASSIGNED_MAX];
} old;

void variable_keep(void)
{
	while (old.n)
		sqlite3_value_free(old.values[--old.n]);
	old.on = false;
}

void variable_mark(void)
{
	variable_keep();
	old.on = true;
}

void variable_undo(void)
{
	while (old.n) {
		sqlite3_value **at = old.places[--old.n];
		sqlite3_value_free(*at);
		*at = old.values[old.n];
	}
}

/* Frees the value that is being replaced, unless variable_undo() may need it. */
static void give_up(const struct assigned *a, sqlite3_value **at)
{
	bool needed = old.on && (uintptr_t)at - (uintptr_t)a->values < sizeof a->values;

	for (unsigned i = 0; needed && i < old.n; i++)
		needed = old.places[i] != at;
	if (needed) {
		old.places[old.n] = at;
		old.values[old.n++] = *at;
	} else {
		sqlite3_value_free(*at);
	}
}

static void assigned_free(void *p)
{
	struct assigned *a = p;

	for (size_t i = 0; i < VARIABLES_ASSIGNED_MAX; i++)
		sqlite3_value_free(a->values[i]);
	free(a);
}

static sqlite3_value **place_of(sqlite3_context *c, sqlite3_value *i)
{
	struct assigned *a = sqlite3_user_data(c);

	if (sqlite3_value_type(i) == SQLITE_TEXT) {
		int place = local_number(argument_text(i, NULL));
		return place < 0 ? local_register(argument_text(i, NULL), 0)
				 : &a->values[place % VARIABLES_ASSIGNED_MAX];
	}
	return &a->values[(uint64_t)sqlite3_value_int64(i) % VARIABLES_ASSIGNED_MAX];
}

static void answer(sqlite3_context *c, sqlite3_value *v)
{
	if (!v)
		return;
	sqlite3_result_value(c, v);
	sqlite3_result_subtype(c, sqlite3_value_subtype(v));
}

/* my_variable(place) is its value; my_variable(place, value) changes it first. */
static void variable(sqlite3_context *c, int n, sqlite3_value **values)
{
	sqlite3_value **at = place_of(c, values[0]), *new = NULL;

	if (!at || (n == 2 && !argument_null(values[1]) && !(new = sqlite3_value_dup(values[1])))) {
		sqlite3_result_error_nomem(c);
		return;
	}
	if (n == 2) {
		give_up(sqlite3_user_data(c), at);
		*at = new;
	}
	answer(c, *at);
}

int functions_register_variable(sqlite3 *db, struct err *e)
{
	struct assigned *a = calloc(1, sizeof *a);
	int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS | SQLITE_SUBTYPE | SQLITE_RESULT_SUBTYPE;

	/* The first function frees the values, even if registering it fails. */
	if (!a ||
	    sqlite3_create_function_v2(db, "my_variable", 1, flags, a, variable, NULL, NULL,
				       assigned_free) ||
	    sqlite3_create_function_v2(db, "my_variable", 2, flags, a, variable, NULL, NULL, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
