#include "agent/store/functions/many.h"

#include "agent/store/functions/functions.h"

#include <stdlib.h>

static const char kind[] = "drover's many";

struct many {
	int n;
	sqlite3_value *values[];
};

static void many_free(void *p)
{
	struct many *all = p;

	for (int i = 0; i < all->n; i++)
		sqlite3_value_free(all->values[i]);
	free(all);
}

/* The values that an argument stands for. Returns how many they are. */
static int values_of(sqlite3_value **argument, sqlite3_value ***ret_values)
{
	struct many *inner = sqlite3_value_pointer(*argument, kind);

	*ret_values = inner ? inner->values : argument;
	return inner ? inner->n : 1;
}

/* -1: too many, or too long. */
static int count(sqlite3_context *c, int n, sqlite3_value **arguments)
{
	int64_t room = sqlite3_limit(sqlite3_context_db_handle(c), SQLITE_LIMIT_LENGTH, -1);
	int total = 0;

	for (int i = 0; i < n; i++) {
		sqlite3_value **values;
		int values_n = values_of(&arguments[i], &values);
		total += values_n;
		for (int k = 0; k < values_n; k++) {
			int type = sqlite3_value_type(values[k]);
			if (type == SQLITE_TEXT || type == SQLITE_BLOB)
				room -= sqlite3_value_bytes(values[k]);
		}
	}
	return total <= MANY_MAX && room >= 0 ? total : -1;
}

static bool take(struct many *all, sqlite3_value **argument)
{
	sqlite3_value **values;

	for (int i = 0, n = values_of(argument, &values); i < n; i++)
		if (!(all->values[all->n++] = sqlite3_value_dup(values[i])))
			return false;
	return true;
}

static void gather(sqlite3_context *c, int n, sqlite3_value **arguments)
{
	int total = count(c, n, arguments);

	if (total < 0) {
		sqlite3_result_error_toobig(c);
		return;
	}
	struct many *all = calloc(1, sizeof *all + (size_t)total * sizeof(sqlite3_value *));
	bool ok = all != NULL;
	if (ok) /* SQLite owns it from here on */
		sqlite3_result_pointer(c, all, kind, many_free);
	for (int i = 0; i < n && ok; i++)
		ok = take(all, &arguments[i]);
	if (!ok)
		sqlite3_result_error_nomem(c);
}

const struct function_row many_functions[] = {{"my_many", -1, gather, NULL, false}, {0}};

bool many_spread(sqlite3_context *c, int n, sqlite3_value **values,
		 void (*function)(sqlite3_context *c, int n, sqlite3_value **values))
{
	struct many *all = n == 1 ? sqlite3_value_pointer(values[0], kind) : NULL;

	if (all)
		function(c, all->n, all->values);
	return all != NULL;
}
