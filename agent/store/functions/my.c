/* Registers the functions of MySQL, and the order of its texts: functions.h. */
#include "agent/store/functions/aggregate.h"
#include "agent/store/functions/collation.h"
#include "agent/store/functions/json.h"
#include "agent/store/functions/local.h"
#include "agent/store/functions/many.h"
#include "agent/store/functions/optimizations.h"
#include "agent/store/functions/queue.h"
#include "agent/store/functions/warned.h"
#include "common/mysql/sqlite_collations.h"

int functions_register_my(sqlite3 *db, struct err *e)
{
	static int (*const registers[])(sqlite3 * db, struct err * e) = {
		functions_register_number,     functions_register_math,
		functions_register_text,       functions_register_list,
		functions_register_pattern,    functions_register_hash,
		functions_register_moment,     functions_register_calendar,
		functions_register_json,       functions_register_json_change,
		functions_register_aggregate,  functions_register_group,
		functions_register_store,      functions_register_keep,
		functions_register_variable,   functions_register_match,
		functions_register_json_table, functions_register_numbering,
		functions_register_spelling,   functions_register_warned,
		functions_register_cast,       functions_register_walk,
		functions_register_percentile, functions_register_identifier,
		functions_register_sformat,    functions_register_lock,
		functions_register_collated,   local_register_functions,
		queue_register_functions,      many_register,
		sqlite_collations_register,    functions_register_dumped,
	};

	for (size_t i = 0; i < sizeof registers / sizeof registers[0]; i++) {
		int rc = registers[i](db, e);
		if (rc)
			return rc;
	}
	optimizations_set(db, false);
	return 0;
}
