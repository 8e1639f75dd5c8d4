/* Stops a dump at a value that it cannot represent: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "common/dump_value.h"

static void dumped(sqlite3_context *c, int n, sqlite3_value **values)
{
	int type = sqlite3_value_type(values[0]);
	char room[NUMBER_TEXT_MAX];
	struct value v = type == SQLITE_NULL   ? value_null()
			 : type == SQLITE_TEXT ? value_text(argument_text(values[0], room))
			 : type == SQLITE_BLOB ? value_blob(argument_text(values[0], room))
					       : value_int(0);

	(void)n;
	if (dump_value_survives(&v, (unsigned)sqlite3_value_int(values[1]))) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	struct slice column = argument_text(values[2], room);
	result_error(c, 1235, "42000",
		     "Column '%.*s' mixes numbers, text or blobs that a dump cannot tell "
		     "apart; give its values one type, or use drover backup",
		     (int)(column.n < 64 ? column.n : 64), (const char *)column.p);
}

const struct function_row dumped_functions[] = {{"my_dumped", 3, dumped, NULL, false}, {0}};
